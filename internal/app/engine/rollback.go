package engine

import (
	"context"

	"slotbench/internal/app/engine/distributed"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/removal"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/walk"
)

// leaveTarget ends the run's use of the target: it stops the receivers, undoes
// the run's changes, and releases its locks.
func (e *engine) leaveTarget(ctx context.Context) {
	e.receivers.Close()
	e.receivers = nil
	e.rollBack(ctx)
	e.changes.ReportEvictions(ctx)
	report := e.changes.Report()
	e.note(report.Notices)
	e.rec.Harm = report.Harm
	e.rec.EvictedKeys = report.EvictedKeys
	e.locks.Release(ctx)
	e.Reservations.Release(e.statement)
}

// rollBack undoes the run's changes to an attached target. It removes the run's
// keys, unless the user wants to keep them, and returns slots to their owners.
// It works no matter how the run ended. Changes that it can't undo remain in
// Pending, and are listed in the record.
func (e *engine) rollBack(ctx context.Context) {
	if !e.changes.CheckServer(ctx, e.writes()) {
		return
	}
	e.changes.UndoCommands(ctx)
	if !e.changes.HasPending() {
		return
	}
	e.watch.Enter(progress.Restoring, 0, 0, nil)
	e.changes.RemoveKeys(ctx, e.removeKeys)
	e.changes.RollBack(ctx)
	for _, keys := range e.timeline.LeftProbeKeys() {
		e.changes.RemoveProbeKeys(ctx, keys)
	}
}

// removeKeys removes every key that the run has written. If a removal fails, it
// tries again as long as other keys can be removed, and for some time after
// that, since a node may recover.
func (e *engine) removeKeys(ctx context.Context) error {
	if e.Trace != nil && e.Trace.Options().Survey != nil {
		return e.removeLogKeys(ctx)
	}
	wrote := e.written
	e.written = nil // the removal itself writes no keys
	reconnect, restore := e.spareDriver()
	defer restore()
	job := removal.Job{
		Target: e.target, Workload: e.Workload, Written: wrote, Also: e.timeline.ProbeKeys(), ByAgents: e.coordinator != nil,
		PerSec: e.statement.CleanUpPerSec(), InFlight: e.inFlight, ErrorTexts: e.errorTexts, Reconnect: reconnect,
		Standalone: !e.target.IsCluster(),
		Send: func(ctx context.Context, load request.Load, sink request.Sink) (request.Tally, error) {
			return e.sendAsIs(ctx, load, sink, distributed.Hooks{})
		},
		Watch: func(live progress.Live) { e.watch.Enter(progress.Restoring, 0, 0, live) },
	}
	remove := job.Do
	if e.Trace != nil {
		remove = e.removeTraceKeys
	}
	way, reach := e.cleanUpWay(wrote.Requests()), e.Workload.Reach()
	if way == removal.ByNames {
		job.Written = nil
		job.ByAgents = false
		for key := range reach.Names {
			job.Also = append(job.Also, string(key))
		}
	}
	if e.lostAgents() == nil && way != removal.ByScan {
		findsAll := e.Workload.HasCommands() || !reach.Hidden
		if err := remove(ctx); e.lostAgents() == nil && (err != nil || findsAll) {
			return err
		}
	}
	pace := walk.Options{Gentle: e.statement.Shared, Throttle: e.statement.Throttle, Progress: e.watchScans(progress.Restoring)}
	return removal.ByPrefix(ctx, e.Cluster, e.Prefix, pace)
}

// cleanUpWay returns how the run finds its keys after a number of requests.
func (e *engine) cleanUpWay(requests int64) removal.Way {
	if !e.Workload.HasCommands() {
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
