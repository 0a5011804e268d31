package rebalance

import (
	"math/rand/v2"
	"slices"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

func TestResizingRelievesTheNodeOfAGiant(t *testing.T) {
	bytes := make([]float64, slot.DefaultCount)
	random := rand.New(rand.NewPCG(1, 2))
	for range 6000 {
		bytes[random.IntN(len(bytes))] += 1600
	}
	bytes[11304] = 4e6
	p := &Problem{
		Before: slot.Even(slot.DefaultCount, make([]slot.Node, 3)), Loads: [][]float64{bytes},
		Tolerance: 0.02, GiantTolerance: 0.1, SlotPrice: 64e3, EqualShares: true,
	}
	p.Before.Nodes = make([]slot.Node, 4)
	p.Cost = lists.Map(bytes, func(b float64) float64 { return b + p.SlotPrice })
	r, err := Search(p)
	if err != nil {
		t.Fatal(err)
	}
	r.Economize(false)
	if r.Plan.Fragments > 20 || r.Plan.Slots > 5461 { // only the giant's node is too full
		t.Errorf("the plan moves %d slots, and leaves %d ranges", r.Plan.Slots, r.Plan.Fragments)
	}
	if after := r.Plan.After; after.Owner(11304) != 2 || r.Plan.Loads[0][2] > 4.4e6 || after.Slots(3) < 4096 {
		t.Errorf("the giant is on node %d, the loads are %.0f, and the new node has %d slots", after.Owner(11304), r.Plan.Loads[0], after.Slots(3))
	}
}

func TestResizingContinuesAfterTheHeavySlots(t *testing.T) {
	bytes := slices.Repeat([]float64{100}, int(slot.DefaultCount))
	p := &Problem{
		Before: slot.Even(slot.DefaultCount, make([]slot.Node, 3)), Loads: [][]float64{bytes}, Cost: bytes,
		Tolerance: 0.02, Joining: []string{"new"},
	}
	p.Before.Nodes = append(p.Before.Nodes, slot.Node{ID: "new"})
	for i := range slot.Slot(120) {
		bytes[136*i] = 1e6
		if i%4 == 0 {
			p.Before.SetOwner(136*i, 3)
		}
	}
	p.EqualShares = p.Resizes()
	if got := Solve(p.correction()).Slots(3); got < 4000 || got > 4200 {
		t.Errorf("the new node has %d slots", got)
	}
}

func TestResizingSharesTheSlots(t *testing.T) {
	for name, c := range map[string]struct {
		nodes     int
		weights   []float64
		big       int // keys of bigBytes, next to 10 MB of small ones
		bigBytes  float64
		maxRanges int
	}{
		"small keys":     {3, []float64{1, 1, 1, 1}, 0, 0, 12},
		"some big keys":  {3, []float64{1, 1, 1, 1}, 30, 160e3, 16},
		"mostly big":     {3, []float64{1, 1, 1, 1}, 100, 1e6, 24},
		"twice as many":  {3, []float64{1, 1, 1, 1, 1, 1}, 30, 160e3, 24},
		"a larger node":  {3, []float64{1, 1, 1, 3}, 30, 160e3, 16},
		"a node leaves":  {4, []float64{1, 0, 1, 1}, 30, 160e3, 20},
		"one for one":    {3, []float64{1, 0, 1, 1}, 30, 160e3, 16},
		"one among many": {12, []float64{1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1}, 100, 30e3, 70},
	} {
		random := rand.New(rand.NewPCG(1, 2))
		bytes := make([]float64, slot.DefaultCount)
		for range 30_000 {
			bytes[random.IntN(len(bytes))] += 340
		}
		for range c.big {
			bytes[random.IntN(len(bytes))] += c.bigBytes
		}
		p := &Problem{
			Before: slot.Even(slot.DefaultCount, make([]slot.Node, c.nodes)), Weights: c.weights, Loads: [][]float64{bytes},
			Tolerance: 0.02, SlotPrice: 64e3, Pinned: make([]bool, len(bytes)), EqualShares: true,
		}
		p.Before.Nodes = make([]slot.Node, len(c.weights))
		p.Cost = lists.Map(bytes, func(b float64) float64 { return b + p.SlotPrice })
		p.Pinned[700] = true
		r, err := Search(p)
		if err != nil {
			t.Fatal(err)
		}
		r.Economize(false)
		if !r.Within() || r.Plan.Fragments > c.maxRanges || r.Plan.After.Owner(700) != 0 {
			t.Errorf("%s: %s; %d ranges; the pinned slot is on node %d", name, r, r.Plan.Fragments, r.Plan.After.Owner(700))
		}
		for node, weight := range c.weights {
			share := float64(len(bytes)) * weight / lists.Sum(c.weights)
			if got := float64(r.Plan.After.Slots(node)); got < 0.9*share || got > 1.1*share {
				t.Errorf("%s: node %d has %.0f slots, want about %.0f", name, node, got, share)
			}
		}
	}
}
