package admin

import (
	"testing"
	"testing/synctest"
)

func TestALaggingReplicaStopsOnlyALargeSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &clusterThrottle{
			throttle: new(Throttle), to: -1, lag: "a replica is behind", say: func(string) {}, keep: func(*MoveLine) error { return nil },
		}
		b.limits.LagBytes = 10 << 20
		moved := 0
		for moved < 100 && b.pace(t.Context(), 1<<20) == nil {
			moved++
		}
		if moved != 11 {
			t.Errorf("%d MiB moved, want the limit and one batch", moved)
		}
	})
}
