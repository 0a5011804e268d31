// Package versus compares systems: in whole runs that alternate in blocks, or in
// short turns. It also finds the sides and the tests of a comparison among stored runs.
// results/compare does the statistics.
package versus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/live"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/overtime"
)

// Experiment describes a comparison. With one side, it only makes runs for a later
// comparison.
type Experiment struct {
	Sides   []*Side        // the first is the base, and has the seed of all
	Runs    int            // of each side
	Turns   time.Duration  // length of a turn, if the systems are loaded in turns; 0: whole runs
	Adapts  bool           // turns that prove too short give way to longer ones, or to whole runs
	Most    time.Duration  // time budget of turns, after which no new run starts; 0: no limit
	Primary *assess.Metric // nil selects the default
	Gates   []compare.Gate
	// Format is the format in which the caller will print the comparison, or "". Prepare refuses one that will have no rows.
	Format string
	// UndecidedPasses allows gates whose metric the runs will not measure.
	UndecidedPasses bool
	// GatesJudgeFirst applies absolute gates to the first side too, which is then no baseline.
	GatesJudgeFirst bool
	// SparesCrowdedMachine lowers the rate as a single run does if the servers share few CPUs
	// with loadgen. Otherwise the rate is half of the lowest peak.
	SparesCrowdedMachine bool
	// RepeatsMigration repeats the default migration until its p99 has enough requests.
	RepeatsMigration bool
	// UntilEvents ends each run shortly after its last event.
	UntilEvents bool
	// SeedStep is the distance between the seeds of two repetitions. nil means 1.
	SeedStep *uint64
	// Part is nil unless the comparison is one of several in another experiment.
	Part *Part
	// Test is nil unless the comparison is one of the tests of another program's line.
	Test *Test
	// Confirm asks the user a question, and returns an error unless the answer is yes. If it
	// is nil, a comparison that lacks consent is refused.
	Confirm func(ctx context.Context, question string) error

	setups       []*run.Setup // one for each side; set by Prepare
	wantsTurns   bool         // Turns was not 0 at first
	sharesServer []bool       // by side: another side may lead to the same server
}

// Part describes a comparison in whole runs that shares the folder of another experiment. That
// experiment checks the folder and obtains consent. The sides are not opened in advance, which would
// launch them once more for every part, so a side that is refused does not keep the others from running.
type Part struct {
	Label string // tells its files from those of the other parts; see ReadPart
	// Folder returns the name of the folder of a side's run. Repetitions count from 0.
	Folder func(side, repetition int) string
	// Keep adds the other experiment's files to a folder that has got a record.
	Keep     func(dir string) error
	Subjects map[string]Subject // by the names of the sides
}

// Test describes a comparison whose runs may alternate with those of other tests. All tests
// have the same sides, seed and number of runs, and so the same order of the sides.
type Test struct {
	Index, Count int // of the tests
	// Await is called before each whole run. It returns when that run may begin, or with the
	// reason why the comparison must end.
	Await func() error
}

// await is Test.Await for a test that may be nil.
func (t *Test) await() error {
	if t == nil {
		return nil
	}
	return t.Await()
}

// Subject says what a side of a Part measures. A side that fails may leave no record of that.
type Subject struct {
	System   string `json:"system"`
	Strategy string `json:"strategy"`
}

// Prepare implements experiment.Experiment.
func (e *Experiment) Prepare(runner *run.Runner) (name string, err error) {
	e.wantsTurns = e.wantsTurns || e.Turns != 0
	e.sharesServer = make([]bool, len(e.Sides))
	e.setups = make([]*run.Setup, len(e.Sides))
	for i, c := range e.Sides {
		options := c.Options
		if e.UntilEvents {
			options = experiment.UntilEvents(options)
		}
		if e.setups[i], err = runner.Prepare(options, time.Now()); err != nil {
			return "", fmt.Errorf("system %s: %w", c.Name, err)
		}
		e.setups[i].Plan.UntilEvents = e.UntilEvents
	}
	for i := range e.Sides {
		gates := e.Gates
		if i == 0 && len(e.Sides) > 1 {
			gates = e.gatesOfFirst()
		}
		if err := e.setups[i].CheckGates(gates, e.UndecidedPasses); err != nil {
			return "", fmt.Errorf("system %s: %w", e.Sides[i].Name, err)
		}
	}
	EqualPriority(e.Sides, e.setups)
	name = "runs"
	if len(e.Sides) > 1 {
		name = "vs"
	}
	if err := e.checkTurns(runner.Progress); err != nil {
		return name, err
	}
	if why := e.whyNoRows(); why != "" {
		return "", app.Usagef("--format %s: this comparison will have no such rows, since %s", e.Format, why)
	}
	return name, nil
}

// whyNoRows says why no run will have rows in the Format, or returns "".
func (e *Experiment) whyNoRows() string {
	switch {
	case e.Format == "csv-"+overtime.NodesName && e.Turns != 0:
		return "the systems are loaded in slices: alternate whole runs, with loadgen A B --runs 10"
	case slices.ContainsFunc(e.setups, func(s *run.Setup) bool { return s.WhyNoTable(e.Format) == "" }):
		return ""
	}
	return e.setups[0].WhyNoTable(e.Format)
}

// gatesOfFirst returns the gates that judge the first of several sides too. None judges a
// baseline, but systems that merely stand side by side must all keep an absolute limit.
func (e *Experiment) gatesOfFirst() []compare.Gate {
	if !e.GatesJudgeFirst || len(e.Sides) == 1 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(e.Gates), func(g compare.Gate) bool { return g.Relative })
}

// series holds the state of a comparison while its runs are made.
type series struct {
	*Experiment
	runner   *experiment.Runner
	progress run.Progress
	began    time.Time
	order    order
	common   []engine.Common     // by side
	sides    []compare.Side      // with the runs so far
	stated   []*engine.Statement // by side: what each of its runs does; may be nil for a local server
	datasets []*run.Dataset      // by side; nil if each of its runs has its own preload
	cleanUp  time.Duration       // of the time budget, kept for removing them: as long as their preload took
	failures []error             // of the sides that get no further runs
	partial  int
	hopeless bool            // a run has failed in a way that rules out any conclusion
	stalls   []time.Duration // by side, the longest in runs that were dropped
}

// Measure implements experiment.Experiment. A system that fails gets no further runs, while the
// others go on. After that, or after an interruption, it compares the finished runs.
func (e *Experiment) Measure(ctx context.Context, runner *experiment.Runner) (*Report, error) {
	if e.Part == nil && Reader.Holds(runner.Folder) {
		return nil, app.Usagef("--out %s: it holds a comparison already", runner.Folder)
	}
	s := &series{Experiment: e, runner: runner, progress: runner.Progress, stalls: make([]time.Duration, len(e.Sides))}
	s.common = make([]engine.Common, len(e.Sides))
	s.datasets = make([]*run.Dataset, len(e.Sides))
	part := cmp.Or(e.Part, &Part{})
	s.order = order{Schema: orderSchema, Seed: lists.ValueOr(e.Sides[0].Options.Seed, run.DefaultSeed), Subjects: part.Subjects, label: part.Label}
	for _, c := range e.Sides {
		s.order.Sides = append(s.order.Sides, orderSide{Name: c.Name, Runs: []string{}})
		s.sides = append(s.sides, compare.Side{Name: c.Name})
	}
	var stopped error
	if e.Part == nil {
		stopped = s.checkSides(ctx)
	}
	if stopped == nil {
		stopped = runner.AgreeOnFixedKeys(ctx, e.setups, engine.Inquiry{})
	}
	s.began = time.Now() // the wait for the user's answer is no part of the time budget
	if stopped == nil {
		s.spareAdaptingSides(ctx)
		stopped = s.separateSides(ctx, true)
	}
	if stopped == nil {
		s.announce(ctx)
		stopped = s.preload(ctx)
	}
	if stopped == nil {
		stopped = s.pilots(ctx)
	}
	switch {
	case stopped != nil:
	case e.Turns != 0:
		stopped = s.takeTurns(ctx)
	default:
		stopped = s.blocks(ctx)
	}
	left := s.removeDatasets(ctx)
	return s.conclude(), errors.Join(append(s.failures, stopped, left)...)
}

// blocks makes the runs in blocks. In each block, every side runs once, with
// the same seed.
func (s *series) blocks(ctx context.Context) error {
	type point struct {
		side int
		seed uint64
	}
	seeds := make([]uint64, s.Runs)
	for block := range seeds {
		seeds[block] = s.seedOf(block)
	}
	points := experiment.Grid(s.Sides, seeds, experiment.InBlocks(s.order.Seed), func(c *Side, seed uint64) point {
		return point{slices.Index(s.Sides, c), seed}
	})
	began, total := time.Now(), len(points)
	for made, p := range points {
		c := s.Sides[p.side]
		if err := s.Test.await(); err != nil { // also for a side that has failed, to keep in step with the other tests
			return fmt.Errorf("%w after %d of %d runs", err, made, total)
		}
		if s.sides[p.side].Failure != "" {
			continue
		}
		s.progress.BeginRun(live.Counted("run", made, total, began, c.Name))
		r := s.run(p.side, p.seed, runFolder(made, p.side))
		if s.Part != nil {
			r.Folder = s.Part.Folder(p.side, len(s.sides[p.side].Runs))
			r.KeepsOlder = true
		}
		record, err := s.runner.Run(ctx, r)
		if record != nil {
			err = errors.Join(err, s.keep(ctx, p.side, r.Folder, record))
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%w after %d of %d runs", context.Cause(ctx), made, total)
		}
		if err := s.failIf(p.side, fmt.Sprintf("run %d of %d", made+1, total), s.runError(record, err)); err != nil {
			return err
		}
	}
	return nil
}

// seedOf returns the seed of a repetition, counted from 0.
func (s *series) seedOf(repetition int) uint64 {
	return s.order.Seed + uint64(repetition)*lists.ValueOr(s.SeedStep, 1)
}

// run returns one run of the comparison, whose record goes to the given folder.
func (s *series) run(side int, seed uint64, dir string) experiment.RunSpec {
	systems := lists.Map(s.Sides, func(c *Side) system.Options { return c.Options.System })
	if s.keepsSeed() {
		seed = s.order.Seed
	}
	return experiment.RunSpec{
		Options: s.Sides[side].Options.Repetition(seed), Folder: dir, Among: systems, GoesOn: true,
		Common: s.common[side], Dataset: s.datasets[side], MigrateForP99: s.RepeatsMigration, UntilEvents: s.UntilEvents,
	}
}

// runFolder returns the folder of a side's run, after the given number of runs.
func runFolder(made, side int) string { return fmt.Sprintf("%03d-%s", made+1, sideLetter(side)) }

// keep adds a finished run to its side, and to order.json in the comparison's
// folder.
func (s *series) keep(ctx context.Context, side int, name string, record *results.Record) error {
	s.sides[side].Runs = append(s.sides[side].Runs, compare.Run{Path: filepath.Join(s.runner.Folder, name), Record: record})
	s.order.Sides[side].Runs = append(s.order.Sides[side].Runs, name)
	assessed, errorsAllowed := assess.Run(record), compare.AcceptsErrors(s.Gates, record)
	if assessed.Failed(errorsAllowed) {
		s.partial++
	}
	s.hopeless = s.hopeless || assessed.Stopped() != nil || assessed.RulesOutConclusion(errorsAllowed)
	err := errors.Join(s.order.write(s.runner.Folder), s.dropDamaged(ctx, side, record))
	if s.Part != nil {
		err = errors.Join(err, s.Part.Keep(s.runner.Path(name)))
	}
	return err
}
