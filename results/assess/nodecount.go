package assess

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// Whoever compares numbers of nodes wants to know what the further nodes take off the busiest one.
// The slot skews do not say that, since each is relative to another mean: 1.35 on three nodes is
// more load than 1.64 on four. The shares of the requests do. They are counted and not timed, so
// one run of each system is enough, also on a noisy machine.

// minRelief is the least part of a node's load that is worth a sentence. A balanced layout may
// miss its aim by nearly half as much.
const minRelief = 0.05

// NodeCountAnswer says whether the system with the most nodes relieves the busiest node of that with
// the fewest, beyond what a rebalancing alone would give. Of each number of nodes it takes the
// most even system. It returns "" if the largest has equal ranges, which may hide what its nodes are
// worth; SkewLimit then speaks. Each element of systems holds the runs of one system.
func NodeCountAnswer(systems [][]*results.Record) string {
	systems = lists.Where(systems, func(runs []*results.Record) bool { return len(runs) > 0 && runs[0].Skew.Ops.Total > 0 })
	more := mostEvenOfLargest(systems)
	if more == nil || more[0].Config.Topology == "" || more[0].Config.Topology == results.TopologyEven {
		return ""
	}
	fewer := slices.MinFunc(systems, func(a, b []*results.Record) int {
		return cmp.Or(cmp.Compare(a[0].NodesAtStart(), b[0].NodesAtStart()), cmp.Compare(busiestShare(a), busiestShare(b)))
	})
	before, after, rebalanced := busiestShare(fewer), busiestShare(more), balancedShare(fewer)
	shares := fmt.Sprintf("the busiest node gets %s of the requests on %s, against %s on %s",
		wholePercent(after), shapeOf(more[0]), wholePercent(before), shapeOf(fewer[0]))
	if relieves(rebalanced, before) {
		shares += ", or " + wholePercent(rebalanced) + " if those were balanced"
	}
	switch {
	case relieves(after, min(before, rebalanced)):
		return "More nodes help: " + shares + "."
	case more[0].Config.Topology != results.TopologyBalanced:
		return "With these slots, more nodes do not help: " + shares + "."
	case relieves(rebalanced, before):
		return "A rebalancing helps as much as more nodes: " + shares + "."
	}
	return "More nodes do not help: " + shares + "."
}

// relieves reports whether one share of the requests is notably less than another.
func relieves(after, before float64) bool { return after <= (1-minRelief)*before }

// balancedShare returns a share of the requests that another layout of the same nodes can give the
// busiest one. A fair share may be out of reach, as for four hot slots on three nodes. So this deals
// out the slots of each run, from the hottest on, each to the node that has the least so far.
func balancedShare(runs []*results.Record) float64 {
	return meanOfRuns(runs, func(rec *results.Record) float64 {
		nodes := make([]int64, max(1, rec.NodesAtStart()))
		for _, requests := range slices.Backward(slices.Sorted(slices.Values(rec.Skew.Slots))) {
			nodes[slices.Index(nodes, slices.Min(nodes))] += requests
		}
		if lists.Sum(nodes) == 0 { // the record has no slots
			return busiestShare([]*results.Record{rec})
		}
		return float64(slices.Max(nodes)) / float64(lists.Sum(nodes))
	})
}

// busiestShare returns the share of the requests that the busiest node gets.
func busiestShare(runs []*results.Record) float64 {
	if runs[0].NodesAtStart() <= 1 {
		return 1
	}
	return meanSkew(runs) / float64(runs[0].NodesAtStart())
}

func shapeOf(rec *results.Record) string {
	text := human.Counted(rec.NodesAtStart(), "node")
	if layout := SlotLayout(rec); layout != "" {
		text += " with " + layout
	}
	return text
}

func wholePercent(share float64) string { return fmt.Sprintf("%.0f %%", math.Round(100*share)) }
