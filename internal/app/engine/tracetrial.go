package engine

import (
	"context"
	"time"

	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/replayprep"
	"slotbench/internal/app/engine/runconfig"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/targets"
	"slotbench/workloads/replay"
)

// A trial of a session sends as many copies of MONITOR logs as its rate needs, on their
// starting state. workloads/replay/copies.go describes them.

var (
	logRepeated = notice.DefineProminent("replay_repeated")
	logTooLong  = notice.DefineProminent("replay_beginning_only")
)

func (r *replayed) peak(ctx context.Context, length time.Duration) (*results.Phase, error) {
	if err := r.readLoop(ctx); err != nil {
		return nil, err
	}
	load, end, err := r.startCopies(ctx, r.loop.ClosedLoop(runconfig.DefaultConnections, r.room))
	if err != nil {
		return nil, err
	}
	defer end()
	load.Nanos = int64(length)
	count := sinks.NewCounter(r.driver.Workers())
	phase, err := r.counted(ctx, progress.Probing, 0, load, count)
	r.roundTrip = time.Duration(count.Flow().State().FastestNanos)
	return phase, err
}

// readLoop prepares the copies of all trials. The target must be in the starting state.
func (r *replayed) readLoop(ctx context.Context) (err error) {
	o := r.trace.Options()
	if r.loop, err = replay.NewLoop(ctx, o, r.target.NeedsOneSlot()); err != nil {
		return err
	}
	r.note(metrics.Departures(&r.loop.Counts))
	if !r.loop.Whole {
		r.rec.Notify(logTooLong.Newf("the trials use only the first %s of the recording, because they keep it in memory",
			human.Seconds(float64(r.loop.Counts.SpanNanos)/1e9)))
	}
	r.room, err = replayprep.RoomForCopies(ctx, r.target, r.chosen)
	return err
}

func (r *replayed) trial(ctx context.Context, warmup, length time.Duration) (t trialLoad, err error) {
	copies := r.loop.AtRate(r.shape.rate, warmup, length, r.room)
	if copies.Repeats() && !r.rec.Notices.Has(logRepeated) {
		r.rec.Notify(logRepeated.New("trials repeated the log on the keys that it had left, " +
			"where a miss may become a hit, or a command fail: a longer recording avoids that"))
	}
	t = trialLoad{warmup: warmup, copies: copies.Count, spedUp: copies.SpedUp}
	t.Load, t.end, err = r.startCopies(ctx, copies)
	// At the recorded speed, requests are sent at their times, as in a replay. Faster clients wait for
	// their replies. They would otherwise form deep pipelines, which cost a server far less.
	if t.Recorded && copies.SpedUp == "" {
		t.Pipeline = targets.MaxPipeline
	}
	return t, err
}

// startCopies restores the starting state of copies, and returns their load. The caller must
// call end after it.
func (r *replayed) startCopies(ctx context.Context, copies *replay.Copies) (load request.Load, end func(), err error) {
	o := copies.Options()
	if !o.ReadOnly {
		if err := r.preloadFor(ctx, o); err != nil {
			return load, nil, err
		}
	}
	r.beforeTrial = r.countForTrial(ctx)
	if o.Clients > 0 {
		r.shape.connections = o.Clients
		r.chooseThreads()
	}
	t, load, err := r.startTrace(ctx, o)
	if err != nil {
		t.Stop()
	}
	return load, t.Stop, err
}
