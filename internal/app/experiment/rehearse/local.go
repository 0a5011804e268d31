package rehearse

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

// One machine cannot run a large cluster. Beyond these numbers, the nodes of the source
// share local ones in turn.
const (
	maxStartNodes = 8
	maxAddedNodes = 4
)

// localCluster is the cluster of a rehearsal. It starts with the source's nodes that have
// slots, numbered by their first slots. Those that get their first slots from the plan are
// added afterwards, whether or not they have joined the source yet.
type localCluster struct {
	layout *slot.Topology
	added  int
	index  map[int]int // the local number of each node of the plan that has slots, or gets some
}

// newLocalCluster returns the cluster for all moves of a plan, given the owners before them.
func newLocalCluster(owners *slot.Topology, moves []rebalance.SlotMove) (*localCluster, error) {
	whole, err := owners.Layout()
	if err != nil {
		return nil, err
	}
	nodes := min(len(whole.Nodes), maxStartNodes)
	c := &localCluster{layout: slot.NewTopology(whole.Count(), make([]slot.Node, nodes)), index: map[int]int{}}
	for s := range slot.Slot(whole.Count()) {
		local := whole.Owner(s) % nodes
		c.layout.SetOwner(s, local)
		c.index[owners.Owner(s)] = local
	}
	destinations := lists.Map(moves, func(m rebalance.SlotMove) int { return m.To })
	slices.Sort(destinations)
	joining := 0
	for _, to := range destinations {
		if _, known := c.index[to]; !known {
			c.index[to] = nodes + joining%maxAddedNodes
			joining++
		}
	}
	c.added = min(joining, maxAddedNodes)
	return c, nil
}

// plan returns some moves with the local numbers of their nodes. A slot that is on its
// destination already, as when two nodes share a local one, moves to the next node.
func (c *localCluster) plan(moves []rebalance.SlotMove) *rebalance.Plan {
	before := c.layout.Clone()
	before.Nodes = slices.Concat(before.Nodes, make([]slot.Node, c.added))
	after := before.Clone()
	for _, m := range moves {
		to := c.index[m.To]
		if to == before.Owner(m.Slot) {
			to = (to + 1) % len(before.Nodes)
		}
		after.SetOwner(m.Slot, to)
	}
	return rebalance.NewPlan(before, after)
}
