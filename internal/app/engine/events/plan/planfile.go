package plan

import (
	"errors"
	"fmt"
	"os"

	"slotbench/internal/keys/rebalance"
	"slotbench/targets"
)

func (p *planner) followPlan(s *Step) error {
	return p.migration(s, func() ([]targets.Move, error) { return readPlan(s, p.model) })
}

// readPlan reads a plan file, and returns the slot moves that it describes for
// the current target.
func readPlan(s *Step, m *moveModel) ([]targets.Move, error) {
	f, err := os.Open(s.File)
	if err != nil {
		return nil, fmt.Errorf("plan: %w", err)
	}
	defer f.Close()
	plan, err := rebalance.ReadPlan(f)
	var moves []targets.Move
	if err == nil {
		s.doubts = plan.Doubts
		moves, err = movesOfPlan(plan, m)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.File, err)
	}
	return moves, nil
}

// movesOfPlan returns the moves that a plan describes. It finds each node of the
// plan by its id or address. If the plan gives neither, it takes the nodes in
// order.
func movesOfPlan(plan *rebalance.Plan, m *moveModel) (_ []targets.Move, err error) {
	if plan.Count != int(m.Topology.Count()) {
		return nil, fmt.Errorf("the plan is for %d slots, but the system has %d", plan.Count, m.Topology.Count())
	}
	nodes := make([]int, len(plan.Nodes))
	for i, n := range plan.Nodes {
		if nodes[i], err = m.planNode(i, n.ID, n.Addr); err != nil {
			return nil, err
		}
	}
	var moves []targets.Move
	for move := range plan.Slots() {
		owner := m.Topology.Owner(move.Slot)
		if owner != nodes[move.From] {
			return nil, fmt.Errorf("slot %d is not on node %d at that time: the plan was made for another layout", move.Slot, move.From)
		}
		moves = append(moves, targets.Move{Slot: move.Slot, From: owner, To: nodes[move.To]})
	}
	if len(moves) == 0 {
		return nil, errors.New("it moves no slot")
	}
	return moves, nil
}

// planNode maps a node of a plan to its index in the model. i is the node's
// position in the plan.
func (m *moveModel) planNode(i int, id, addr string) (int, error) {
	for n, node := range m.Topology.Nodes {
		if id != "" && node.ID == id || addr != "" && node.Addr() == addr {
			return n, nil
		}
	}
	if addr == "" && i < len(m.Topology.Nodes) {
		return i, nil
	}
	return 0, fmt.Errorf("nodes[%d]: the system has no node %s %s", i, id, addr)
}
