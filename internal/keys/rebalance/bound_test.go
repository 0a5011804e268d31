package rebalance

import (
	"testing"

	"slotbench/internal/redis/slot"
)

// TestNodeWithGiantSlotLosesFewSlots checks a node that stays the fullest
// because of one slot. The node must lose its other heavy slots, but not a
// thousand light slots for a small gain. A second plan must move nothing.
func TestNodeWithGiantSlotLosesFewSlots(t *testing.T) {
	before := even(3)
	loads := make([]float64, slot.DefaultCount)
	for s := range loads {
		loads[s] = 100
	}
	loads[10], loads[20], loads[30] = 6e6, 1.2e6, 1.2e6 // the target is 3.3e6
	costs := make([]float64, len(loads))
	for s, load := range loads {
		costs[s] = load + 150
	}
	p := &Problem{Before: before, Loads: [][]float64{loads}, Cost: costs, Tolerance: 0.02, GiantTolerance: 0.1}
	r, err := Search(p)
	if err != nil {
		t.Fatal(err)
	}
	if r.Plan.Slots != 2 || !r.Within() {
		t.Errorf("%s, %d slots moved, within tolerance: %v; want 2 and true", r, r.Plan.Slots, r.Within())
	}
	if more := p.SlotsToFloor(r.Plan, r.Floors[0]); more < 3000 {
		t.Errorf("SlotsToFloor = %d, want at least 3000", more)
	}
	next := *p
	next.Before = r.Plan.After
	if r, err = Search(&next); err != nil || r.Plan.Slots != 0 {
		t.Errorf("second plan: %s, %v; want no moves", r, err)
	}
}
