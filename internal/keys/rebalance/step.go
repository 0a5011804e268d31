package rebalance

import (
	"cmp"
	"slices"

	"slotbench/internal/redis/slot"
)

// Limits holds the limits of a step: a group of slots that move together to one node.
type Limits struct {
	Bytes   float64   // the most that one source sends, unless a single slot is larger
	Total   float64   // likewise for all sources together; 0: no limit
	Slots   int       // the largest number of slots of one source; 0: no limit
	Sources int       // the largest number of sources; 0 means 1
	Light   float64   // slots of at most this size move in the order of the plan, so that ranges stay whole
	Room    []float64 // the number of bytes that each node can still receive
}

// NextStep chooses the next moves from the remaining ones (left). It takes the
// heaviest slot that fits on its new node, and adds other slots that move
// to the same node. Because heavy slots move first, even an
// interrupted plan achieves most of its effect. NextStep returns the moves in
// ascending slot order, or nil if no slot fits.
func NextStep(left []SlotMove, bytes func(slot.Slot) float64, l Limits) []SlotMove {
	order := slices.Clone(left)
	slices.SortStableFunc(order, func(a, b SlotMove) int { return cmp.Compare(max(l.Light, bytes(b.Slot)), max(l.Light, bytes(a.Slot))) })
	var step []SlotMove
	sum := 0.0
	sent := map[int]float64{} // by source
	slots := map[int]int{}
	for _, m := range order {
		size := bytes(m.Slot)
		switch {
		case sum+size > l.Room[m.To], len(step) > 0 && m.To != step[0].To:
			continue
		case slots[m.From] == 0 && len(slots) >= max(1, l.Sources):
			continue
		case len(step) > 0 && l.Total > 0 && sum+size > l.Total:
			continue
		case len(step) > 0 && sent[m.From]+size > l.Bytes, l.Slots > 0 && slots[m.From] == l.Slots:
			continue
		}
		step = append(step, m)
		sum += size
		sent[m.From] += size
		slots[m.From]++
	}
	slices.SortFunc(step, func(a, b SlotMove) int { return cmp.Compare(a.Slot, b.Slot) })
	return step
}
