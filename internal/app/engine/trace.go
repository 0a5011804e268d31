package engine

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/streamspec"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/targets"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// phaseTrace is the phase kind used for a replay, which has a single phase. The
// run does not judge whether this phase is steady, since the trace determines
// its load.
const phaseTrace = "trace"

// sendTrace replays the trace as one phase.
func (r *replayed) sendTrace(ctx context.Context, m *measurement, sink request.Sink) (request.Tally, error) {
	o := r.trace.Options()
	o.UntilNanos = int64(r.shape.duration)
	t, load, err := r.startTrace(ctx, o)
	r.trace = t
	defer t.Stop()
	if err != nil {
		return request.Tally{}, app.Usagef("replay: %w", err)
	}
	if load.Recorded && !t.Closed() {
		load.Pipeline = targets.MaxPipeline // the log does not show whether a client waited for its replies
	}
	load.Nanos = int64(r.shape.duration)
	tally, err := r.sendPart(ctx, m, load, 0, sink)
	if err != nil {
		return tally, err
	}
	t.Stop()
	if counts, _ := t.Counts(); !counts.Ended && r.shape.duration > 0 && tally.Aborted == "" && !t.Closed() {
		tally.End = max(tally.End, int64(r.shape.duration)) // the duration ended the replay, and no requests were due shortly before its end
	}
	phase := m.recorder.EndPhase(tally, 0)
	phase.Name, phase.Kind = "trace", phaseTrace
	if seconds := float64(tally.End-tally.Origin) / 1e9; !t.Closed() && seconds > 0 {
		r.shape.rate = float64(phase.Offered) / seconds
		r.rec.Config.RatePerSec = r.shape.rate
		r.rec.Config.RateFrom = "the trace's times"
		if r.shape.duration == 0 {
			r.rec.Config.DurationSeconds = seconds
		}
	}
	phase.TargetPerSec = r.shape.rate
	phase.LowPerSec = r.shape.rate
	phase.HighPerSec = r.shape.rate
	nameOps(phase.Operations, r)
	phase.Operations = metrics.WithRequests(phase.Operations)
	r.rec.Phases = append(r.rec.Phases, phase)
	var warnings notice.List
	r.rec.Replay, warnings, m.cutShort = metrics.Replay(t, tally)
	r.note(warnings)
	return tally, nil
}

// readerLead is the time that the reader of a trace gets before a start that is fixed in advance.
const readerLead = 200 * time.Millisecond

// startTrace begins to read a trace, and returns its load, which must be sent at once. The caller
// must stop the trace in any case.
func (r *replayed) startTrace(ctx context.Context, o replay.Options) (*replay.Trace, request.Load, error) {
	streams := r.shape.streams()
	switch {
	case o.Clients > 0:
		streams = min(o.Clients, r.driver.Workers(), cmp.Or(r.shape.threads, o.Clients))
	case o.Speed == 0:
		streams = r.shape.connections
	}
	// The reader writes times into commands, so it must know the start. The IDs of stream entries
	// fit best if the replay lies whole milliseconds after the recording.
	start, reading := time.Now(), ctx
	fixed := o.Survey != nil && o.Survey.HasTimes && r.coordinator == nil
	if fixed {
		start = start.Add(readerLead + time.Duration(o.Survey.FirstNanos-start.UnixNano())%time.Millisecond)
		var cancel context.CancelFunc
		reading, cancel = context.WithDeadline(ctx, start)
		defer cancel()
	}
	o.StartNanos = start.UnixNano()
	t := replay.New(o)
	load, err := r.openTrace(reading, t, streams, false)
	if fixed && (err == nil || reading.Err() != nil) {
		<-reading.Done()
		load.Start = start
		err = context.Cause(ctx)
	}
	load.Connections = r.shape.connections
	load.Pipeline = r.Pipeline
	if load.Recorded = o.Clients > 0; load.Recorded {
		load.Connections = streams
	}
	if r.statement.Memory.HasBudget() {
		for i, stream := range t.Streams() {
			load.Streams[i].Source = budgeted{stream, r.engine}
		}
	}
	return t, load, err
}

// budgeted is a stream of a trace that ends the run before a node is full.
type budgeted struct {
	*replay.Stream
	e *engine
}

// Next implements request.Source.
func (s budgeted) Next(r *request.Request) bool {
	if !s.Stream.Next(r) {
		return false
	}
	if !r.Write || len(r.Frame) == 0 {
		return true
	}
	err := s.e.statement.Memory.Spend(r)
	if err != nil {
		s.e.memoryLow(err)
	}
	return err == nil
}

// removeTraceKeys reads a cache trace again and deletes the keys that it wrote.
func (r *replayed) removeTraceKeys(ctx context.Context) error {
	t := r.trace.Removal()
	defer t.Stop()
	load, err := r.openTrace(ctx, t, preloadConnections, true)
	if err != nil {
		return err
	}
	load.Connections = preloadConnections
	load.Pipeline = max(preloadPipeline, r.inFlight/max(1, load.Connections))
	if perSec := r.statement.PerSec; perSec > 0 && r.coordinator == nil {
		for i := range load.Streams {
			load.Streams[i].Schedule = r.workload.Schedule(workloads.Constant, i, len(load.Streams), perSec)
		}
	}
	phase, err := r.unmeasured(ctx, progress.Restoring, 0, load)
	_, readErr := t.Counts()
	if err := cmp.Or(err, readErr, context.Cause(ctx)); err != nil {
		return err
	}
	if phase.Errors > 0 {
		return fmt.Errorf("%d of %d deletions failed", phase.Errors, phase.Requests)
	}
	return nil
}

// openTrace returns a load that replays a trace in the given number of streams.
// If there are agents, they read the trace themselves. The caller must stop the
// trace.
func (r *replayed) openTrace(ctx context.Context, t *replay.Trace, streams int, removes bool) (request.Load, error) {
	cluster := r.target.IsCluster()
	if r.coordinator == nil {
		err := t.Start(ctx, streams, cluster)
		return request.Load{Streams: streamspec.TraceStreams(t)}, err
	}
	order := streamspec.TraceOrder{Options: t.Options(), Removal: removes, Cluster: cluster}
	files, err := order.Options.Locate()
	if err != nil {
		return request.Load{}, err
	}
	order.Options.Files, order.Options.Stdin = lists.Map(files, func(f replay.File) string { return f.Path }), nil
	return request.Load{StreamSpec: &streamspec.Spec{Streams: streams, Trace: &order, Reader: t}}, nil
}
