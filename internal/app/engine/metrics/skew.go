package metrics

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

// Skew returns how evenly keys and operations were spread over nodes and
// slots. keyspace is the number of keys that the requests use.
func (r Run) Skew(m *Measurement, nodes []results.Node, replicas []results.Replica, keyspace int64) (s results.Skew) {
	s.Slots, s.SlotsUsed = m.Result.Slots, m.Result.SlotsUsed
	s.HottestSlot = m.Result.HottestSlots
	s.HottestTags = m.Result.HottestTags
	s.TagsOneIn = m.Result.TagsOneIn
	s.TagSamples = m.Result.TagSamples
	var owned, ownedAtEnd []int
	var ops, keys []float64
	var totalOps, totalKeys int64
	for i, node := range nodes {
		totalOps += node.Ops
		if p := r.predecessor(m.Topology, i); p != i {
			ops[p] += float64(node.Ops)
			ownedAtEnd[p] += node.Slots
			continue
		}
		owned = append(owned, node.SlotsStart)
		ownedAtEnd = append(ownedAtEnd, node.Slots)
		ops = append(ops, float64(node.Ops))
		keys = append(keys, float64(max(0, node.KeysStart)))
		totalKeys += max(0, node.KeysStart)
	}
	for _, replica := range replicas { // replicas serve reads of their primaries' slots
		totalOps += replica.Ops
		primary := slices.IndexFunc(r.Target.Topology.Nodes, func(n slot.Node) bool { return n.Addr() == replica.Of })
		ops[primary] += float64(replica.Ops)
	}
	s.Keys = nodeSkew(rebalance.SkewOfNodes(keys, owned, totalKeys), totalKeys)
	draws := requestDraws(keyspace, totalOps)
	opsSkew := rebalance.SkewOfNodes(ops, owned, draws)
	if atEnd := rebalance.SkewOfNodes(ops, ownedAtEnd, draws); atEnd.BandHigh > opsSkew.BandHigh { // migrated slots are no hot keys
		atEnd.BandLow = min(atEnd.BandLow, opsSkew.BandLow)
		opsSkew = atEnd
	}
	s.Ops = nodeSkew(opsSkew, totalOps)
	s.Reading = "operations by node: " + opsSkew.Reading
	s.Statistics = slotStatistics(m.Result.Slots, keyspace)
	return s
}

// requestDraws returns the number of independent draws that vary as much as requests to
// equally popular keys. Chance acts twice: it places the keys, and picks one for each
// request. The expected sum of the keys' squared counts is n + n(n-1)/keys.
func requestDraws(keys, requests int64) int64 {
	if keys <= 0 {
		return 0
	}
	n := float64(requests)
	return rebalance.EffectiveDraws(n, n+n*(n-1)/float64(keys))
}

// predecessor returns the node that was replaced by the given one, which joined
// during the run. A node counts as replaced if it previously owned all of the
// newcomer's slots and now owns none. If there is no such node, predecessor
// returns the given node.
func (r Run) predecessor(end *slot.Topology, node int) int {
	if node < len(r.Target.Topology.Nodes) {
		return node
	}
	if !r.Target.IsCluster() {
		return 0 // behind Sentinels there is only one primary at a time
	}
	if end == nil {
		return node
	}
	before := slot.NoOwner
	for s := range int(r.Target.Topology.Count()) {
		owner := r.Target.Topology.Owner(slot.Slot(s))
		switch {
		case end.Owner(slot.Slot(s)) != node || owner == before:
		case before != slot.NoOwner || owner == slot.NoOwner:
			return node
		default:
			before = owner
		}
	}
	if before == slot.NoOwner || end.Slots(before) > 0 {
		return node
	}
	return before
}

func nodeSkew(s rebalance.NodeSkew, total int64) results.NodeSkew {
	return results.NodeSkew{
		MaxOverMean: s.MaxOverMean, BandLow: s.BandLow, BandHigh: s.BandHigh, Nodes: s.Nodes, Total: total,
	}
}

// slotStatistics describes how evenly the operations were spread over the
// slots. It returns nil if there were no operations.
func slotStatistics(opsBySlot []int64, draws int64) *results.SlotSkew {
	loads := lists.Map(opsBySlot, func(ops int64) uint64 { return uint64(ops) })
	s := rebalance.SkewOfLoads(loads, draws)
	if s.Total == 0 {
		return nil
	}
	return &results.SlotSkew{
		CV: s.CV, Gini: s.Gini, Top1Pct: topShare(loads, 1), Top10Pct: topShare(loads, 10),
		MaxShare: float64(s.FullestLoad) / float64(s.Total),
	}
}

// topShare returns the fraction of the load that fell on the busiest slots. It
// takes the given percentage of all slots, but at least one.
func topShare(loads []uint64, percent int) float64 {
	sorted := slices.Clone(loads)
	slices.Sort(sorted)
	first := len(sorted) - max(1, (len(sorted)*percent+50)/100)
	return float64(lists.Sum(sorted[first:])) / float64(max(1, lists.Sum(sorted)))
}
