package openslot

import (
	"testing"
	"time"
)

// Redis 7.0 moved 5,000 keys of 200 bytes in 0.19 s on loopback. A distance adds 35 to 65 round trips.
func TestTypicalCountsRoundTrips(t *testing.T) {
	for _, roundTrip := range []time.Duration{0, 2 * time.Millisecond, 30 * time.Millisecond, 150 * time.Millisecond} {
		got := Typical(5000, 1.4e6, 0, roundTrip)
		least, most := 0.19+35*roundTrip.Seconds(), 0.19+65*roundTrip.Seconds()
		if got.SecondsLow > least || got.SecondsHigh < most || got.SecondsHigh > 10*got.SecondsLow {
			t.Errorf("%v away: %+v, want a range around %.2f to %.2f s", roundTrip, got, least, most)
		}
	}
	if empty := Typical(0, 0, 100, time.Second); empty != (Time{}) {
		t.Errorf("an empty slot: %+v", empty)
	}
}

// At 20 ms, a slot of 1,000 keys was open for 12.8 s with two keys in each MIGRATE.
func TestSmallBatchesTakeMoreRoundTrips(t *testing.T) {
	if got := InBatches(2, 1000, 2e5, 0, 20*time.Millisecond); got.SecondsLow < 10 || got.SecondsLow > 12.8 || got.SecondsHigh < 12.8 {
		t.Errorf("got %+v", got)
	}
}
