package balance

import (
	"slices"
	"testing"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/admin"
)

func TestFirstStepIsTheSmallestSlot(t *testing.T) {
	left := []rebalance.SlotMove{{Slot: 9, To: 3}, {Slot: 1, To: 4}, {Slot: 5, From: 1, To: 3}}
	if got := firstStep(left, 3, func(s slot.Slot) float64 { return float64(s) }); !slices.Equal(got, left[2:]) {
		t.Errorf("the first step is %v", got)
	}
}

func TestAtomicStepsSpareReplicas(t *testing.T) {
	for _, c := range []struct {
		lag        int64
		replicated bool
		want       float64
	}{{64e6, true, 128e6}, {1000, true, 2 << 20}, {0, true, 0}, {64e6, false, 0}} {
		if got := stepLimits(targets.Atomic, admin.BalanceLimits{LagBytes: c.lag}, nil, c.replicated).Total; got != c.want {
			t.Errorf("%+v: a step has %.0f bytes", c, got)
		}
	}
}

func TestAtomicStepsGrowWithTheNodes(t *testing.T) {
	for fullest, want := range map[float64]float64{10e6: 2 << 20, 320e6: 10e6, 50e9: 64 << 20} {
		planned := &plan.Report{}
		planned.Nodes = slices.Grow(planned.Nodes, 2)[:2]
		planned.Nodes[1].BytesBefore = fullest
		if got := stepLimits(targets.Atomic, admin.BalanceLimits{LatencyFactor: 2}, planned, false).Bytes; got != want {
			t.Errorf("with a node of %.0f bytes, a step has %.0f, want %.0f", fullest, got, want)
		}
	}
}
