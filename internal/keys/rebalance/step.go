package rebalance

import (
	"cmp"
	"slices"

	"slotbench/internal/redis/slot"
)

// Limits holds the limits of a step: a group of slots that move together from
// one node to another.
type Limits struct {
	Bytes float64   // the maximum size of a step, unless a single slot is larger
	Slots int       // the largest number of slots; 0: no limit
	Light float64   // slots of at most this size move in the order of the plan, so that ranges stay whole
	Room  []float64 // the number of bytes that each node can still receive
}

// NextStep chooses the next moves from the remaining ones (left). It takes the
// heaviest slot that fits on its new node, and adds other slots that move
// between the same two nodes. Because heavy slots move first, even an
// interrupted plan achieves most of its effect. NextStep returns the moves in
// ascending slot order, or nil if no slot fits.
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
