package rebalance

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"slotbench/internal/redis/slot"
)

// CountThreshold is the relative deviation in slot count that valkey-cli
// --cluster rebalance tolerates. If no node deviates by more, the tool moves
// nothing.
const CountThreshold = 0.02

// ByCount returns the result of valkey-cli or redis-cli --cluster rebalance
// --cluster-use-empty-masters. These tools balance only the number of slots.
//
// Every node gets ⌊slots · weight / Σ weights⌋ slots, calculated in single
// precision as in the tools. The slots left over by rounding go to the
// nodes that lack slots, in the order of the nodes. Then the node with the
// largest surplus gives its lowest slots to the node that lacks the most. This
// is repeated until no node lacks slots. Nothing moves if every node differs
// from its share by at most threshold, relative to its slots; the tools use
// CountThreshold.
//
// The tools take the nodes in the order in which CLUSTER NODES lists them, so
// they may break ties between nodes differently from ByCount. The tools do not
// support pinned slots.
func ByCount(before *slot.Topology, weights []float64, threshold float64) (*slot.Topology, error) {
	nodes := make([]countNode, len(before.Nodes))
	var totalWeight float32
	for i := range nodes {
		nodes[i] = countNode{node: i, slots: before.Slots(i), weight: 1}
		if weights != nil {
			nodes[i].weight = float32(weights[i])
		}
		totalWeight += nodes[i].weight
	}
	if !(totalWeight > 0) {
		return nil, errors.New("every node has weight 0")
	}
	left, reached := 0, false
	for i := range nodes {
		n := &nodes[i]
		expected := int(float32(float32(before.Count())/totalWeight) * n.weight)
		n.balance = n.slots - expected
		left += n.balance
		reached = reached || n.over(expected, threshold)
	}
	after := before.Clone()
	if !reached {
		return after, nil
	}
	for left > 0 {
		gave := false
		for i := range nodes {
			if nodes[i].balance <= 0 && left > 0 {
				nodes[i].balance--
				left--
				gave = true
			}
		}
		if !gave {
			break // happens only if some slots have no owner
		}
	}
	slices.SortStableFunc(nodes, func(a, b countNode) int { return cmp.Compare(a.balance, b.balance) })
	for lacks, gives := 0, len(nodes)-1; lacks < gives; {
		to, from := &nodes[lacks], &nodes[gives]
		n := min(abs(to.balance), abs(from.balance))
		giveLowest(after, from.node, to.node, n)
		to.balance += n
		from.balance -= n
		if to.balance == 0 {
			lacks++
		}
		if from.balance == 0 {
			gives--
		}
	}
	return after, nil
}

// countNode is a node with the numbers that the tools calculate for it.
type countNode struct {
	node    int
	weight  float32
	slots   int
	balance int // the number of slots to give away; if negative, to receive
}

// over reports whether the node differs from its share by more than the
// threshold.
func (n *countNode) over(expected int, threshold float64) bool {
	if n.slots == 0 {
		return expected > 1
	}
	return math.Abs(100-100*float64(expected)/float64(n.slots)) > 100*threshold
}

// giveLowest moves the n lowest slots of a node.
func giveLowest(t *slot.Topology, from, to, n int) {
	for s := 0; s < int(t.Count()) && n > 0; s++ {
		if t.Owner(slot.Slot(s)) == from {
			t.SetOwner(slot.Slot(s), to)
			n--
		}
	}
}

func abs(n int) int { return max(n, -n) }
