package engine

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/staging"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// This file brings a target into the state in which a trace begins, and removes the trace's keys.

var keysMissing = notice.Define("replay_keys_missing", notice.Warning)

// fitTrace replaces the plan's trace by one for the target.
func (e *engine) fitTrace(ctx context.Context, target targetstate.Target) (err error) {
	o := e.Trace.Options()
	if e.Survey != nil {
		if o.Survey, err = e.Survey(ctx); err != nil {
			return cmp.Or(context.Cause(ctx), app.Usagef("replay: %w", err))
		}
	}
	if e.isSession && o.Survey == nil {
		return app.Usagef("only a recording or a MONITOR log can be sent at several rates: for a cache trace, use loadgen sweep --vary speed=1,2,4")
	}
	settings := staging.Settings{GivenPrefix: e.GivenPrefix, Overwrite: e.Overwrite, KeepsClients: e.KeepsClients}
	if e.GivenConnections {
		settings.Connections = e.Connections
	}
	o, notices := staging.Fit(ctx, o, target, settings)
	e.note(slices.Concat(e.TraceNotices, notices))
	e.Trace = replay.New(o)
	e.Connections = cmp.Or(o.Clients, e.Connections)
	e.rec.Config.Connections = e.Connections
	e.rec.Config.KeyPrefix = o.Prefix
	return nil
}

// stageTrace loads the scripts of MONITOR logs, and restores their keys.
func (e *engine) stageTrace(ctx context.Context) error {
	o := e.Trace.Options()
	if o.Survey == nil {
		return nil
	}
	o.Loaded = staging.LoadScripts(ctx, e.target, o.Survey, e.statement.Libraries())
	e.Trace = replay.New(o)
	if o.Restored() == 0 {
		return nil
	}
	if e.cleansUp() {
		e.changes.LogKeys(ctx)
	}
	phase, refusal, err := e.sendAside(ctx, progress.Preloading, o.Restored(), e.Trace.Restoration())
	if err != nil {
		return fmt.Errorf("restore the recorded keys: %w", err)
	}
	e.rec.Preload = phase
	switch {
	case phase.ErrorKinds["OOM"] > 0:
		return fmt.Errorf("the recorded keys do not fit into the target: %s; raise its maxmemory", refusal)
	case phase.Errors == phase.Requests:
		return fmt.Errorf("the target accepts none of the recorded keys: %s", refusal)
	case phase.Errors > 0:
		e.rec.Notify(keysMissing.Newf("some recorded keys could not be restored: %s", refusal))
	}
	stats, _ := e.Cluster.Stats(ctx) // the measurement reports a node that does not answer
	e.target.Evictions(stats, func(node targets.NodeStats, keys int64) {
		if !e.rec.Notices.Has(keysMissing) {
			e.rec.Notify(keysMissing.Newf("the recorded keys do not fit into the target: node %s evicted %s before the replay; raise its maxmemory",
				node.Addr, human.Counted(keys, "key")))
		}
	})
	return nil
}

// removeLogKeys deletes the keys of the RDB files, and those that MONITOR logs have written.
func (e *engine) removeLogKeys(ctx context.Context) error {
	phase, refusal, err := e.sendAside(ctx, progress.Restoring, 0, e.Trace.Removal())
	if err != nil {
		return err
	}
	if phase.Errors > 0 {
		return fmt.Errorf("delete the keys: %s", refusal)
	}
	o := e.Trace.Options()
	if e.target.Shared() || o.Prefix != "" || !o.RunsScripts() {
		return nil
	}
	topology, err := e.Cluster.Topology(ctx)
	if err != nil {
		return err
	}
	notices, err := staging.RemoveStrays(ctx, e.Cluster.Access(), topology, &o, e.Overwrite || !e.target.Attached())
	e.rec.Notices = notice.Merge(e.rec.Notices, notices)
	return err
}

// sendAside sends a restoration or a removal. It opens a wire driver of its own, since
// no other knows databases. refusal describes the errors, if there were some.
func (e *engine) sendAside(ctx context.Context, name string, total int64, t *replay.Trace) (phase *results.Phase, refusal string, err error) {
	topology, err := e.Cluster.Topology(ctx)
	if err != nil {
		topology = e.target.Topology // redirects correct it
	}
	driver, err := e.NewDriver(topology, RolePause)
	if err != nil {
		return nil, "", err
	}
	defer driver.Close()
	defer t.Stop()
	if err := t.Start(ctx, 1, false); err != nil {
		return nil, "", err
	}
	count := sinks.NewCounter(1)
	load := request.Load{
		Streams: streamspec.TraceStreams(t), Recorded: true, Connections: 1, Pipeline: preloadConnections * preloadPipeline, Sink: count,
	}
	if perSec := e.statement.PerSec; perSec > 0 {
		load.Streams[0].Schedule = e.Workload.Schedule(workloads.Constant, 0, 1, perSec)
	}
	e.watch.Enter(name, 0, total, func() progress.State {
		ended, failed := count.Sums()
		return progress.State{Requests: ended, Errors: failed}
	})
	tally, err := driver.Run(ctx, load)
	_, unread := t.Counts()
	if err := cmp.Or(context.Cause(ctx), err, unread); err != nil {
		return nil, "", err
	}
	if tally.Aborted != "" {
		return nil, "", fmt.Errorf("stopped early: %s", tally.Aborted)
	}
	phase = &results.Phase{ErrorKinds: count.ErrorKinds(), Seconds: float64(tally.DrainEnd) / 1e9, BusyShare: slices.Max(tally.BusyShare)}
	phase.Requests, phase.Errors = count.Sums()
	phase.OpsPerSec = float64(phase.Requests-phase.Errors) / phase.Seconds
	if phase.Errors > 0 {
		why := slices.Max(slices.Collect(maps.Keys(phase.ErrorKinds)))
		if quoter, quotes := driver.(targets.Quoter); quotes {
			why = cmp.Or(quoter.Quotes()[why], why)
		}
		refusal = fmt.Sprintf("%s of %s failed (%q)", human.Count(phase.Errors), human.Counted(phase.Requests, "command"), why)
	}
	return phase, refusal, nil
}
