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
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/targets"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// sendTrace replays the trace as one phase.
func (e *engine) sendTrace(ctx context.Context, m *measurement, sink request.Sink) (request.Tally, error) {
	t, load, err := e.startTrace(ctx, e.Trace.Options())
	e.Trace = t
	defer t.Stop()
	if err != nil {
		return request.Tally{}, app.Usagef("replay: %w", err)
	}
	if load.Recorded && !t.Closed() {
		load.Pipeline = targets.MaxPipeline // the log does not show whether a client waited for its replies
	}
	load.Nanos = int64(e.Duration)
	load.Began = m.startNoiseClock(0)
	tally, err := e.sendPart(ctx, m, load, sink)
	if err != nil {
		return tally, err
	}
	t.Stop()
	if counts, _ := t.Counts(); !counts.Ended && e.Duration > 0 && tally.Aborted == "" && !t.Closed() {
		tally.End = max(tally.End, int64(e.Duration)) // the duration ended the replay, and no requests were due shortly before its end
	}
	phase := m.recorder.EndPhase(tally, 0)
	phase.Name, phase.Kind = "trace", phaseTrace
	if seconds := float64(tally.End-tally.Origin) / 1e9; !t.Closed() && seconds > 0 {
		e.rate = float64(phase.Offered) / seconds
		e.rec.Config.RatePerSec = e.rate
		e.rec.Config.RateFrom = "the trace's times"
		if e.Duration == 0 {
			e.rec.Config.DurationSeconds = seconds
		}
	}
	phase.TargetPerSec = e.rate
	phase.LowPerSec = e.rate
	phase.HighPerSec = e.rate
	e.nameOps(phase.Operations)
	phase.Operations = metrics.WithRequests(phase.Operations)
	e.rec.Phases = append(e.rec.Phases, phase)
	var warnings notice.List
	e.rec.Replay, warnings, m.traceErr = metrics.Replay(t, tally)
	e.note(warnings)
	return tally, nil
}

// readerLead is the time that the reader of a trace gets before a start that is fixed in advance.
const readerLead = 200 * time.Millisecond

// startTrace begins to read a trace, and returns its load, which must be sent at once. The caller
// must stop the trace in any case.
func (e *engine) startTrace(ctx context.Context, o replay.Options) (*replay.Trace, request.Load, error) {
	streams := e.Streams()
	switch {
	case o.Clients > 0:
		streams = min(o.Clients, e.driver.Workers(), cmp.Or(e.loadThreads, o.Clients))
	case o.Speed == 0:
		streams = e.Connections
	}
	// The reader writes times into commands, so it must know the start. The IDs of stream entries
	// fit best if the replay lies whole milliseconds after the recording.
	start, reading := time.Now(), ctx
	fixed := o.Survey != nil && o.Survey.HasTimes && e.coordinator == nil
	if fixed {
		start = start.Add(readerLead + time.Duration(o.Survey.FirstNanos-start.UnixNano())%time.Millisecond)
		var cancel context.CancelFunc
		reading, cancel = context.WithDeadline(ctx, start)
		defer cancel()
	}
	o.StartNanos = start.UnixNano()
	t := replay.New(o)
	load, err := e.openTrace(reading, t, streams, false)
	if fixed && (err == nil || reading.Err() != nil) {
		<-reading.Done()
		load.Start = start
		err = context.Cause(ctx)
	}
	load.Connections = e.Connections
	load.Pipeline = e.Pipeline
	if load.Recorded = o.Clients > 0; load.Recorded {
		load.Connections = streams
	}
	if e.statement.Memory.HasBudget() {
		for i, stream := range t.Streams() {
			load.Streams[i].Source = budgeted{stream, e}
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
func (e *engine) removeTraceKeys(ctx context.Context) error {
	t := e.Trace.Removal()
	defer t.Stop()
	load, err := e.openTrace(ctx, t, preloadConnections, true)
	if err != nil {
		return err
	}
	load.Connections = preloadConnections
	load.Pipeline = max(preloadPipeline, e.inFlight/max(1, load.Connections))
	if perSec := e.statement.PerSec; perSec > 0 && e.coordinator == nil {
		for i := range load.Streams {
			load.Streams[i].Schedule = e.Workload.Schedule(workloads.Constant, i, len(load.Streams), perSec)
		}
	}
	phase, err := e.unmeasured(ctx, progress.Restoring, 0, load)
	_, readErr := t.Counts()
	if err := cmp.Or(err, readErr, context.Cause(ctx)); err != nil {
		return err
	}
	if phase.Errors > 0 {
		return fmt.Errorf("%d of %d deletions failed", phase.Errors, phase.Requests)
	}
	return nil
}

// keyspace returns how many keys the requests use. After a replay or commands, it is
// the number of keys on the target, unless the commands can name only a fixed number.
func (e *engine) keyspace(m *measurement) int64 {
	if e.Trace == nil && !e.Workload.HasCommands() {
		return e.Workload.Keys()
	}
	if reached := e.reachableKeys(); reached != nil && *reached > 0 {
		return *reached
	}
	return max(targetstate.TotalKeys(m.After.Nodes), 1)
}

// openTrace returns a load that replays a trace in the given number of streams.
// If there are agents, they read the trace themselves. The caller must stop the
// trace.
func (e *engine) openTrace(ctx context.Context, t *replay.Trace, streams int, removes bool) (request.Load, error) {
	cluster := e.target.IsCluster()
	if e.coordinator == nil {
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
