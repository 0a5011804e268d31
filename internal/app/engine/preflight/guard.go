package preflight

// How a run stays within its statement on a node that it must not fill:
//
//   - If the most that the run can add is known and fits, only evictions stop it.
//   - Otherwise the node's memory is read ten times a second (Watch). That is too
//     slow where a load can fill the node between two readings. So each load also
//     gets no more requests than fit (Allowance).
//   - What no estimate covers is measured first, with one request at a time (Gauge).
//   - A trace may write only a part of the headroom between two readings (Spend).
//
// No run may fill this machine or a container on it, whoever's keys the servers hold.

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sort"

	"slotbench/internal/app"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/targets/admin"
	"slotbench/workloads"
)

// Watch can stop a load in time if the headroom lasts for watchedSeconds. A closed loop is
// taken to reach these rates on one node.
const (
	watchedSeconds    = 0.5
	topPerSec         = 200_000
	topPipelinePerSec = 1_000_000
	watchedInFlights  = 4 // it must also last for this many times the requests in flight
)

// guards reports whether some node has a memory limit that the run must stay below.
func (m *Memory) guards() bool {
	return slices.ContainsFunc(m.before, func(node serverinfo.Stats) bool {
		return (node.LimitBytes > 0 || memoryfit.Of(node).Tight()) && m.protects(node)
	})
}

// HasBudget reports whether loads need an Allowance.
func (m *Memory) HasBudget() bool { return m.worst == nil && m.guards() }

// Watch watches the nodes that the run must not fill, until stop is called. If a node
// evicts keys or runs low on memory, Watch calls full(err).
func (m *Memory) Watch(ctx context.Context, full func(error)) (stop func()) {
	limited := func(node serverinfo.Stats) bool { return node.LimitBytes != 0 }
	tight := slices.ContainsFunc(m.before, func(node serverinfo.Stats) bool { return memoryfit.Of(node).Tight() })
	switch {
	case slices.ContainsFunc(m.before, m.protects) && (tight || slices.ContainsFunc(m.before, limited)):
		return admin.WatchRoom(ctx, m.before, m.stats, m.crowding, full)
	case slices.ContainsFunc(m.before, isLocal) && (tight || !m.bounded):
		return admin.WatchRoom(ctx, m.before, m.osStats, m.crowding, full)
	}
	return func() {}
}

// crowding is memoryfit.Crowding, except that growth within the statement is no reason to stop.
func (m *Memory) crowding(before, last, now serverinfo.Stats) string {
	if m.bounded {
		last.OSFreeBytes = now.OSFreeBytes
	}
	if !m.protects(before) {
		return memoryfit.Exhausted(last, now)
	}
	i := slices.IndexFunc(m.before, func(node serverinfo.Stats) bool { return node.Addr == now.Addr })
	if i >= 0 {
		m.renewBudget(i, now)
	}
	if i >= 0 && i < len(m.worst) && now.UsedBytes >= 0 && float64(now.UsedBytes-before.UsedBytes) <= m.worst[i].total() {
		return cmp.Or(memoryfit.Evicted(before, now), memoryfit.Exhausted(last, now))
	}
	if i >= 0 && i < len(m.planned) { // a preload ends where it was planned to, however fast it is
		last.UsedBytes = max(last.UsedBytes, before.UsedBytes+int64(m.planned[i].preload))
	}
	return memoryfit.Crowding(before, last, now)
}

// Recheck returns an error if a load no longer fits, now that its rate or the size of
// its replies is known. The keys of the preload are on the nodes by then. connected
// reports whether the load's connections are open.
func (m *Memory) Recheck(ctx context.Context, phases []Phase, connected bool) error {
	if !slices.ContainsFunc(m.before, m.protects) {
		return nil
	}
	stats, err := m.stats(ctx)
	if err != nil {
		return fmt.Errorf("read the nodes' memory: %w", err)
	}
	requests, seconds, _ := plannedLoad(phases)
	needs := m.needs(requests, seconds)
	for i := range needs {
		needs[i].preload = 0
		if m.preloads {
			needs[i].server = 0 // as far as the preload has not needed it, Watch must do
		}
		if connected {
			needs[i].buffers = 0
		}
	}
	for _, lack := range m.lacks(stats, needs) {
		if lack.binds {
			return app.Usagef("the run stopped before its load, because %s: %s", lack.Reason, lack.Remedy)
		}
	}
	return nil
}

// Allowance returns the number of requests that the next load may send, and the error
// that ends the run if the load uses them up. It returns 0 and nil if Watch can stop
// the load in time. planned is the load's number of requests, and perSec its rate;
// each is 0 if unknown.
func (m *Memory) Allowance(ctx context.Context, planned, perSec float64) (requests int64, usedUp error) {
	stats, _ := m.stats(ctx) // other checks report nodes that do not answer
	if perSec == 0 {
		perSec = topPerSec
		if m.run.Pipeline > 1 {
			perSec = topPipelinePerSec
		}
		perSec *= float64(len(m.measured))
	}
	for i, node := range stats[:min(len(stats), len(m.measured))] {
		left, err := m.roomOf(node).Left(0).Get()
		if node.Addr == "" || err != nil || math.IsInf(left, 1) || !m.protects(node) {
			continue
		}
		fits := float64(sort.Search(math.MaxInt32, func(requests int) bool {
			n := m.needs(float64(requests+1), 0)[i]
			return memoryMargin*(n.growth+n.server+float64(requests+1)*(m.measured[i]+m.fanOut*m.requestBytes)+m.loadBuffers()) > left-m.unconnected(node, i)
		}))
		lasts := fits >= watchedSeconds*perSec || left >= memoryfit.WatchableBytes
		if (lasts && fits >= watchedInFlights*m.inFlight) || (planned > 0 && planned <= fits) {
			continue
		}
		if usedUp == nil || int64(fits) < requests {
			requests = int64(fits)
			usedUp = fmt.Errorf("node %s had room for about %s (%s, %s), so the run stopped: %s",
				node.Addr, human.Counted(requests, "more request"), human.Bytes(max(0, left)), memoryfit.Of(node).AtLimit(), stoppedRemedy(node))
		}
	}
	return requests, usedUp
}

// roomOf returns the room of a node, with its share of the memory that it has in common
// with others, which the load fills at the same time.
func (m *Memory) roomOf(node serverinfo.Stats) memoryfit.Room {
	node.OSFreeBytes /= int64(memoryfit.Sharers(node, m.before))
	return memoryfit.Of(node)
}

// unconnected returns the memory of those of the load's connections to a node that
// are not open yet.
func (m *Memory) unconnected(now serverinfo.Stats, node int) float64 {
	opened := float64(max(0, now.Accepted-m.before[node].Accepted))
	return max(0, m.connections-opened) * connectionBytes
}

func stoppedRemedy(node serverinfo.Stats) string {
	if mayEvict(node) {
		return "send fewer or smaller writes, or add --allow-eviction to let the node evict keys, also yours"
	}
	return "send fewer or smaller writes, or use a system with more memory"
}

// traceGrowth is what a byte of a trace is charged with. The writes of the last interval
// may still be in flight, and values take more memory than their bytes.
const traceGrowth = 4

func (m *Memory) renewBudget(i int, node serverinfo.Stats) {
	if !m.protects(node) {
		node = serverinfo.Stats{} // without a limit
	}
	m.budget[i].Renew(m.roomOf(node), m.unconnected(node, i))
}

// Spend returns an error if a write of a trace must not be sent, because the node might
// be full before its memory is read again. Several goroutines may call it.
func (m *Memory) Spend(r *request.Request) error {
	t := m.run.Target.Topology
	i := t.Owner(t.Count().Of(r.Key()))
	if i < 0 || i >= len(m.budget) || m.budget[i].Spend(int64(len(r.Frame)+leastKeyBytes)) {
		return nil
	}
	node := m.before[i]
	return fmt.Errorf("the trace could fill node %s (%s) before its memory is read again, so the run stopped: lower --speed, %s",
		node.Addr, memoryfit.Of(node).AtLimit(), stoppedRemedy(node))
}

// StartsSlowly reports whether some of the load's requests must be sent one at a time
// first, because the size of their replies or of what they write is unknown.
func (m *Memory) StartsSlowly() bool {
	if !m.guards() {
		return false
	}
	w := m.run.Workload
	if w.HasCommands() {
		return m.MeasuresGrowth() || slices.ContainsFunc(w.Ops(), func(op workloads.Operation) bool { return !op.Write })
	}
	return m.MeasuresGrowth() || slices.ContainsFunc(w.Spec().Families, func(f workloads.Family) bool { return f.Type != "" && f.Type != workloads.String })
}

// MeasuresGrowth reports whether a slow start must send the load's writes too.
func (m *Memory) MeasuresGrowth() bool { return m.writes && !m.run.Workload.GrowthKnown() }

// PreloadsSlowly reports whether a stage of the preload needs a Gauge.
func (m *Memory) PreloadsSlowly(stage int) bool {
	return m.guards() && !m.run.Workload.StageGrowthKnown(stage)
}

// Measured corrects the estimate by what a slow start has found: the mean size of a
// reply, and the growth that a Gauge has seen.
func (m *Memory) Measured(replyBytes float64, g *Gauge) {
	m.replyBytes = max(m.replyBytes, replyBytes)
	if m.MeasuresGrowth() {
		copy(m.measured, g.perRequest)
	}
}
