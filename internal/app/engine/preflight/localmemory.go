package preflight

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// isLocal reports whether a node keeps its keys in the memory of this machine.
func isLocal(node serverinfo.Stats) bool { return node.PID > 0 && node.OSLimitBytes > 0 }

// machineLacks returns an obstacle if servers on this machine would outgrow it, or their
// container. Servers that loadgen has started hold nobody's data. They are refused only
// what cannot fit, even without the margin and with swap space.
func (m *Memory) machineLacks(needs []need) *Need {
	own := !m.run.Target.Attached()
	var sum need
	var demands, whole []memoryfit.Demand // whole has the margin, and counts on no eviction
	for i, node := range m.run.Target.Before[:min(len(needs), len(m.before))] {
		if !isLocal(node) {
			continue
		}
		n := needs[i]
		sum = need{sum.preload + n.preload, sum.growth + n.growth, sum.buffers + n.buffers, sum.server + n.server}
		bytes := n.total()
		if own {
			bytes /= memoryMargin
		}
		bytes = min(bytes, max(0, memoryfit.Of(node).BelowMaxMemory(0))+n.buffers)
		demands = append(demands, m.demands(node, bytes)...)
		whole = append(whole, m.demands(node, n.total())...)
	}
	short := memoryfit.Lacking(host.Local(), demands, own)
	if short == nil {
		return nil
	}
	where := "this machine, on which the servers run,"
	if short.Pool.Group != "" {
		where = fmt.Sprintf("the servers' container, with a limit of %s,", human.Bytes(short.Pool.LimitBytes))
	}
	for _, node := range m.before {
		if node.OSReplicaPID > 0 && node.OSGroup == short.Pool.Group {
			where = fmt.Sprintf("the container of a replica of %s, with a limit of %s,", node.Addr, human.Bytes(short.Pool.LimitBytes))
		}
	}
	reason := fmt.Sprintf("%s has %s of memory left, but the run needs about %s", where, human.Bytes(short.Has), human.Bytes(short.Needs))
	if slices.ContainsFunc(m.before, m.mayFork) {
		reason += " (half of it for " + forkText + ")"
	}
	short = cmp.Or(memoryfit.Lacking(host.Local(), whole, own), short)
	return &Need{
		Reason: reason,
		Remedy: m.lowerNeed(sum, sum.total()*short.Has/short.Needs/memoryMargin) + ", or use a system with more memory",
	}
}

// demands returns what a node and its replicas take from this machine to store some bytes.
func (m *Memory) demands(node serverinfo.Stats, bytes float64) []memoryfit.Demand {
	if m.mayFork(node) {
		bytes *= forkCopies
	}
	if node.OSReplicaPID == 0 {
		return []memoryfit.Demand{{PID: node.PID, Bytes: bytes, Replicas: node.Copies}}
	}
	return []memoryfit.Demand{{PID: node.PID, Bytes: bytes, Replicas: max(0, node.Copies-1)}, {PID: node.OSReplicaPID, Bytes: bytes}}
}

// While a forked child writes the data to disk, each page that the run changes exists twice.
const (
	forkCopies = 2
	forkText   = "copy-on-write during a snapshot or AOF rewrite"
)

// mayFork reports whether the run's writes may make a node with keys of others fork. Settings
// that cannot be read, like a replica's, are taken to be Redis's defaults, which save snapshots.
func (m *Memory) mayFork(node serverinfo.Stats) bool {
	settings := m.run.Target.About.Settings
	_, unread := settings["CONFIG GET"]
	saves := settings["appendonly"] == "yes" || settings["save"] != ""
	return m.shared && m.writes && (saves || unread || node.OSReplicaPID > 0)
}

// osStats returns the statistics from before the run, with the memory that the operating
// system has left now; the nodes are taken to have used the difference. It sends no command,
// so it does not disturb the servers.
func (m *Memory) osStats(context.Context) ([]serverinfo.Stats, error) {
	stats := slices.Clone(m.run.Target.Before)
	for i := range stats {
		if isLocal(stats[i]) {
			var replicas []int
			if pid := stats[i].OSReplicaPID; pid > 0 {
				replicas = []int{pid}
			}
			memoryfit.ReadOS(host.Local(), stats[i].PID, &stats[i], replicas...)
			stats[i].UsedBytes += max(0, m.run.Target.Before[i].OSFreeBytes-stats[i].OSFreeBytes) / int64(memoryfit.Sharers(stats[i], stats))
		}
	}
	return lists.Map(stats, m.view), nil
}

// unknownLimit says that an existing node has no maxmemory, and may have another limit
// that cannot be read. It returns "" if there is no such node.
func (m *Memory) unknownLimit() string {
	var addrs []string
	for _, node := range m.before {
		if node.Addr == "" || node.LimitBytes != 0 || !m.run.Target.Attached() {
			continue
		}
		if node.PID > 0 {
			if _, complete := host.Local().Pools(node.PID); complete {
				continue
			}
		}
		addrs = append(addrs, node.Addr)
	}
	if addrs == nil {
		return ""
	}
	who := addrs[0]
	if len(addrs) > 1 {
		who = human.Counted(len(addrs), "node")
	}
	return "the memory limit is unknown for " + who + ": without maxmemory, a server that outgrows its container or machine is killed"
}

// CheckTogether checks runs whose targets are launched on this machine at the
// same time. It returns an error if the machine has too little memory for all
// of them.
func CheckTogether(runs []*Run) error {
	demands := lists.Map(runs, func(r *Run) memoryfit.Demand {
		requests, seconds, _ := plannedLoad(r.Phases)
		needs := newEstimate(r, slot.Even(slot.DefaultCount, []slot.Node{{}})).needs(requests, seconds)
		return memoryfit.Demand{PID: host.Self, Bytes: lists.SumOf(needs, need.total)}
	})
	if short := memoryfit.Lacking(host.Local(), demands, false); short != nil {
		return app.Usagef("this machine has %s of memory left, and %d systems at the same time need about %s: "+
			"lower --keys or --value-size, or leave out --turns to run them one after the other",
			human.Bytes(short.Has), len(runs), human.Bytes(short.Needs))
	}
	return nil
}
