package engine

import (
	"testing"
	"time"

	"slotbench/results"
)

func TestATunnelGetsHalfOfThePeakOnAnyMachine(t *testing.T) {
	for roundTrip, want := range map[time.Duration]float64{time.Millisecond: CrowdedShare, 20 * time.Millisecond: ProbeShare} {
		rec := &results.Record{Environment: results.Environment{SharedHost: true, CPUs: 2}, Config: results.Config{Threads: 3}}
		if got, _ := offeredShare(rec, roundTrip); got != want {
			t.Errorf("a round trip of %v: share %g, want %g", roundTrip, got, want)
		}
	}
}
