package engine

import (
	"math"
	"testing"

	"slotbench/results"
)

// A server uses 0.4 CPUs in its own 2.5 s of slices, and 0.05 in those of other systems.
func TestCPUInOtherSystemsSlicesIsLeftOut(t *testing.T) {
	for _, others := range []float64{2.5, 25} {
		rec := &results.Record{
			Turns: &results.Turns{CountedShare: 0.8, AwayCPUs: 0.05}, Totals: results.Totals{Seconds: 2},
			Nodes: []results.Node{{CPUSeconds: new(0.4*2.5 + 0.05*others)}},
		}
		keepOwnCPU(rec, 2.5+others)
		if got := *rec.Nodes[0].CPUSeconds / 2; math.Abs(got-0.4) > 1e-9 {
			t.Errorf("beside %g s of others: %g CPUs", others, got)
		}
	}
}
