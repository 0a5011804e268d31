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
	"slotbench/internal/base/await"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/internal/text/human"
	"slotbench/targets"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// phaseTrace is the phase kind used for a replay, which has a single phase. The
// run does not judge whether this phase is steady, since the trace determines
// its load.
const phaseTrace = "trace"

var traceShort = notice.DefineProminent("trace_shorter_than_duration")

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
	counts, unread := t.Counts()
	if !counts.Ended && r.shape.duration > 0 && tally.Aborted == "" && !t.Closed() {
		tally.End = max(tally.End, int64(r.shape.duration)) // the duration ended the replay, and no requests were due shortly before its end
	}
	took := time.Duration(tally.End - tally.Origin)
	if !r.UntilEvents && counts.Ended && unread == nil && tally.Aborted == "" && took < r.shape.duration*9/10 {
		r.rec.Notify(traceShort.Newf("the measurement took %s, not the %s of --duration, because recorded traffic is sent only once: "+
			"record for longer, or run a workload from analyze fit", human.Seconds(took.Seconds()), human.Seconds(r.shape.duration.Seconds())))
	}
	phase := m.recorder.EndPhase(tally, 0)
	phase.Name, phase.Kind = "trace", phaseTrace
	if seconds := float64(tally.End-tally.Origin) / 1e9; !t.Closed() && seconds > 0 {
		r.shape.rate = float64(phase.Offered) / seconds
		if counted := phase.Totals.RateSeconds(); counted > 0 && r.lostAgents() != nil { // its later requests are unknown
			r.shape.rate = float64(phase.Offered) / counted
		}
		r.rec.Config.RatePerSec = r.shape.rate
		r.rec.Config.RateFrom = "the trace's times"
		if r.shape.duration == 0 || (counts.Ended && tally.Aborted == "") {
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

// Before a start that is fixed in advance, the reader of a trace gets readerLead, and the messages
// to agents get agentsLead.
const (
	readerLead = 200 * time.Millisecond
	agentsLead = time.Second
)

// lead returns the time from startTrace to such a start.
func (r *replayed) lead() time.Duration {
	if r.coordinator != nil {
		return readerLead + agentsLead
	}
	return readerLead
}

// startTrace begins to read a trace, and returns its load, which must be sent at once. The caller
// must stop the trace in any case.
func (r *replayed) startTrace(ctx context.Context, o replay.Options) (*replay.Trace, request.Load, error) {
	streams := r.shape.streams()
	switch {
	case o.Clients > 0:
		streams = streamspec.RecordedStreams(o.Clients, 1, r.driver.Workers(), r.shape.threads) // agents have their own numbers
	case o.Speed == 0:
		streams = r.shape.connections
	}
	// The reader writes times into commands, so it must know the start. The IDs of stream entries
	// fit best if the replay lies whole milliseconds after the recording.
	start, readFor := time.Now(), time.Duration(0)
	if (o.Survey != nil && o.Survey.HasTimes) || r.trace.NeedsStart() {
		readFor = readerLead + time.Duration(o.Survey.FirstNanos-start.UnixNano())%time.Millisecond
		start = start.Add(readFor - readerLead + r.lead())
	}
	o.StartNanos = start.UnixNano()
	t := replay.New(o)
	load, err := r.openTrace(ctx, t, streams, readFor)
	if readFor > 0 && err == nil {
		load.Start = start
		if r.coordinator == nil {
			err = await.Pause(ctx, time.Until(start))
		}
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
	streams, err := streamspec.StartTrace(ctx, t, PreloadConnections, r.target.NeedsOneSlot(), 0)
	if err != nil {
		return err
	}
	load := request.Load{Streams: streams, Connections: PreloadConnections}
	load.Pipeline = max(preloadPipeline, r.inFlight/max(1, load.Connections))
	if perSec := r.statement.PerSec; perSec > 0 {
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
func (r *replayed) openTrace(ctx context.Context, t *replay.Trace, streams int, readFor time.Duration) (load request.Load, err error) {
	if r.coordinator == nil {
		load.Streams, err = streamspec.StartTrace(ctx, t, streams, r.target.NeedsOneSlot(), readFor)
		return load, err
	}
	if t.Closed() {
		load.Streams = make([]request.Stream, streams) // a closed loop is known by its streams
	}
	order, err := t.Order(ctx, r.target.NeedsOneSlot())
	load.StreamSpec = &streamspec.Spec{Streams: streams, Trace: &streamspec.TraceOrder{Order: order, ReadFor: readFor}, Reader: t}
	return load, err
}
