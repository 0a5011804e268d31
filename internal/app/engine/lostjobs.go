package engine

import (
	"context"
	"math"
	"slices"
	"strings"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// The ledger counts the jobs of each queue. This file finds what else may explain a short one. The
// witness of outside workers is INFO commandstats: the primaries have then run more pops than the load has sent.

// countsJobs reports whether the read-back counts the jobs of the load's queues.
func (e *engine) countsJobs() bool {
	isAsked := e.timeline.Len() > 0 || e.GatesLosses
	return isAsked && !e.mayMeetOldKeys() && slices.ContainsFunc(e.traffic.traits().commands, consistency.IsQueueWrite)
}

// countsLists is countsJobs for lists, which need every write to them to be known.
func (e *engine) countsLists() bool {
	hasLists := slices.ContainsFunc(e.traffic.traits().commands, func(name string) bool { return name == "LPUSH" || name == "RPUSH" })
	return hasLists && e.countsJobs() && !e.workload.Verbatim() && e.traffic.traits().namesAllKeys
}

// queuesToCheck returns what the read-back must know about queues, given the present owners of the slots.
func (e *engine) queuesToCheck(ctx context.Context, owners *slot.Topology) consistency.Queues {
	about := e.target.About
	q := consistency.Queues{Lists: e.countsLists(), RolledBackAt: e.rolledBackAt()}
	q.Streams = e.countsJobs() && product.Named(about.Product).CountsStreamEntries(about.Version)
	if q.Lists {
		q.TakenByOthers = e.takenByOthers(ctx, owners)
	}
	return q
}

// rolledBackAt returns the ledger's time of the first outage of a primary, or 0. It leaves out the run's own
// failovers, in which the replica catches up first. Those of others may have been forced.
func (e *engine) rolledBackAt() int64 {
	for _, event := range e.rec.Events {
		isOrderly := timeline.Kind(event.Kind).Has(timeline.AsksReplica) && !event.Observed && e.target.IsCluster()
		if event.Outage != nil && !event.Outage.Replica && !isOrderly {
			return e.ledgerOrigin + int64(event.AtSeconds*1e9)
		}
	}
	return 0
}

// notePops reads how many pops each server has run before the measurement. A replica may be a primary afterwards.
func (e *engine) notePops(ctx context.Context, replicas []targets.NodeStats) {
	if e.countsLists() && e.ledger != nil {
		primaries := lists.Map(e.target.Topology.Nodes, slot.Node.Addr)
		e.popsBefore = e.readPops(ctx, slices.Concat(primaries, lists.Map(replicas, func(r targets.NodeStats) string { return r.Addr })))
	}
}

// readPops returns how often servers have run commands that shorten lists. It lacks those that do not tell.
func (e *engine) readPops(ctx context.Context, addrs []string) map[string]int64 {
	calls := slices.Repeat([]int64{-1}, len(addrs))
	_ = fanout.Each(ctx, addrs, targetstate.StatsTimeout, func(ctx context.Context, i int, addr string) error {
		if addr == "" || e.Hooks.NewReader == nil {
			return nil
		}
		client := e.Hooks.NewReader(addr)
		defer client.Close()
		text, err := client.Do(ctx, "INFO", "commandstats").Text()
		if info := serverinfo.Parse(text); err == nil && strings.Contains(text, "cmdstat_") {
			calls[i] = lists.SumOf(keyspec.ShortensLists, func(name string) int64 { return max(0, info.Subfields("cmdstat_"+name).Int("calls")) })
		}
		return nil
	})
	byAddr := map[string]int64{}
	for i, n := range calls {
		if n >= 0 {
			byAddr[addrs[i]] = n
		}
	}
	return byAddr
}

// takenByOthers returns the most jobs that other clients may have removed from lists since the measurement began.
func (e *engine) takenByOthers(ctx context.Context, owners *slot.Topology) int64 {
	var primaries []string
	for node, server := range owners.Nodes {
		if !server.Away && !e.nodes.IsDown(node) {
			primaries = append(primaries, server.Addr())
		}
	}
	now := e.readPops(ctx, primaries)
	if len(now) < len(primaries) && e.target.Attached() {
		return math.MaxInt64
	}
	var run int64
	for addr, calls := range now {
		if before := e.popsBefore[addr]; before <= calls { // otherwise it has restarted
			calls -= before
		}
		run += calls
	}
	sent, empty := e.sentPops()
	if !e.nodes.Disturbed() {
		empty = 0
	}
	return surplusJobs(run, sent, empty)
}

// sentPops returns how many commands that shorten lists the measurement has sent, and how many of them found none.
func (e *engine) sentPops() (sent, empty int64) {
	for _, done := range e.rec.Operations {
		if slices.Contains(keyspec.ShortensLists, strings.ToLower(e.operationNamed(done.Name).Command)) {
			sent += done.Requests
			empty += done.Misses + done.Errors
		}
	}
	return sent + e.unrecordedWaits, empty + e.unrecordedWaits
}

// surplusJobs returns the most jobs that others may have taken, if the present primaries have run some pops
// and the load has sent some. Up to unreplicated of those may have reached only a former primary.
func surplusJobs(run, sent, unreplicated int64) int64 {
	if run > sent { // one command may take any number
		return math.MaxInt64
	}
	return max(0, run-sent+unreplicated)
}
