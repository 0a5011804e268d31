package metrics

import (
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
)

// WithJoined returns the nodes, followed by those that have joined during the run.
func WithJoined(nodes []results.Node, t *slot.Topology) []results.Node {
	nodes = slices.Clone(nodes)
	for i := len(nodes); i < len(t.Nodes); i++ {
		nodes = append(nodes, results.Node{Addr: t.Nodes[i].Addr(), Joined: true, Keys: -1})
	}
	return nodes
}

// Nodes returns the nodes with their keys, operations and latencies. It leaves out the
// owners of slots; WithOwners adds them later, when all slots have been returned.
func (r Run) Nodes(nodes []results.Node, m *Measurement, hasBeenDown func(node int) bool) []results.Node {
	nodes = slices.Clone(nodes)
	numbers := numbersOf(m.DriverNodes)
	for i := range nodes {
		n, number := &nodes[i], i
		before := r.joinedFrom(m, n.Addr)
		if i < len(m.Before.Nodes) {
			before = m.Before.Nodes[i]
			n.KeysStart = before.Keys
		} else if learned, ok := numbers[n.Addr]; ok {
			number = learned
		}
		if number < len(m.Result.Nodes) {
			result := m.Result.Nodes[number]
			n.Ops, n.OpsShare = result.Ops, result.Share
			n.Response, n.Service = result.Response, result.Service
			n.ResponseHDR = result.ResponseHDR
			n.ServiceHDR = result.ServiceHDR
		}
		if hasBeenDown(i) {
			before.Commands = -1
			before.CPU = -1 // a restarted node counts from 0 again
		}
		if i < len(m.After.Nodes) && m.After.Nodes[i].Addr != "" {
			fillNode(n, before, m.After.Nodes[i])
			n.Growth = growth(m.Unloaded, m.After.Nodes[i], r.Target.About.Launched)
		} else {
			n.Keys = -1
		}
		if filled := lists.Find(m.Preloaded, func(s *serverinfo.Stats) bool { return s.Addr == n.Addr }); filled != nil {
			n.PreloadGrowth = growth(m.Unloaded, *filled, r.Target.About.Launched)
		}
	}
	return nodes
}

// fillNode records the statistics of a node that still answers.
func fillNode(n *results.Node, before, after serverinfo.Stats) {
	n.Keys = after.Keys
	if before.CPU >= 0 && after.CPU >= before.CPU {
		n.CPUSeconds = new((after.CPU - before.CPU).Seconds())
	}
	if after.RSSBytes >= 0 {
		n.RSSBytes = new(after.RSSBytes)
	}
	if after.UsedBytes > 0 {
		n.UsedBytes = new(after.UsedBytes)
	}
	if before.Commands >= 0 && after.Commands >= before.Commands {
		n.ServerOps = new(after.Commands - before.Commands)
	}
}

// WithOwners returns the nodes with the slots that they own at the end of the run.
func WithOwners(nodes []results.Node, t *slot.Topology) []results.Node {
	nodes = slices.Clone(nodes)
	for i := range nodes {
		nodes[i].Slots = t.Slots(i)
		nodes[i].Ranges = RangesOf(t, i)
	}
	return nodes
}

// RangesOf returns the slots that a node owns, as ranges.
func RangesOf(t *slot.Topology, node int) []results.SlotRange {
	var ranges []results.SlotRange
	for _, r := range t.Owned(node) {
		ranges = append(ranges, results.SlotRange{int(r.First), int(r.Last)})
	}
	return ranges
}

// numbersOf returns the driver's number of each node, by the node's address.
func numbersOf(driverNodes []string) map[string]int {
	numbers := map[string]int{}
	for i, addr := range driverNodes {
		numbers[addr] = i
	}
	return numbers
}

// Replicas returns how many requests each replica answered. It leaves out those that
// are among the primaries now.
func (r Run) Replicas(m *Measurement, replicas []targets.Replica, primaries []results.Node) (all []results.Replica) {
	numbers := numbersOf(m.DriverNodes)
	for _, replica := range replicas {
		if slices.ContainsFunc(primaries, func(n results.Node) bool { return n.Addr == replica.Addr }) {
			continue // this replica was promoted, and appears among the primaries
		}
		out := results.Replica{Addr: replica.Addr, Of: r.Target.Topology.Nodes[replica.Of].Addr()}
		if number, known := numbers[replica.Addr]; known && number < len(m.Result.Nodes) {
			answered := m.Result.Nodes[number]
			out.Ops = answered.Ops
			out.OpsShare = answered.Share
			out.Response = answered.Response
			out.Service = answered.Service
		}
		all = append(all, out)
	}
	return all
}

// joinedFrom returns a node's statistics at the start of the measurement, for a
// node that joined later. Those of a promoted replica come from m.Standby. A
// server that was launched later begins with empty statistics.
func (r Run) joinedFrom(m *Measurement, addr string) serverinfo.Stats {
	for _, s := range m.Standby {
		if s.Addr == addr {
			s.Commands = -1 // a replica also counts the commands that it received from its primary
			return s
		}
	}
	if r.Target.About.Launched {
		return serverinfo.Stats{}
	}
	return serverinfo.Stats{Commands: -1, CPU: -1}
}

// growth returns the keys and the memory that a node has gained since the
// statistics in before were read, or nil if that is unknown.
func growth(before []serverinfo.Stats, after serverinfo.Stats, launched bool) *results.Growth {
	empty := lists.Find(before, func(n *serverinfo.Stats) bool { return n.Addr == after.Addr })
	if empty == nil || empty.Keys < 0 || after.Keys < 0 {
		return nil
	}
	from, to := empty.UsedBytes, after.UsedBytes
	if launched {
		from, to = empty.RSSBytes, after.RSSBytes
	}
	if from < 0 || to < 0 {
		return nil
	}
	return &results.Growth{Keys: after.Keys - empty.Keys, Bytes: to - from}
}

// Switches reports each primary that was replaced during the
// measurement.
func (r Run) Switches(start, end time.Time) (notices notice.List) {
	cluster, ok := r.Target.Cluster.(targets.SwitchReporter)
	if !ok {
		return nil
	}
	for _, s := range cluster.Switches() {
		switch at := s.At.Sub(start); {
		case at < 0 || !s.At.Before(end) || s.Refused != "":
		case s.Name != "":
			notices.Addf(nameSwitched, "the name %s got another address %s; the load went to the promoted replica %s from %.1f s on",
				s.Name, sinceStart(s.NameChanged.Sub(start)), s.To, at.Seconds())
		case s.Noticed:
			notices.Addf(replicaTookOver, "a failover, noticed %.1f s into the measurement: the replica %s took over from %s",
				at.Seconds(), s.To, s.From)
		default:
			notices.Addf(sentinelPromoted, "%.2f s into the measurement the Sentinels promoted %s to replace %s", at.Seconds(), s.To, s.From)
		}
	}
	return notices
}

// sinceStart words a time that is counted from the start of the measurement.
func sinceStart(at time.Duration) string {
	if at < 0 {
		return "before the measurement"
	}
	return fmt.Sprintf("%.1f s into the measurement", at.Seconds())
}

// RefusedSwitches warns if the target's name leads to a server that the run has not used.
func (r Run) RefusedSwitches() (notices notice.List) {
	cluster, ok := r.Target.Cluster.(targets.SwitchReporter)
	if !ok {
		return nil
	}
	for _, s := range cluster.Switches() {
		if s.Refused != "" {
			notices.Addf(nameNotFollowed, "the name %s now leads to %s, where the run has neither written nor deleted, "+
				"because that server is not known to be the promoted replica: %s", s.Name, s.To, s.Refused)
		}
	}
	return notices
}
