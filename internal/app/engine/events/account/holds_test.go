package account

import (
	"testing"
	"time"

	"slotbench/internal/app/engine/outage"
)

// A probe's writes are held from second 10 to 14. Each gap is given in seconds.
func TestAHoldExtendsWhatTheLoadHasSeen(t *testing.T) {
	const second = int64(time.Second)
	for name, c := range map[string]struct {
		seen, want   [2]int64
		serverFailed bool
	}{
		"the load has seen nothing":              {want: [2]int64{10, 14}},
		"its reads were answered at first":       {seen: [2]int64{12, 14}, want: [2]int64{10, 14}},
		"a shutdown holds writes, and then ends": {seen: [2]int64{13, 20}, want: [2]int64{10, 20}, serverFailed: true},
		"the probe leaves a dead server late":    {seen: [2]int64{10, 12}, want: [2]int64{10, 12}, serverFailed: true},
		"a longer gap at another time":           {seen: [2]int64{20, 29}, want: [2]int64{20, 29}},
	} {
		h := hold{from: 10 * second, until: 14 * second}
		got := outage.Disruption{From: c.seen[0] * second, Until: c.seen[1] * second}
		if both, isLonger := h.extend(got, c.serverFailed); isLonger {
			got = both
		}
		if seconds := [2]int64{got.From / second, got.Until / second}; seconds != c.want {
			t.Errorf("%s: got %v, want %v", name, seconds, c.want)
		}
	}
}
