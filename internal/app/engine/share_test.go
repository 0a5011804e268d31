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

func TestAQuotaCountsLikeACPUSet(t *testing.T) {
	for quota, want := range map[float64]float64{0: ProbeShare, 0.5: CrowdedShare, 2.5: CrowdedShare, 3: ProbeShare} {
		rec := &results.Record{Environment: results.Environment{SharedHost: true, CPUs: 64, CPUQuota: quota}, Config: results.Config{Threads: 3}}
		if got, _ := offeredShare(rec, 0); got != want {
			t.Errorf("a quota of %g CPUs: share %g, want %g", quota, got, want)
		}
	}
}
