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

// RecordedPerSec returns the rate at which the session's traffic was recorded, or 0 for a workload.
// It is known after Peak.
func (s *Session) RecordedPerSec() float64 {
	if s.pace == nil {
		return 0
	}
	return s.pace.PerSec() / float64(s.e.Trace.Options().Amplify)
}

// tracePeak is Peak for a trace.
func (s *Session) tracePeak(ctx context.Context, length time.Duration) (peak *results.Phase, err error) {
	e := s.e
	if s.pace, err = e.Trace.Pace(ctx, e.target.IsCluster()); err != nil {
		return nil, err
	}
	load, end, err := s.traceLoad(ctx, ClosedLoop)
	if err != nil {
		return nil, err
	}
	defer end()
	load.Nanos = int64(length)
	return e.unmeasured(ctx, progress.Probing, 0, load)
}

// traceLoad restores the starting state, and returns an endless load at a speed. The
// caller must call end after it.
func (s *Session) traceLoad(ctx context.Context, speed float64) (load request.Load, end func(), err error) {
	e := s.e
	o := e.Trace.Options()
	if s.replayed && !o.ReadOnly {
		if err := e.removeLogKeys(ctx); err != nil {
			return load, nil, err
		}
		if err := e.stageTrace(ctx); err != nil {
			return load, nil, err
		}
	}
	s.replayed = true
	o.Speed = speed
	o.Endless = true
	o.MaxBad = -1 // Pace has checked one pass
	t, load, err := e.startTrace(ctx, o)
	if err != nil {
		t.Stop()
		return load, nil, err
	}
	return load, func() { s.endTrace(t) }, nil
}

// endTrace stops the trace of a trial, and keeps its notices.
func (s *Session) endTrace(t *replay.Trace) {
	t.Stop()
	counts, _ := t.Counts()
	notices := metrics.Departures(&counts)
	if survey := t.Options().Survey; survey.Changes && counts.Read > survey.Lines {
		notices.Addf(logRepeated, "a trial that outlasts the log repeats it on the keys that it has left, "+
			"where a miss may have become a hit: a longer recording avoids that")
	}
	s.e.rec.Notices = notice.Merge(s.e.rec.Notices, notices)
}
