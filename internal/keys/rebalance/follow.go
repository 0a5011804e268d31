package rebalance

import (
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/redis/slot"
)

// ErrOtherCluster means that a plan cannot be applied to a cluster as it is.
var ErrOtherCluster = errors.New("the plan does not fit the cluster")

// Anchor notes for each node a slot that it keeps, if there is one. before holds the
// owners for which the plan was made.
func (p *Plan) Anchor(before *slot.Topology) {
	moving := make([]bool, p.Count)
	for m := range p.Slots() {
		moving[m.Slot] = true
	}
	for s := range slot.Slot(p.Count) {
		if node := &p.Nodes[before.Owner(s)]; !moving[s] && node.Keeps == nil {
			node.Keeps = new(s)
		}
	}
}

// Outcome returns the owners that the slots of a cluster have after the plan. A part
// of the plan may have been executed already.
func (p *Plan) Outcome(now *slot.Topology) (*slot.Topology, error) {
	if p.Count != int(now.Count()) {
		return nil, fmt.Errorf("%w: it is for %d slots, but the cluster has %d", ErrOtherCluster, p.Count, now.Count())
	}
	if !slices.ContainsFunc(p.Nodes, func(n PlanNode) bool { return n != PlanNode{} }) {
		return nil, fmt.Errorf("%w: it does not say which nodes it means; make it with --topology URL", ErrOtherCluster)
	}
	index := p.findNodes(now)
	after := now.Clone()
	for m := range p.Slots() {
		owner := now.Owner(m.Slot)
		switch {
		case owner == slot.NoOwner || (owner != index[m.From] && owner != index[m.To]):
			return nil, fmt.Errorf("%w: slot %d is neither on its source nor on its destination; plan again for the present layout",
				ErrOtherCluster, m.Slot)
		case index[m.To] == notFound:
			return nil, fmt.Errorf("%w: no primary without slots is there for node %d of the plan; add the new nodes first "+
				"(redis-cli --cluster add-node; on Dragonfly, list them in the configuration with empty slot_ranges), "+
				"and give the cluster a few seconds to hear of them", ErrOtherCluster, m.To)
		}
		after.SetOwner(m.Slot, index[m.To])
	}
	return after, nil
}

// notFound is the index of a node that a cluster lacks.
const notFound = -1

// findNodes returns the index in a topology of each node of the plan. It goes from the
// best evidence to the weakest, and never takes a node twice.
func (p *Plan) findNodes(now *slot.Topology) []int {
	index := slices.Repeat([]int{notFound}, len(p.Nodes))
	take := func(node, at int) {
		if index[node] == notFound && at >= 0 && !slices.Contains(index, at) {
			index[node] = at
		}
	}
	for i, node := range p.Nodes {
		take(i, slices.IndexFunc(now.Nodes, func(n slot.Node) bool {
			return (node.ID != "" && n.ID == node.ID) || (node.Addr != "" && n.Addr() == node.Addr)
		}))
	}
	for i, node := range p.Nodes {
		if node.Keeps != nil {
			take(i, now.Owner(*node.Keeps))
		}
	}
	for m := range p.Slots() { // a source still has a slot that it is to give away
		take(m.From, now.Owner(m.Slot))
	}
	for m := range p.Slots() { // a new node has got its first slots
		take(m.To, now.Owner(m.Slot))
	}
	for at := range now.Nodes {
		if now.Slots(at) > 0 {
			continue
		}
		for _, m := range p.Moves {
			take(m.To, at)
		}
	}
	return index
}
