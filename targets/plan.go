package targets

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/slot"
)

// PlanMoves returns n moves, each of one slot, from the node with the most
// slots to the node with the fewest. If several nodes have the most slots, it
// takes the first of them. If several have the fewest, it takes the last. It
// moves the highest slots. All moves have the same direction, as when a node is
// added, so that no slot moves twice.
func PlanMoves(t *slot.Topology, n int) ([]Move, error) {
	var present []int
	for node := range t.Nodes {
		if !t.Nodes[node].Away {
			present = append(present, node)
		}
	}
	if len(present) < 2 {
		return nil, fmt.Errorf("cannot migrate: the target has one node")
	}
	bySlots := func(a, b int) int { return cmp.Compare(t.Slots(a), t.Slots(b)) }
	from := slices.MaxFunc(present, bySlots)
	others := slices.DeleteFunc(present, func(node int) bool { return node == from })
	slices.Reverse(others)
	to := slices.MinFunc(others, bySlots)
	if owned := t.Slots(from); owned < n {
		return nil, fmt.Errorf("cannot migrate %d slots: no node owns more than %d", n, owned)
	}
	return PlanBetween(t, []int{from}, []int{to}, n), nil
}

// PlanBetween returns n moves, each of one slot. The first list of nodes gives
// slots, and the second list receives them. Neither list may be empty. Each
// move takes the highest slot of the giving node with the most slots left. The
// slot goes to the receiving node that has the fewest slots at that point. If
// the giving nodes have fewer than n slots, all of these move.
func PlanBetween(t *slot.Topology, from, to []int, n int) []Move {
	slots := make([][]slot.Slot, len(t.Nodes)) // slots of each source, in ascending order
	for s := range int(t.Count()) {
		if owner := t.Owner(slot.Slot(s)); slices.Contains(from, owner) {
			slots[owner] = append(slots[owner], slot.Slot(s))
		}
	}
	counts := make([]int, len(t.Nodes)) // number of slots of each destination
	for _, node := range to {
		counts[node] = t.Slots(node)
	}
	moves := make([]Move, 0, n)
	for len(moves) < n {
		source := slices.MaxFunc(from, func(a, b int) int { return cmp.Compare(len(slots[a]), len(slots[b])) })
		destination := slices.MinFunc(to, func(a, b int) int { return cmp.Compare(counts[a], counts[b]) })
		last := len(slots[source]) - 1
		if last < 0 {
			break
		}
		moves = append(moves, Move{Slot: slots[source][last], From: source, To: destination})
		slots[source] = slots[source][:last]
		counts[destination]++
	}
	return moves
}
