package engine

import (
	"context"

	"slotbench/internal/app/engine/distributed"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/removal"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/walk"
	"slotbench/internal/text/shell"
	"slotbench/targets/admin"
)

// leaveTarget ends the run's use of the target: it stops the receivers, undoes
// the run's changes, and releases its locks.
func (e *engine) leaveTarget(ctx context.Context) {
	e.receivers.Close()
	e.receivers = nil
	e.changes.CheckArrivals(ctx)
	e.rollBack(ctx)
	e.tellKeptPrefix()
	e.statement.Writers.Close()
	e.changes.ReportEvictions(ctx)
	report := e.changes.Report()
	e.note(report.Notices)
	e.note(e.statement.Exposure.Outcome(append(e.timeline.MovedKeyByKey(), report.KeyByKey...)))
	e.warn(admin.TakeLosses(e.Cluster))
	e.note(e.timeline.LeftByPrograms(ctx))
	e.note(e.locks.Notices())
	e.rec.Harm = report.Harm
	e.rec.EvictedKeys = report.EvictedKeys
	e.locks.Release(ctx)
	e.Reservations.Release(e.statement)
}

// tellKeptPrefix names the prefix of the keys that the user has asked to keep, which a later run may need.
func (e *engine) tellKeptPrefix() {
	if prefix := e.traffic.traits().prefix; e.Keep && e.target.Attached() && e.statement.Writes && e.Dataset == nil && prefix != "" {
		e.Hooks.Tell("the run's keys stay; to use them again: --reuse --key-prefix " + shell.Word(prefix))
	}
}

// rollBack undoes the run's changes to an attached target. It removes the run's
// keys, unless the user wants to keep them, and returns slots to their owners.
// It works no matter how the run ended. Changes that it can't undo remain in
// Pending, and are listed in the record.
func (e *engine) rollBack(ctx context.Context) {
	if !e.changes.CheckServer(ctx, e.writes(), e.rec.Integrity) {
		return
	}
	e.changes.UndoCommands(ctx)
	if !e.changes.HasPending() {
		return
	}
	e.watch.Enter(progress.Restoring, 0, 0, nil)
	e.changes.AwaitOnePrimary(ctx)
	e.changes.ExpectSuccessor(e.timeline.Successor())
	e.changes.RemoveKeys(ctx, func(ctx context.Context) error {
		err := e.traffic.removeKeys(ctx)
		if err == nil {
			e.countOthersKeys(ctx)
		}
		return err
	})
	e.changes.RollBack(ctx)
	for _, keys := range e.timeline.LeftProbeKeys() {
		e.changes.RemoveProbeKeys(ctx, keys)
	}
}

// countOthersKeys records what the migrations of a run did to the keys of others. The run's own
// keys can outnumber them, so only the time between their removal and the slots' return tells.
func (e *engine) countOthersKeys(ctx context.Context) {
	before := e.othersKeys()
	if before == nil || !e.target.Shared() || len(e.rec.Migrations) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, targetstate.StatsTimeout)
	defer cancel()
	after, _ := e.Cluster.Stats(ctx) // a node that does not answer gets no count
	keysOf := func(stats []serverinfo.Stats, addr string) *int64 {
		node := lists.Find(stats, func(n *serverinfo.Stats) bool { return n.Addr == addr })
		if node == nil || node.Keys < 0 {
			return nil
		}
		return new(node.Keys)
	}
	for i := range e.rec.Nodes {
		node := &e.rec.Nodes[i]
		node.OthersKeysStart = keysOf(before, node.Addr)
		node.OthersKeys = keysOf(after, node.Addr)
	}
}

// removeKeys removes every key that the run has written. If a removal fails, it
// tries again as long as other keys can be removed, and for some time after
// that, since a node may recover.
func (g *generated) removeKeys(ctx context.Context) error {
	return g.removeKeysIn(ctx, progress.Restoring)
}

// removeKeysIn is removeKeys, with the name under which it shows its progress.
func (g *generated) removeKeysIn(ctx context.Context, phase string) error {
	wrote := g.written
	g.written = nil                      // the removal itself writes no keys
	defer func() { g.written = wrote }() // the clean-up may follow an interrupted reset
	reconnect, restore := g.spareDriver()
	defer restore()
	job := removal.Job{
		Target: g.target, Workload: g.workload, Written: wrote, Also: g.timeline.ProbeKeys(), ByAgents: g.coordinator != nil,
		PerSec: g.statement.CleanUpPerSec(), InFlight: g.inFlight, ErrorTexts: g.errorTexts, Reconnect: reconnect,
		Standalone: !g.target.NeedsOneSlot(),
		Send: func(ctx context.Context, load request.Load, sink request.Sink) (request.Tally, error) {
			return g.sendAsIs(ctx, load, sink, distributed.Hooks{})
		},
		Watch: func(live progress.Live) { g.watch.Enter(phase, 0, 0, live) },
	}
	if job.UnsharedPerSec = g.statement.UnsharedCleanUpPerSec(); job.UnsharedPerSec > 0 {
		job.Unshared = (&othersWatch{e: g.engine}).unshared
	}
	if g.Dataset != nil {
		return job.Do(ctx)
	}
	way, reach := g.cleanUpWay(wrote.Requests()), g.workload.Reach()
	if way == removal.ByNames {
		job.Written = nil
		job.ByAgents = false
		for key := range reach.Names {
			job.Also = append(job.Also, string(key))
		}
	}
	if g.lostAgents() == nil && way != removal.ByScan {
		findsAll := g.workload.HasCommands() || !g.statement.HidesKeys()
		if err := job.Do(ctx); g.lostAgents() == nil && (err != nil || findsAll) {
			return err
		}
	}
	return g.removeByPrefix(ctx, phase)
}

// removeByPrefix scans for the run's keys, and removes them.
func (e *engine) removeByPrefix(ctx context.Context, phase string) error {
	// The load may hold the server's last connection. Agents must stay, to clean up if this process dies.
	if phase == progress.Restoring && e.coordinator == nil {
		_ = e.driver.Close()
	}
	pace := walk.Options{Gentle: e.statement.Shared, Throttle: e.statement.Throttle, Progress: e.watchScans(phase)}
	return removal.ByPrefix(ctx, e.Cluster, e.Prefix, pace)
}

// cleanUpWay returns how the run finds its keys after a number of requests.
func (e *engine) cleanUpWay(requests int64) removal.Way {
	if !e.workload.HasCommands() {
		return removal.ByRequests
	}
	return e.statement.CleanUpWay(requests)
}

// watchScans enters a phase whose progress is that of the scans that get the result.
func (e *engine) watchScans(phase string) *walk.Progress {
	scans := new(walk.Progress)
	e.watch.Enter(phase, 0, 0, func() progress.State { return progress.State{Share: scans.Share()} })
	return scans
}
