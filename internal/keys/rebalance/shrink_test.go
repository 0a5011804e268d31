package rebalance

import (
	"math/rand/v2"
	"slices"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// TestLargeRequestsMakeNoSlotHotter estimates 100 equally hot slots from their bytes, of which one
// request in ten has most.
func TestLargeRequestsMakeNoSlotHotter(t *testing.T) {
	const hot = 100
	random := rand.New(rand.NewPCG(1, 2))
	var thirds [3][]float64
	for i := range thirds {
		thirds[i] = make([]float64, slot.DefaultCount)
		for range 4000 {
			weight := 0.22
			if random.IntN(10) == 0 {
				weight = 8
			}
			thirds[i][random.IntN(hot)] += weight
		}
	}
	loads := NewSample(thirds).Estimate(slot.Even(slot.DefaultCount, make([]slot.Node, 3)), nil)[:hot]
	slices.Sort(loads)
	if share := lists.Sum(loads[hot/2:]) / lists.Sum(loads); share > 0.54 {
		t.Errorf("half of the slots seem to have %.3f of the load", share)
	}
}
