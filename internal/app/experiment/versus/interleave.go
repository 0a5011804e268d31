package versus

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/interleave"
	"slotbench/internal/app/engine/machine"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/live"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// StartLength is how long each system is measured per launch, unless the user
// chooses the time.
const StartLength = 2 * time.Second

// whyNoTurns returns why a run cannot be split into turns, or "".
func whyNoTurns(s *run.Setup) string {
	switch c := &s.Plan.Config; {
	case c.Migrate > 0 || len(c.Events) > 0:
		return "events and migrations last longer than a time slice"
	case c.SelfTimed || len(c.Phases) > 0 || c.Requests > 0:
		return "a trace, --phase and --requests cannot be split into time slices"
	case c.ConnectRamp > 0:
		return "--connect-ramp does not fit into time slices"
	case s.Agents.Shared():
		return "agents cannot interleave systems"
	}
	return s.WhyNoTurns()
}

// AdaptsToLoad says why a system that needs time to start its threads gets whole runs.
func AdaptsToLoad(name string) string {
	return name + " starts its I/O threads only under a lasting load"
}

// spareAdaptingSides replaces turns with whole runs if an existing server adapts to its load.
// checkTurns has done that for local ones.
func (s *series) spareAdaptingSides(ctx context.Context) {
	for i, setup := range s.setups {
		if s.Turns == 0 || !s.Adapts {
			return
		}
		if ramp, _ := setup.System.AskThreadRamp(ctx); ramp > 0 { // the run reports a server that does not answer
			s.useWholeRuns()
			s.progress.Say("%s: alternating %d whole runs of each system", AdaptsToLoad(s.Sides[i].Name), s.Runs)
		}
	}
}

// checkTurns replaces turns with whole runs where the load needs that. It returns an error
// if the user has asked for such turns.
func (e *Experiment) checkTurns(progress run.Progress) error {
	if e.Turns == 0 {
		return nil
	}
	if e.Turns < interleave.MinLength || e.Turns > interleave.MaxLength {
		return app.Usagef("--turns %s: want %s to %s", e.Turns, interleave.MinLength, interleave.MaxLength)
	}
	if len(e.setups) < 2 {
		return app.Usagef("--turns: only with --vs or --vs-flag")
	}
	for i, s := range e.setups {
		why := whyNoTurns(s)
		if why == "" && e.Adapts && s.System.ThreadRamp() > 0 {
			why = AdaptsToLoad(e.Sides[i].Name)
		}
		switch {
		case why == "":
		case !e.Adapts:
			return app.Usagef("--turns %s: %s; leave it out to alternate whole runs", e.Turns, why)
		default:
			e.useWholeRuns()
			progress.Say("%s: alternating %d whole runs of each system", why, e.Runs)
			return nil
		}
	}
	var plans []*engine.Plan
	for _, s := range e.setups {
		if !s.System.Attached() {
			plans = append(plans, &s.Plan)
		}
	}
	return engine.CheckTogether(plans)
}

// takeTurns launches the servers of all sides and loads them in turns. It
// repeats this with newly launched servers, until time runs out or more
// repetitions would hardly change the result or decide a gate. If the turns
// prove too short, it begins again with longer ones.
func (s *series) takeTurns(ctx context.Context) error {
	parts := lists.Map(s.Sides, func(*Side) *experiment.Runner { return s.runner.Part() })
	plan := interleave.Plan{
		Length: s.Turns, Measured: s.setups[0].Plan.Duration,
		Fixed: !s.Adapts, WatchHoldup: machine.WatchHoldup,
	}
	var schedule *interleave.Scheduler
	began := s.began
	budget := s.Most - s.cleanUp
	kept := time.Now() // when the first start began that has not been dropped
	interim := ""
	for n, made := 0, 0; made < s.Runs; n++ {
		active := s.active()
		if len(active) < 2 {
			return s.measureLast(ctx, made)
		}
		plan.Sides = lists.Map(active, func(i int) string { return s.Sides[i].Name })
		s.progress.BeginRun(s.heading(kept, made, interim))
		schedule = schedule.Next(plan, s.order.Seed+uint64(n)) // a new order of turns, even with the same keys
		if err := s.startAll(ctx, parts, schedule, n, s.seedOf(n)); err != nil {
			return err
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%w after %d complete repetitions", context.Cause(ctx), made)
		}
		if len(s.active()) < len(active) { // the others repeat this start
			schedule = nil
			continue
		}
		if tooShort := schedule.TooShort(); tooShort != nil && s.Adapts {
			side := active[tooShort.Side]
			s.stalls[side] = max(s.stalls[side], tooShort.Stall)
			plan = lengthened(plan, tooShort, budget-time.Since(began))
			s.progress.Say("%s", plan.Why)
			if err := s.dropRuns(); err != nil {
				return err
			}
			made = 0
			kept = time.Now()
			interim = ""
			continue
		}
		made++
		if s.hopeless {
			return nil // the next repetition would fail too
		}
		if s.Most == 0 {
			continue
		}
		each := time.Since(kept) / time.Duration(made)
		most := min(s.Runs, max(compare.MinRuns, int((budget-kept.Sub(began))/each)))
		c, err := compare.Compare(s.sides, compare.Options{Primary: s.Primary, OnlyPrimary: true, Gates: s.Gates})
		if err == nil && made >= compare.MinRuns {
			interim = interimChanges(c)
			if made >= most || c.Decided(most) && c.GatesDecided(s.Gates) {
				return nil
			}
		}
	}
	return nil
}

// measureLast gives one run to the only side that is left, unless it has some.
func (s *series) measureLast(ctx context.Context, made int) error {
	if made > 0 {
		return nil
	}
	s.Runs = 1
	return s.blocks(ctx)
}

// The limits of lengthened turns, and of the whole runs that replace them.
const (
	turnUnit       = 10 * time.Millisecond
	longestTurn    = 500 * time.Millisecond // longer turns share too little of the machine's noise to be worth their edges
	wholeUnit      = time.Second
	stallsInWhole  = 8               // a whole run is this many times as long as the longest stall,
	wholeForStalls = 5 * time.Second // but stalls alone make it no longer than this
)

// lengthened returns the plan that replaces one whose turns were too short. It
// has longer turns or whole runs. left is the time that the comparison still
// has.
func lengthened(plan interleave.Plan, tooShort *interleave.TooShort, left time.Duration) interleave.Plan {
	why := tooShort.Sentence(&plan)
	if needs := max(tooShort.Needs, 2*plan.Length); needs <= longestTurn {
		plan.Length = needs.Round(turnUnit)
		plan.Why = fmt.Sprintf("%s: using longer turns (time slices of %s) instead", why, plan.Length)
		return plan
	}
	share := left / time.Duration((compare.MinRuns+1)*len(plan.Sides)) // one more, for the time between the runs
	length := max(StartLength, share, min(stallsInWhole*tooShort.Stall, wholeForStalls))
	plan.Length = min(length, interleave.MaxLength).Round(wholeUnit)
	plan.Measured = plan.Length
	plan.Why = fmt.Sprintf("%s: using whole runs of %s instead", why, plan.Length)
	return plan
}

// dropRuns forgets all runs so far, because their turns were too short. Earlier
// starts go too: keeping those that happened to meet no stall would flatter the
// system.
func (s *series) dropRuns() error {
	for i := range s.sides {
		for _, run := range s.sides[i].Runs {
			if err := os.Remove(filepath.Join(run.Path, results.RunFile)); err != nil {
				return fmt.Errorf("drop a run whose time slices were too short: %w", err)
			}
			_ = os.Remove(run.Path) // the folder stays if it says what is left to undo on a target
		}
		s.sides[i].Runs = nil
		s.order.Sides[i].Runs = []string{}
	}
	s.partial = 0
	s.hopeless = false
	return s.order.write(s.runner.Folder)
}

// heading names the next repetition. made is the number of those that have ended since the time kept.
func (s *series) heading(kept time.Time, made int, interim string) live.Series {
	if s.Most == 0 {
		return live.Counted("start", made, s.Runs, kept, interim)
	}
	next := live.Series{Count: fmt.Sprint("repetition ", made+1), Name: interim}
	if made > 0 { // only a start shows whether the necessary ones fit into the time
		next.Left = max(live.Counted("start", made, compare.MinRuns, kept, interim).Left+s.cleanUp, s.Most-time.Since(s.began))
	}
	return next
}

// interimChanges describes briefly how the sides differ so far in the primary
// metric.
func interimChanges(c *compare.Comparison) string {
	text := c.Primary
	for _, pair := range c.Against {
		if change := pair.Primary(); change.Interval != nil {
			text += fmt.Sprintf(" %s %+.1f %% (%+.1f to %+.1f)",
				pair.Other, 100*(change.Ratio-1), 100*(change.Interval.Low-1), 100*(change.Interval.High-1))
		}
	}
	return text + " so far"
}

// startAll launches every active side once, and loads them all in turns. parts holds a
// runner for each side. The first side to fail ends the runs of all, which then do not count.
func (s *series) startAll(ctx context.Context, parts []*experiment.Runner, schedule *interleave.Scheduler, n int, seed uint64) error {
	records := make([]*results.Record, len(s.Sides))
	name := func(i int) string { return runFolder(n*len(s.Sides)+i, i) }
	var failed struct {
		once sync.Once
		side int
		err  error
	}
	var sides sync.WaitGroup
	for place, i := range s.active() {
		sides.Go(func() {
			seat := schedule.Participant(place)
			defer seat.Leave()
			r := s.run(i, seed, name(i))
			r.Participant = seat
			r.DroppedStall = s.stalls[i]
			if place > 0 {
				r.Options.Metrics = "" // only the first side can use the address of --metrics
			}
			record, err := parts[i].Run(ctx, r)
			if records[i] = record; record != nil {
				err = cmp.Or(err, assess.Run(record).Stopped())
			}
			if err != nil {
				failed.once.Do(func() { failed.side, failed.err = i, err })
			}
		})
	}
	sides.Wait()
	if ctx.Err() != nil {
		failed.err = nil
	}
	if err := s.failIf(failed.side, fmt.Sprintf("repetition %d", n+1), failed.err); err != nil {
		return err
	}
	for i, record := range records {
		if record != nil && (failed.err == nil || i == failed.side) {
			if err := s.keep(ctx, i, name(i), record); err != nil {
				return err
			}
		}
	}
	s.hopeless = s.hopeless && failed.err == nil
	return nil
}
