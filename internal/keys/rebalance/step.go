package rebalance

import (
	"cmp"
	"slices"

	"slotbench/internal/redis/slot"
)

// Limits holds the limits of a step: a group of slots that move together from
// one node to another.
type Limits struct {
	Bytes float64   // the largest number of bytes, unless a single slot has more
	Slots int       // the largest number of slots; 0: no limit
	Light float64   // slots of at most this size move in the order of the plan, so that ranges stay whole
	Room  []float64 // the number of bytes that each node can still receive
}

// NextStep chooses the next moves from those in left. It takes the heaviest
// slot that fits on its new node, and adds other slots that move between the
// same two nodes. If a plan is interrupted, most of its work is therefore
// already done. NextStep returns the moves in ascending order of the slots, or
// none if no slot fits.
func NextStep(left []SlotMove, bytes func(slot.Slot) float64, l Limits) []SlotMove {
	order := slices.Clone(left)
	slices.SortStableFunc(order, func(a, b SlotMove) int { return cmp.Compare(max(l.Light, bytes(b.Slot)), max(l.Light, bytes(a.Slot))) })
	var step []SlotMove
	sum := 0.0
	for _, m := range order {
		size := bytes(m.Slot)
		if len(step) == 0 {
			if size <= l.Room[m.To] {
				step, sum = append(step, m), size
			}
			continue
		}
		if len(step) == l.Slots {
			break
		}
		if m.From == step[0].From && m.To == step[0].To && sum+size <= min(l.Bytes, l.Room[m.To]) {
			step, sum = append(step, m), sum+size
		}
	}
	slices.SortFunc(step, func(a, b SlotMove) int { return cmp.Compare(a.Slot, b.Slot) })
	return step
}
