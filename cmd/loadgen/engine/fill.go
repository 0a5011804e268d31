package engine

import (
	"slices"
	"time"

	"slotbench/cmd/loadgen/engine/machine"
	"slotbench/internal/lists"
	"slotbench/internal/rebalance"
	"slotbench/internal/slot"
	"slotbench/results"
	"slotbench/targets"
)

// fill writes the results of a measurement into the record.
func (e *engine) fill(m *measurement) {
	rec, result := e.rec, &m.result
	rec.Totals, rec.Pacing, rec.Intervals = result.Totals, result.Pacing, result.Intervals
	rec.Checks = append(rec.Checks, result.Checks...)
	for _, op := range result.Operations {
		if op.Requests > 0 {
			rec.Operations = append(rec.Operations, op)
		}
	}
	rec.Client.BusyShare = m.tally.BusyShare
	for _, nanos := range m.tally.CPUNanos {
		rec.Client.WorkerCPUSeconds = append(rec.Client.WorkerCPUSeconds, float64(nanos)/1e9)
	}
	e.fillConnections(m.tally)
	machine.FillUsage(rec, m.before.host, m.after.host)
	e.fillAgents(m)
	e.fillNoise(m)
	m.library.fill(rec, e.LibraryOptions)
	e.fillOffered()
	e.fillNodes(m)
	e.fillTurns(m)
	e.fillEvents(m)
	e.fillSkew(m)
	e.certify(m)
	rec.BySlot = result.BySlot
	rec.BySlot.Keys, rec.BySlot.Keeping = m.keys, m.keeping
	e.checkServers(m)
	e.checkCold()
	if texts := e.errorTexts(rec.Totals.ErrorKinds); texts != "" {
		e.warn("requests failed%s", texts)
	}
	if m.tally.Aborted != "" {
		e.warn("the load ended early: %s", m.tally.Aborted)
	}
}

// addNodes adds the nodes that joined during the run to the record.
func (e *engine) addNodes(t *slot.Topology) {
	for i := len(e.rec.Nodes); i < len(t.Nodes); i++ {
		e.rec.Nodes = append(e.rec.Nodes, results.Node{Addr: t.Nodes[i].Addr(), Joined: true, Keys: -1})
	}
}

// fillNodes records the keys, operations and latencies of each node. It does
// not record the owners of slots; fillOwners does that later, when all slots
// have been returned.
func (e *engine) fillNodes(m *measurement) {
	numbers := map[string]int{} // the driver's number of each node, by the node's address
	for i, addr := range e.driverNodes() {
		numbers[addr] = i
	}
	e.fillReplicas(m, numbers)
	for i := range e.rec.Nodes {
		n, number := &e.rec.Nodes[i], i
		before := e.joinedFrom(m, n.Addr)
		if i < len(m.before.nodes) {
			before = m.before.nodes[i]
			n.KeysStart = before.Keys
		} else if learned, ok := numbers[n.Addr]; ok {
			number = learned
		}
		if number < len(m.result.Nodes) {
			result := m.result.Nodes[number]
			n.Ops, n.OpsShare = result.Ops, result.Share
			n.Response, n.Service = result.Response, result.Service
			n.ResponseHDR, n.ServiceHDR = result.ResponseHDR, result.ServiceHDR
		}
		if e.hasBeenDown(i) {
			before.Commands, before.CPU = -1, -1 // a restarted node counts from 0 again
		}
		if i < len(m.after.nodes) && m.after.nodes[i].Addr != "" {
			fillNode(n, before, m.after.nodes[i])
		} else {
			n.Keys = -1
		}
	}
}

// fillNode records the statistics of a node that still answers.
func fillNode(n *results.Node, before, after targets.NodeStats) {
	n.Keys = after.Keys
	if before.CPU >= 0 && after.CPU >= before.CPU {
		seconds := (after.CPU - before.CPU).Seconds()
		n.CPUSeconds = &seconds
	}
	if after.RSSBytes >= 0 {
		rss := after.RSSBytes
		n.RSSBytes = &rss
	}
	if before.Commands >= 0 && after.Commands >= before.Commands {
		commands := after.Commands - before.Commands
		n.ServerOps = &commands
	}
}

// addMoved adds up the keys, bytes and times of the slots that moved.
func addMoved(out *results.Migration, moved []targets.Moved) {
	took := make([]float64, 0, len(moved))
	for _, m := range moved {
		out.Keys += m.Keys
		if m.Bytes < 0 || out.Bytes < 0 {
			out.Bytes = -1
		} else {
			out.Bytes += m.Bytes
		}
		took = append(took, millis(m.Took))
	}
	if len(took) > 0 && out.Batch > 0 { // without a batch, slots move together, so no slot has a time of its own
		out.SlotMillis = &results.Spread{Min: slices.Min(took), Median: lists.Median(took), Max: slices.Max(took)}
	}
	if out.Bytes > 0 && out.Seconds > 0 {
		out.MBPerSec = float64(out.Bytes) / 1e6 / out.Seconds
	}
}

// pauseMillis returns the longest pause that a probe measured, or nil if there
// was no probe.
func pauseMillis(p *pauseProbe) *float64 {
	if p == nil {
		return nil
	}
	nanos, ok := p.longestNanos()
	if !ok {
		return nil
	}
	longest := millis(time.Duration(nanos))
	return &longest
}

// fillSkew records how evenly keys and operations were spread over nodes and
// slots.
func (e *engine) fillSkew(m *measurement) {
	s := &e.rec.Skew
	s.Slots, s.SlotsUsed = m.result.Slots, m.result.SlotsUsed
	s.HottestSlot, s.HottestTags = m.result.HottestSlots, m.result.HottestTags
	s.TagsOneIn, s.TagSamples = m.result.TagsOneIn, m.result.TagSamples
	var owned []int
	var ops, keys []float64
	var totalOps, totalKeys int64
	for i, node := range e.rec.Nodes {
		totalOps += node.Ops
		if p := e.predecessor(m.topology, i); p != i {
			ops[p] += float64(node.Ops)
			continue
		}
		owned = append(owned, node.SlotsStart)
		ops, keys = append(ops, float64(node.Ops)), append(keys, float64(max(0, node.KeysStart)))
		totalKeys += max(0, node.KeysStart)
	}
	for _, replica := range e.rec.Replicas { // replicas serve reads of their primaries' slots
		totalOps += replica.Ops
		primary := slices.IndexFunc(e.topology.Nodes, func(n slot.Node) bool { return n.Addr() == replica.Of })
		ops[primary] += float64(replica.Ops)
	}
	s.Keys = nodeSkew(rebalance.SkewOfNodes(keys, owned, totalKeys), totalKeys)
	opsSkew := rebalance.SkewOfNodes(ops, owned, e.keyspace(m))
	s.Ops = nodeSkew(opsSkew, totalOps)
	s.Reading = "operations by node: " + opsSkew.Reading
	s.Statistics = slotStatistics(m.result.Slots, e.keyspace(m))
	s.Accounts = e.compareAccounts(m)
}

// predecessor returns the node that the given node replaced when it joined
// during the run. That is the node that owned all of these slots before, and
// now owns none. If the given node replaced no other, predecessor returns the
// node itself.
func (e *engine) predecessor(end *slot.Topology, node int) int {
	if node < len(e.topology.Nodes) {
		return node
	}
	if e.about.Mode != modeCluster {
		return 0 // behind Sentinels there is only one primary at a time
	}
	if end == nil {
		return node
	}
	before := slot.NoOwner
	for s := range int(e.topology.Count()) {
		owner := e.topology.Owner(slot.Slot(s))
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
	loads := make([]uint64, len(opsBySlot))
	for i, ops := range opsBySlot {
		loads[i] = uint64(ops)
	}
	s := rebalance.SkewOfLoads(loads, draws)
	if s.Total == 0 {
		return nil
	}
	return &results.SlotSkew{
		CV: s.CV, Gini: s.Gini, Top1Pct: topShare(loads, 1), Top10Pct: topShare(loads, 10),
		MaxShare: float64(s.FullestLoad) / float64(s.Total),
	}
}

// topShare returns the share of the load that fell on the busiest slots.
// percent says how many slots these are, in percent of all slots. At least one
// slot counts.
func topShare(loads []uint64, percent int) float64 {
	sorted := slices.Clone(loads)
	slices.Sort(sorted)
	var top, total float64
	first := len(sorted) - max(1, (len(sorted)*percent+50)/100)
	for i, load := range sorted {
		total += float64(load)
		if i >= first {
			top += float64(load)
		}
	}
	if total == 0 {
		return 0
	}
	return top / total
}

// checkServers warns if the servers or the machine did other work during the
// measurement.
func (e *engine) checkServers(m *measurement) {
	e.checkInterference(m.before.nodes, m.after.nodes)
	const stealWarning = 0.02
	if share := e.rec.Environment.StealShare; share > stealWarning {
		e.warn("the hypervisor took %.1f %% of the CPU time in the measurement", 100*share)
	}
}

// fillOwners records who owns the slots at the end of the run.
func (e *engine) fillOwners(t *slot.Topology) {
	for i := range e.rec.Nodes {
		e.rec.Nodes[i].Slots, e.rec.Nodes[i].Ranges = t.Slots(i), rangesOf(t, i)
	}
	for i := range e.rec.Skew.HottestSlot {
		hot := &e.rec.Skew.HottestSlot[i]
		if hot.Slot < int(t.Count()) {
			if owner := t.Owner(slot.Slot(hot.Slot)); owner >= 0 {
				hot.Node = t.Nodes[owner].Addr()
			}
		}
	}
}
