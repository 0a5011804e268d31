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
	"slotbench/results"
)

// The ledger counts the jobs of each queue. This file finds what else may explain a short one. The
// witness of outside workers is INFO commandstats: the primaries have then run more pops, or more
// commands that rename or delete keys, than the load has sent.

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
		e.addChangesByOthers(ctx, owners, &q)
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

// listCalls counts the commands that change the length of lists.
type listCalls struct {
	pops, pushes int64
	deletions    int64 // of any key, since the servers do not count them by type
}

// add adds the calls of a command, named in lower case.
func (c *listCalls) add(command string, calls int64) {
	if slices.Contains(keyspec.ShortensLists, command) {
		c.pops += calls
	}
	if slices.Contains(keyspec.LengthensLists, command) {
		c.pushes += calls
	}
	if slices.Contains(keyspec.TakesWholeKeys, command) {
		c.deletions += calls
	}
}

// noteListCalls reads the counts of each server before the measurement. A replica may be a primary afterwards.
func (e *engine) noteListCalls(ctx context.Context, replicas []serverinfo.Stats) {
	if e.ledger != nil && e.countsLists() {
		primaries := lists.Map(e.target.Topology.Nodes, slot.Node.Addr)
		e.listCallsBefore = e.readListCalls(ctx, slices.Concat(primaries, lists.Map(replicas, func(r serverinfo.Stats) string { return r.Addr })))
	}
}

// readListCalls returns the counts of some servers by their addresses. It lacks those that do not tell.
func (e *engine) readListCalls(ctx context.Context, addrs []string) map[string]listCalls {
	names := slices.Concat(keyspec.ShortensLists, keyspec.LengthensLists, keyspec.TakesWholeKeys)
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	all := make([]*listCalls, len(addrs))
	_ = fanout.Each(ctx, addrs, targetstate.StatsTimeout, func(ctx context.Context, i int, addr string) error {
		if addr == "" || e.Hooks.NewReader == nil {
			return nil
		}
		client := e.Hooks.NewReader(addr)
		defer client.Close()
		text, err := client.Do(ctx, "INFO", "commandstats").Text()
		if info := serverinfo.Parse(text); err == nil && strings.Contains(text, "cmdstat_") {
			all[i] = &listCalls{}
			for _, name := range names {
				all[i].add(name, max(0, info.Subfields("cmdstat_"+name).Int("calls")))
			}
		}
		return nil
	})
	byAddr := map[string]listCalls{}
	for i, calls := range all {
		if calls != nil {
			byAddr[addrs[i]] = *calls
		}
	}
	return byAddr
}

// addChangesByOthers tells q what other clients may have done to lists since the measurement began.
func (e *engine) addChangesByOthers(ctx context.Context, owners *slot.Topology, q *consistency.Queues) {
	var primaries []string
	for node, server := range owners.Nodes {
		if !server.Away && !e.nodes.IsDown(node) {
			primaries = append(primaries, server.Addr())
		}
	}
	now := e.readListCalls(ctx, primaries)
	lostCounts := slices.ContainsFunc(e.rec.Events, func(event results.Event) bool { return event.Kind == string(timeline.RemoveNode) })
	expectsOthers := e.target.Attached() || e.timeline.RunsPrograms() // otherwise they count only if they show
	if expectsOthers && (len(now) < len(primaries) || lostCounts) {
		q.TakenByOthers = math.MaxInt64
		q.AddedByOthers = true
		return
	}
	var run listCalls
	for addr, calls := range now {
		before := e.listCallsBefore[addr]
		if before.pops > calls.pops || before.pushes > calls.pushes || before.deletions > calls.deletions { // it has restarted
			before = listCalls{}
		}
		run.pops += calls.pops - before.pops
		run.pushes += calls.pushes - before.pushes
		run.deletions += calls.deletions - before.deletions
	}
	sent, empty := e.sentListCalls()
	if !expectsOthers || !e.nodes.Disturbed() {
		empty = listCalls{}
	}
	q.TakenByOthers = surplusJobs(run.pops, sent.pops, empty.pops)
	q.AddedByOthers = run.pushes > sent.pushes
	// A surplus of these does not prove that there are others: a replica gets expired and migrated keys as DELs.
	q.DeletedByOthers = expectsOthers && run.deletions > sent.deletions
}

// sentListCalls counts those of the measurement, and those of them that have failed or found no job.
//
// Most servers count a blocking command only when its wait ends. If we counted a wait that was cut
// off, it would hide a pop of another client. So there, a blocking command that has failed is left out.
func (e *engine) sentListCalls() (sent, empty listCalls) {
	about := e.target.About
	countsCutOff := product.Named(about.Product).CountsCutOffWaits(about.Version)
	sent.pops = e.unrecordedWaits
	if !countsCutOff {
		sent.pops -= e.cutOffWaits
	}
	empty.pops = sent.pops
	for _, done := range e.rec.Operations {
		for _, command := range e.workload.CommandsOf(done.Name) {
			uncounted := int64(0)
			if !countsCutOff && keyspec.Of(command).Is(keyspec.Waits) {
				uncounted = done.Errors
			}
			sent.add(strings.ToLower(command), done.Requests-uncounted)
			empty.add(strings.ToLower(command), done.Misses+done.Errors-uncounted)
		}
	}
	return sent, empty
}

// surplusJobs returns the most jobs that others may have taken, if the present primaries have run some pops
// and the load has sent some. Up to unreplicated of those may have reached only a former primary.
func surplusJobs(run, sent, unreplicated int64) int64 {
	switch {
	case run > sent: // one command may take any number
		return math.MaxInt64
	case run == sent:
		return 0
	}
	return max(0, run-sent+unreplicated)
}
