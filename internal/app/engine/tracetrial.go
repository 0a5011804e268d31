package engine

import (
	"context"
	"time"

	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/results"
	"slotbench/workloads/replay"
)

// A trial of a session replays MONITOR logs at the speed that gives its rate, from their
// starting state. Each client waits for its replies: a few clients that send a hundred times as fast
// would otherwise form deep pipelines, which cost a server far less than the recorded traffic.

var logRepeated = notice.Define("replay_repeated", notice.Note, "capacity")

func (r *replayed) peak(ctx context.Context, length time.Duration) (peak *results.Phase, err error) {
	if r.pace, err = r.trace.Pace(ctx, r.target.IsCluster()); err != nil {
		return nil, err
	}
	load, end, err := r.traceLoad(ctx, ClosedLoop)
	if err != nil {
		return nil, err
	}
	defer end()
	load.Nanos = int64(length)
	return r.unmeasured(ctx, progress.Probing, 0, load)
}

func (r *replayed) trial(ctx context.Context, _, length time.Duration) (load request.Load, end func(), err error) {
	return r.traceLoad(ctx, r.pace.Speed(r.shape.rate, length))
}

// traceLoad restores the starting state, and returns an endless load at a speed. The
// caller must call end after it.
func (r *replayed) traceLoad(ctx context.Context, speed float64) (load request.Load, end func(), err error) {
	o := r.trace.Options()
	if r.used && !o.ReadOnly {
		if err := r.removeLogKeys(ctx); err != nil {
			return load, nil, err
		}
		if err := r.preload(ctx); err != nil {
			return load, nil, err
		}
	}
	r.used = true
	o.Speed = speed
	o.Endless = true
	o.MaxBad = -1 // Pace has checked one pass
	t, load, err := r.startTrace(ctx, o)
	if err != nil {
		t.Stop()
		return load, nil, err
	}
	return load, func() { r.endTrace(t) }, nil
}

// endTrace stops the trace of a trial, and keeps its notices.
func (r *replayed) endTrace(t *replay.Trace) {
	t.Stop()
	counts, _ := t.Counts()
	notices := metrics.Departures(&counts)
	if survey := t.Options().Survey; survey.Changes && counts.Read > survey.Lines {
		notices.Addf(logRepeated, "a trial that outlasts the log repeats it on the keys that it has left, "+
			"where a miss may have become a hit: a longer recording avoids that")
	}
	r.rec.Notices = notice.Merge(r.rec.Notices, notices)
}
