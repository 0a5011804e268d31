package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/app/engine/locks"
	"slotbench/internal/app/engine/machine"
	"slotbench/internal/app/engine/processwatch"
	"slotbench/internal/app/engine/progress"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/base/background"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/targets"
	"slotbench/targets/admin"
)

// Session is a target that is filled, and then receives several loads.
// Only one goroutine may call its methods.
type Session struct {
	trials int // number of trials that have begun
	e      *engine
	stop   func()     // stops reporting the run's state
	done   func()     // stops checking the nodes' processes
	gone   chan error // receives an error if a node's process has ended

	differences notice.List // see Accept
}

// trialDrain is how long a load waits for its last answers. If they take
// longer, the target is overloaded, and the trial has failed in any case.
const trialDrain = time.Second

// Open prepares the target of a plan as Run does. If fill is set, it also
// writes the workload's keys. Plan.Migrate and Plan.Events only tell Open
// whether slots may move later.
func Open(ctx context.Context, plan Plan, fill bool) (*Session, error) {
	reshaping := plan.reshapes()
	plan.trialSlots = plan.Migrate
	plan.Migrate, plan.Events = 0, nil
	e, err := newEngine(plan)
	if err != nil {
		return nil, err
	}
	e.isSession = true
	stopWatching, err := e.begin(ctx, reshaping)
	if err != nil {
		return nil, err
	}
	s := &Session{e: e, stop: stopWatching, gone: make(chan error, 1)}
	e.shape.drain = min(e.shape.drain, trialDrain)
	s.done = processwatch.New(e.target.Before, nil).Watch(func(err error) { s.gone <- err })
	if !fill {
		return s, nil
	}
	filling, end := e.untilMemoryLow(ctx)
	defer end()
	for _, phase := range []func(context.Context) error{e.logObjects, e.traffic.preload, e.slowStart, e.listen} {
		if err := phase(filling); err != nil || filling.Err() != nil {
			return nil, errors.Join(err, context.Cause(filling), s.Close(ctx))
		}
	}
	return s, nil
}

// Close undoes all changes and closes the driver. If changes remain, the error
// lists them. It also has the warnings, except those of lost data, which the caller
// must take from the Record.
func (s *Session) Close(ctx context.Context) error {
	s.done()
	s.e.leaveTarget(ctx)
	s.stop()
	var left error
	for _, harm := range s.e.rec.Harm {
		left = errors.Join(left, errors.New(harm))
	}
	for _, n := range s.e.rec.Notices.Prominent() {
		if !notice.WarnsOfLoss(n) {
			left = errors.Join(left, errors.New(n.Text))
		}
	}
	s.e.note(s.differences)
	return errors.Join(left, s.e.driver.Close())
}

// Trial is the result of one load.
type Trial struct {
	results.Result
	BusyShare    []float64
	CPUSeconds   float64 // CPU time of the threads that sent the load
	MovedSlots   int     // number of moves during the load
	MovedKeys    int64
	ErrorTexts   string // an error reply of each kind, in quotes
	ClientBehind bool   // the load generator itself was late, so the latencies are not the target's alone
	Copies       int    // of recorded traffic; 0 for a workload
	SpedUp       string // why they were too few for the recorded speed, or ""

	tally request.Tally
	share float64 // of its load, after the warm-up
}

// AwaitReplies makes later trials wait at least so long for their last replies.
func (s *Session) AwaitReplies(wait time.Duration) { s.e.shape.drain = max(s.e.shape.drain, wait) }

// ClosedLoop is the rate of a trial in which each connection sends as fast as it
// can.
const ClosedLoop = 0

// Peak measures the peak throughput as the probe of a run does. It chooses the connections
// of all trials, so it must come before them.
func (s *Session) Peak(ctx context.Context, length time.Duration) (*results.Phase, error) {
	ctx, end := s.e.untilMemoryLow(ctx)
	defer end()
	defer func(drain time.Duration) { s.e.shape.drain = drain }(s.e.shape.drain)
	s.AwaitReplies(DefaultDrain) // new connections may take longer than a trial waits
	peak, err := s.e.traffic.peak(ctx, length)
	return peak, cmp.Or(s.ended(ctx, false, ""), err)
}

// FastestReply returns the shortest time from a request to its reply during Peak, or 0 if none came.
func (s *Session) FastestReply() time.Duration { return s.e.roundTrip }

// Reset prepares the keys for a trial at a rate. It writes them again only if they have changed.
func (s *Session) Reset(ctx context.Context, rate float64) error {
	e := s.e
	e.shape.rate = rate
	if !e.trialNeedsReset() {
		return nil
	}
	ctx, end := e.untilMemoryLow(ctx)
	defer end()
	defer func(drain time.Duration) { e.shape.drain = drain }(e.shape.drain)
	s.AwaitReplies(DefaultDrain) // the last trial may have overloaded the target
	err := e.traffic.reset(ctx)
	return cmp.Or(s.ended(ctx, false, ""), err)
}

// Trial sends a load at the given rate and for the given duration, after a
// warm-up.
func (s *Session) Trial(ctx context.Context, rate float64, warmup, length time.Duration) (t Trial, err error) {
	e := s.e
	ctx, end := e.untilMemoryLow(ctx)
	defer end()
	e.shape.rate = rate
	e.shape.closed = rate == ClosedLoop
	e.chooseThreads()
	e.connect(ctx, e.shape.connections)
	options := e.recorderOptions(nil, nil)
	options.PlainSeries = true
	recorder := results.NewRecorder(options)
	load, err := e.traffic.trial(ctx, warmup, length)
	if err != nil {
		return t, err
	}
	defer load.end()
	e.note(e.receivers.Reset(ctx))
	defer e.watchQuotas("a trial", "capacity")()
	load.Nanos = int64(load.warmup + length)
	s.trials++
	number := s.trials
	e.watch.Enter(progress.Trying, load.warmup+length, 0, func() progress.State {
		l := recorder.Live()
		return progress.State{Trial: number, Requests: l.Requests, Errors: l.Errors, OpsPerSec: l.OpsPerSec, P50US: l.P50US, P99US: l.P99US}
	})
	tally, err := e.send(ctx, load.Load, sinks.After(int64(load.warmup), recorder))
	if err != nil {
		return t, err
	}
	tally.End = max(0, tally.End-int64(load.warmup))
	tally.DrainEnd = max(0, tally.DrainEnd-int64(load.warmup))
	t.share = float64(length) / float64(load.Nanos)
	tally.Waits = int64(t.share * float64(tally.Waits))
	tally.WaitBytesIn = int64(t.share * float64(tally.WaitBytesIn))
	t.Copies = load.copies
	t.SpedUp = load.spedUp
	t.Result = recorder.Result(tally, rate)
	t.tally = tally
	t.BusyShare = tally.BusyShare
	e.noteEmptyReads(&t.Totals)
	t.ErrorTexts = e.errorExamples(t.Totals.ErrorKinds)
	t.CPUSeconds = float64(lists.Sum(tally.CPUNanos)) / 1e9
	judged := results.Record{Config: e.rec.Config, Totals: t.Totals, Pacing: t.Pacing, Client: results.Client{BusyShare: t.BusyShare}}
	judged.Nodes = lists.Map(t.Nodes, func(n results.NodeResult) results.Node { return results.Node{Ops: n.Ops} })
	t.ClientBehind = assess.Run(&judged).ClientBehind()
	return t, s.ended(ctx, tally.TargetGone, tally.Aborted)
}

// ended returns the reason why a session can't continue, or nil if it can.
func (s *Session) ended(ctx context.Context, gone bool, why string) error {
	select {
	case err := <-s.gone:
		return err
	default:
	}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case gone:
		return fmt.Errorf("the system is gone: %s", why)
	}
	return s.e.lostAgents()
}

// TrialWithMigration sends a load as Trial does. Meanwhile, slots migrate back and
// forth without a pause.
func (s *Session) TrialWithMigration(ctx context.Context, rate float64, warmup, length time.Duration,
	slots int, strategy targets.Strategy,
) (Trial, error) {
	e := s.e
	moves, err := s.PlanTrialMoves(ctx, slots, strategy)
	if err != nil {
		return Trial{}, err
	}
	moving, end := e.locks.Under(ctx)
	defer end()
	var moved []targets.Moved
	var failed error
	options := targets.Migration{Strategy: strategy, KeepPrimary: e.target.Attached(), MayEvict: !e.target.Protected()}
	if measurer, can := e.Cluster.(targets.SlotMeasurer); can { // or else each pass would, under load
		options.Measured, _ = measurer.MeasureSlots(ctx, lists.Map(moves, func(m targets.Move) slot.Slot { return m.Slot }))
	}
	stop := background.Go(moving, func(moving context.Context) {
		next := moves
		for moving.Err() == nil {
			done, err := e.Cluster.Migrate(moving, next, options)
			moved = append(moved, done...)
			if err != nil {
				err = locks.Explain(moving, err)
				if moving.Err() == nil || errors.Is(err, admin.ErrLockLost) || admin.HasLostKeys(err) {
					failed = err
				}
				return
			}
			next = plan.Reversed(next)
		}
	})
	t, err := s.Trial(ctx, rate, warmup, length)
	stop()
	if failed == nil {
		failed = e.locks.Lost()
	}
	t.MovedSlots, t.MovedKeys = len(moved), lists.SumOf(moved, func(m targets.Moved) int64 { return m.Keys })
	failed = errors.Join(failed, admin.CheckArrivals(context.WithoutCancel(ctx), e.Cluster))
	o := e.changes.ReturnSlots(ctx)
	e.Pending.Undo.Left(o.Left)
	e.warn(o.Notices)
	if len(o.Stuck) > 0 && err == nil {
		err = fmt.Errorf("move the slots back: %s", strings.Join(o.Stuck, "; "))
	}
	if failed != nil && err == nil {
		err = fmt.Errorf("migration: %w", failed)
	}
	return t, err
}

// PlanTrialMoves plans the migration of a trial, and logs it so that it can be
// undone. It returns the moves in the first direction.
func (s *Session) PlanTrialMoves(ctx context.Context, slots int, strategy targets.Strategy) ([]targets.Move, error) {
	e := s.e
	settings := e.eventSettings()
	settings.Strategy = cmp.Or(strategy, settings.Strategy)
	moves, err := plan.Migration(e.target, settings, slots)
	if err != nil {
		return nil, err
	}
	return moves, e.changes.LogMoves(ctx, e.target.Topology, moves, settings.Strategy, false)
}

// WatchTrial begins to watch this machine for a trial, in steps of interval. The
// function that it returns says what disturbed the trial, or "".
// It starts no jitter probes, since they would lower the capacity.
func (s *Session) WatchTrial(ctx context.Context, interval time.Duration) (end func(Trial) string) {
	e := s.e
	var watch *machine.Watch
	if e.Hooks.WatchNoise != nil {
		watch = e.Hooks.WatchNoise(machine.WatchOptions{Servers: e.serverProcesses(e.target.Before, e.target.Standby(ctx)), Interval: interval})
	}
	if watch == nil {
		return func(Trial) string { return "" }
	}
	before := machine.ReadUsage()
	return func(t Trial) string {
		watch.End()
		rec := results.Record{Totals: t.Totals, Pacing: t.Pacing, Environment: e.rec.Environment}
		e.fillUsage(&rec, before, machine.ReadUsage())
		noteNoise(&rec.Environment, watch, "")
		e.noteWaits(&rec.Environment, watch, t.tally)
		return assess.Disturbed(&rec)
	}
}

// RecordedPerSec returns the rate at which the session's traffic was recorded, or 0 for a workload.
// It is known after Peak.
func (s *Session) RecordedPerSec() float64 { return s.e.traffic.traits().recordedPerSec }

// Departures names the recorded commands that are split or not sent. They are known after Peak.
func (s *Session) Departures() []results.Departure { return s.e.traffic.traits().departures }

// Primaries returns the number of nodes that served slots when the session began.
func (s *Session) Primaries() (n int) {
	for range s.e.target.Topology.Serving() {
		n++
	}
	return n
}

// Record returns what is known of the session's configuration, machine and
// target. The caller must not change it.
func (s *Session) Record() *results.Record { return s.e.rec }
