package engine

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/replayprep"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/base/await"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// This file brings a target into the state in which a trace begins, and removes the trace's keys.

var keysMissing = notice.Define("replay_keys_missing", notice.Warning, "hits")

// preload loads the scripts of MONITOR logs, and writes their starting state.
func (r *replayed) preload(ctx context.Context) error { return r.preloadFor(ctx, r.trace.Options()) }

func (r *replayed) preloadFor(ctx context.Context, o replay.Options) error {
	if o.Survey == nil {
		return nil
	}
	o.Loaded = replayprep.LoadScripts(ctx, r.target, o.Survey, r.statement.Libraries())
	o.NowNanos = func() int64 { return time.Now().UnixNano() }
	// If keys must expire at certain points of the load, its start is fixed before they are written.
	for attempt := 1; ; attempt++ {
		if r.loop != nil { // the keys of the last trial or attempt
			if err := r.removeLogKeys(ctx); err != nil {
				return err
			}
		}
		r.trace = replay.New(o)
		began, requests := time.Now(), r.trace.Prepared()
		ready := began
		if r.trace.NeedsStart() {
			ready = began.Add(r.timeToPrepare(requests))
		}
		o.StartNanos = ready.Add(r.lead()).UnixNano()
		r.trace = replay.New(o)
		if err := r.restore(ctx); err != nil {
			return err
		}
		if missed := r.trace.CatchUp(); missed != nil {
			if _, _, err := r.sendAside(ctx, progress.Preloading, 0, missed); err != nil { // some may fail, as in the recording
				return err
			}
		}
		r.prepared, r.preparedIn = requests, time.Since(began)
		if !r.trace.NeedsStart() || time.Now().Before(ready) || attempt == maxPreparations {
			return await.Pause(ctx, time.Until(ready))
		}
	}
}

const (
	maxPreparations = 3                     // after that the load begins late, and its hit ratio shows whether that matters
	usualRestore    = 10 * time.Microsecond // for a small key
)

// timeToPrepare returns half as much again as a starting state should take, judged by the last one.
func (r *replayed) timeToPrepare(requests int64) time.Duration {
	share := min(1, float64(requests)/float64(max(1, r.prepared)))
	return readerLead + (time.Duration(share*float64(r.preparedIn))+time.Duration(max(0, requests-r.prepared))*usualRestore)*3/2
}

// restore writes the keys of the RDB files.
func (r *replayed) restore(ctx context.Context) error {
	o := r.trace.Options()
	if o.Restored() == 0 {
		return nil
	}
	if r.cleansUp() {
		r.changes.LogKeys(ctx)
	}
	phase, refusal, err := r.sendAside(ctx, progress.Preloading, o.Restored(), r.trace.Restoration())
	if err != nil {
		return fmt.Errorf("restore the recorded keys: %w", err)
	}
	r.rec.Preload = phase
	switch {
	case phase.ErrorKinds["OOM"] > 0:
		return fmt.Errorf("the recorded keys do not fit into the system: %s; raise its maxmemory", refusal)
	case phase.Errors == phase.Requests:
		return fmt.Errorf("the system accepts none of the recorded keys: %s", refusal)
	case phase.Errors > 0:
		r.rec.Notify(keysMissing.Newf("some recorded keys could not be restored: %s", refusal))
	}
	stats, _ := r.Cluster.Stats(ctx) // the measurement reports a node that does not answer
	r.target.Evictions(stats, func(node serverinfo.Stats, keys int64) {
		if !r.rec.Notices.Has(keysMissing) {
			r.rec.Notify(keysMissing.Newf("the recorded keys do not fit into the system: node %s evicted %s before the replay; raise its maxmemory",
				node.Addr, human.Counted(keys, "key")))
		}
	})
	return nil
}

// removeLogKeys deletes the keys of the RDB files, and those that MONITOR logs have written.
func (r *replayed) removeLogKeys(ctx context.Context) error {
	phase, refusal, err := r.sendAside(ctx, progress.Restoring, 0, r.trace.Removal())
	if err != nil {
		return err
	}
	if phase.Errors > 0 {
		return fmt.Errorf("delete the keys: %s", refusal)
	}
	o := r.trace.Options()
	if r.target.Shared() || o.Prefix != "" || !o.RunsScripts() {
		return nil
	}
	topology, err := r.Cluster.Topology(ctx)
	if err != nil {
		return err
	}
	notices, err := replayprep.RemoveStrays(ctx, r.Cluster.Access(), topology, &o, r.KeyNames)
	r.rec.Notices = notice.Merge(r.rec.Notices, notices)
	return err
}

// sendAside sends a trace that prepares or removes keys. It opens a wire driver of its own, since
// no other knows databases. refusal describes the errors, if there were some.
func (r *replayed) sendAside(ctx context.Context, name string, total int64, t *replay.Trace) (phase *results.Phase, refusal string, err error) {
	topology, err := r.Cluster.Topology(ctx)
	if err != nil {
		topology = r.target.Topology // redirects correct it
	}
	driver, err := r.Hooks.NewDriver(topology, RolePause)
	if err != nil {
		return nil, "", err
	}
	defer driver.Close()
	defer t.Stop()
	if err := t.Start(ctx, 1, false); err != nil {
		return nil, "", err
	}
	count := sinks.NewCounter(1)
	var discretion sinks.Discretion
	load := request.Load{
		Streams: streamspec.TraceStreams(t), Recorded: true, Connections: 1, Pipeline: PreloadConnections * preloadPipeline,
		Sink:       sinks.Join(&discretion, count),
		DrainNanos: int64(time.Hour), // the timeout of the requests is the only limit
	}
	if perSec := r.statement.PerSec; perSec > 0 {
		load.Streams[0].Schedule = r.workload.Schedule(workloads.Constant, 0, 1, perSec)
	}
	r.watch.Enter(name, 0, total, func() progress.State {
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
			why = cmp.Or(discretion.Quotes(quoter.Quotes())[why], why)
		}
		refusal = fmt.Sprintf("%s of %s failed (%q)", human.Count(phase.Errors), human.Counted(phase.Requests, "command"), why)
	}
	return phase, refusal, nil
}
