package balance

import (
	"slices"
	"testing"

	"slotbench/internal/keys/report/planning"
	"slotbench/targets"
	"slotbench/targets/admin"
)

func TestAtomicStepsGrowWithTheNodes(t *testing.T) {
	for fullest, want := range map[float64]float64{10e6: 2 << 20, 320e6: 10e6, 50e9: 64 << 20} {
		plan := &planning.Report{}
		plan.Nodes = slices.Grow(plan.Nodes, 2)[:2]
		plan.Nodes[1].BytesBefore = fullest
		if got := stepLimits(targets.Atomic, admin.BalanceLimits{LatencyFactor: 2}, plan).Bytes; got != want {
			t.Errorf("with a node of %.0f bytes, a step has %.0f, want %.0f", fullest, got, want)
		}
	}
}
