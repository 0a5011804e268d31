package events

import (
	"slices"
	"sync"

	"slotbench/targets"
)

// The timeline assumes that each added node gets the next free number. But a
// replica that is promoted during the run also gets a number, and the plan
// can't foresee that. So the numbers in later events may be wrong. A
// renumbering corrects them.
type renumbering struct {
	mu         sync.Mutex
	renumbered map[int]int // maps the planned number of an added node to the actual one
}

// renumber records the actual number of a node that a step has added.
func (n *renumbering) renumber(s *step, node int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if node == s.NodeIndex {
		return
	}
	if n.renumbered == nil {
		n.renumbered = map[int]int{}
	}
	n.renumbered[s.NodeIndex], s.NodeIndex = node, node
}

// actual returns the actual number of a node for its planned one.
func (n *renumbering) actual(planned int) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if now, other := n.renumbered[planned]; other {
		return now
	}
	return planned
}

// actualMoves returns planned moves with the actual numbers of their nodes.
func (n *renumbering) actualMoves(planned []targets.Move) []targets.Move {
	moves := slices.Clone(planned)
	for i, move := range moves {
		moves[i].From = n.actual(move.From)
		moves[i].To = n.actual(move.To)
	}
	return moves
}

// findNodes replaces the planned node numbers in a step with the actual ones.
func (n *renumbering) findNodes(s *step) {
	find := func(node *int) { *node = n.actual(*node) }
	find(&s.NodeIndex)
	if !s.replanned {
		s.Moves = n.actualMoves(s.Moves)
	}
	for _, nodes := range [][]int{s.named, s.CutOff} {
		for i := range nodes {
			find(&nodes[i])
		}
	}
}
