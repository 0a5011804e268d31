package preflight

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// Memory is the part of a Statement about the servers' memory. guard.go has the
// methods that enforce it during the run.
type Memory struct {
	*estimate
	run    *Run
	shared bool
	// budget holds, for each node, the bytes that a trace may still write before the
	// node's memory is read again.
	budget []memoryfit.Budget

	planned []need // by node, for the phases whose length is known
	// worst holds the most that the run can add to each node. It is nil if that is
	// unknown, or does not fit: the run must then be stopped in time. It never
	// changes, since Watch and other runs read it.
	worst []need
	// bounded is true if the most that the run can add is known, and fits into this machine.
	bounded bool
}

// estimateMemory adds the memory to the statement, and what it needs consent for.
func (s *Statement) estimateMemory() {
	r := s.run
	m := &Memory{run: r, shared: s.Shared, estimate: newEstimate(r, r.Target.Topology)}
	m.writes = s.Writes
	m.before = lists.Map(r.Target.Before, m.view)
	m.budget = make([]memoryfit.Budget, len(m.before))
	for i, node := range m.before {
		m.budget[i].Growth = traceGrowth
		m.renewBudget(i, node)
	}
	s.Memory = m
	requests, seconds, open := plannedLoad(r.Phases)
	m.planned = m.needs(requests, seconds)
	worst := m.planned
	if open {
		worst = m.needs(endless, 0)
	} else if longer := r.Overtime.Seconds(); longer > 0 {
		worst = m.needs(requests+longer*r.Phases[len(r.Phases)-1].PerSec, seconds+longer)
	}
	m.bounded = m.growthKnown() && m.fanOut == 0 && m.machineLacks(worst) == nil // subscribers may fall behind without limit
	if lack := m.machineLacks(m.planned); lack != nil {
		s.Needs = append(s.Needs, *lack)
	}
	if !r.Target.Attached() {
		return
	}
	if s.Shared {
		s.needRoomKnown()
	}
	r.Reservations.plan(m, func(stats []serverinfo.Stats) {
		if m.bounded && len(m.lacks(stats, worst)) == 0 {
			m.worst = worst
		}
		s.needRoom(stats)
	})
}

// view returns a node's statistics as the guards read them. Under a volatile policy,
// --allow-eviction makes room only as long as there are keys with a time to live. Beyond
// that, the node refuses the writes of others, as it does under noeviction.
func (m *Memory) view(node serverinfo.Stats) serverinfo.Stats {
	if m.mayFork(node) {
		node.OSFreeBytes /= forkCopies
	}
	counted := node.Keys > 0 && node.Expiring >= 0 && node.UsedBytes > 0 && m.run.Target.Others.DB == 0
	if m.run.AllowEviction && m.writes && strings.HasPrefix(node.Policy, "volatile-") && counted && !memoryfit.Of(node).Fatal() {
		evictable := int64(float64(node.UsedBytes) * float64(node.Expiring) / float64(node.Keys))
		node.UsedBytes -= evictable
		node.OSFreeBytes += evictable
		node.Policy = "noeviction"
		node.Evicted = -1
	}
	return node
}

// stats reads the statistics of the nodes that answer, as view returns them.
func (m *Memory) stats(ctx context.Context) ([]serverinfo.Stats, error) {
	stats, err := m.run.Target.Cluster.Stats(ctx)
	return lists.Map(stats, m.view), err
}

// needRoom asks for consent if the planned memory does not fit.
func (s *Statement) needRoom(stats []serverinfo.Stats) {
	m := s.Memory
	for _, lack := range m.lacks(stats, m.planned) {
		switch {
		case !lack.binds && s.Shared: // the user has agreed
			s.Notices.Add(evictionExpected.New(lack.Reason))
		case !lack.binds:
			s.Notices.Addf(serverMemoryLow, "%s: %s", lack.Reason, m.lowerNeed(lack.need, lack.has))
		case !slices.ContainsFunc(s.Needs, func(n Need) bool { return n.Flag == lack.Flag }): // one node stands for all
			s.Needs = append(s.Needs, lack.Need)
		}
	}
}

// growthKnown reports whether the estimate covers all that the run adds.
func (m *Memory) growthKnown() bool {
	w := m.run.Workload
	for stage := range w.PreloadStages() {
		if m.preloads && !w.StageGrowthKnown(stage) {
			return false
		}
	}
	return !m.writes || m.coversLoad
}

// needRoomKnown asks for consent if a node might evict keys of others before the
// run can notice that its memory is full.
func (s *Statement) needRoomKnown() {
	r := s.run
	for _, node := range r.Target.Before {
		_, unknown := memoryfit.Of(node).Left(0).Get()
		if unknown == nil || node.Replica || !s.Writes {
			continue
		}
		if _, err := memoryfit.Of(node).Safe(0).Get(); err != nil && !r.AllowEviction {
			size := r.Demand.dataText(s.Memory)
			if s.Memory.coversLoad {
				size = "about " + human.Bytes(lists.SumOf(s.Memory.planned, need.total)) + " more"
			}
			s.need(AllowEviction, fmt.Sprintf("%v, so the run cannot tell whether its keys would evict others", err),
				"if you know that the system has room for "+size+", add --allow-eviction")
			return
		}
		s.Notices.Addf(roomUnchecked, "%v: the run could not check that there is room for its keys", unknown)
	}
}

// protects reports whether the run must keep a node below its memory limit.
// --allow-eviction does not allow a run to fill a node that then refuses the writes
// of others.
func (m *Memory) protects(node serverinfo.Stats) bool {
	return m.shared && (!m.run.AllowEviction || (m.writes && !mayEvict(node)))
}

// mayEvict reports whether a node may make room by evicting keys.
func mayEvict(node serverinfo.Stats) bool {
	r := memoryfit.Of(node)
	return r.CanEvict() && !r.Fatal()
}

// shortage describes a node that has too little headroom.
type shortage struct {
	Need
	need  need
	has   float64
	binds bool // the run must not go on
}

// lacks returns the nodes that have no room for their needs.
func (m *Memory) lacks(stats []serverinfo.Stats, needs []need) (all []shortage) {
	for i, n := range needs[:min(len(needs), len(stats))] {
		node := stats[i]
		left, where := memoryfit.Of(node).Storable()
		has, err := left.Get()
		if node.Addr == "" || err != nil || n.total() <= has { // needRoomKnown deals with an unknown room
			continue
		}
		l := shortage{need: n, has: has, binds: m.protects(node)}
		l.Reason = fmt.Sprintf("node %s has room for %s (%s), and the run needs about %s there (%s)",
			node.Addr, human.Bytes(has), where, human.Bytes(n.total()), n.parts())
		if m.mayFork(node) && memoryfit.Of(node).Fatal() {
			l.Reason += "; as much room again is kept for " + forkText
		}
		l.Remedy = m.lowerNeed(n, has)
		switch {
		case mayEvict(node):
			l.Flag = AllowEviction
			l.Remedy += ", or add --allow-eviction to let the node evict keys, also yours"
		case !m.writes && node.LimitBytes > 0 && !memoryfit.Of(node).Fatal():
			l.Flag = AllowEviction
			l.Remedy += ", or add --allow-eviction although the node may then refuse writes during the run"
		default:
			l.Remedy += ", or use a system with more memory"
		}
		all = append(all, l)
	}
	return all
}

// parts names the parts of a need.
func (n need) parts() string {
	var parts []string
	if n.preload > 0 {
		parts = append(parts, "keys "+human.Bytes(n.preload))
	}
	if n.growth > 0 {
		parts = append(parts, "growth during the run "+human.Bytes(n.growth))
	}
	if n.server > 0 {
		parts = append(parts, "larger hash tables and replication backlog "+human.Bytes(n.server))
	}
	return strings.Join(append(parts, "client buffers "+human.Bytes(n.buffers)), ", ") + ", and a quarter more for safety"
}

// lowerNeed lists options that reduce a need to the headroom that a node has, the most
// effective one first.
func (m *Memory) lowerNeed(n need, has float64) string {
	if m.restored != nil && n.preload > n.buffers {
		return "the recorded keys do not fit: replay fewer of them"
	}
	keys := "--keys"
	if fits := (has/memoryMargin - n.buffers - n.growth - n.server) / n.preload; fits < 1 && fits*float64(m.run.Workload.Keys()) >= 1 {
		keys = fmt.Sprintf("--keys (to %d)", int64(fits*float64(m.run.Workload.Keys())))
	}
	options := []string{keys, "--value-size", "--connections"}
	switch {
	case n.buffers > max(n.preload, n.growth):
		options = []string{"--connections", "--pipeline"}
	case n.growth > n.preload:
		options = []string{"--duration", "--rate", "--requests", "--value-size", keys}
	}
	return "lower " + human.Enumerate(options, "or")
}
