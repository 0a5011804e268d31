package events

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/fanout"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

func init() { define(timeline.Plan, followPlan{}) }

// followPlan is a migration that takes its moves from a plan file.
type followPlan struct{ migrate }

func (followPlan) plan(p *planner, s *step) error {
	return p.migration(s, func() ([]targets.Move, error) { return readPlan(s, p.model) })
}

// checkTarget returns an error if the plan moves an open slot, one whose earlier
// migration is unfinished. Its keys may be on two nodes, but the plan names only one.
func (followPlan) checkTarget(ctx context.Context, target targetstate.Target, s *step) error {
	open, err := openSlots(ctx, target)
	if err != nil {
		return err
	}
	for _, move := range s.moves {
		if addr, isOpen := open[move.Slot]; isOpen {
			return app.Usagef("event %q: slot %d is open (half moved), so its keys may lie on two nodes; "+
				"if nobody is moving it, close it: redis-cli --cluster fix %s", s.Text, move.Slot, addr)
		}
	}
	return nil
}

// openSlots maps each open slot to the address of a node that reports it. Each node
// reports only its own open slots, so openSlots asks all of them.
func openSlots(ctx context.Context, target targetstate.Target) (map[slot.Slot]string, error) {
	open := map[slot.Slot]string{}
	var mu sync.Mutex
	return open, fanout.Each(ctx, target.Topology.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, node slot.Node) error {
		if node.Away {
			return nil
		}
		text, err := target.Cluster.Command(ctx, i, "CLUSTER", "NODES")
		slots, _, unread := clustermap.OpenSlots([]byte(text))
		if err := cmp.Or(err, unread); err != nil {
			return fmt.Errorf("open slots of %s: %w", node.Addr(), err)
		}
		mu.Lock()
		defer mu.Unlock()
		for _, one := range slots {
			open[one.Slot] = max(open[one.Slot], node.Addr()) // the same one, whichever answers first
		}
		return nil
	})
}

// readPlan reads a plan file, and returns the slot moves that it describes for
// the current target.
func readPlan(s *step, m *moveModel) ([]targets.Move, error) {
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
