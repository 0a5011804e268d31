package sweep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/interleave"
	"slotbench/internal/app/engine/machine"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
	"slotbench/results"
)

// series holds the state of a sweep while its runs are made.
type series struct {
	*Experiment
	runner   *experiment.Runner
	parts    []*experiment.Runner // one for each point that takes turns
	progress run.Progress
	journal  *journal
	schedule *interleave.Scheduler // of the last round
	each     time.Duration         // how long the last round took, or the estimate of that

	measured    bool // this command has made a run
	unconfirmed []pointFailure
	first       map[string]*results.Record // by server, see serverOf
}

// Measure implements experiment.Experiment. If the folder holds the beginning of the
// same sweep, Measure goes on from there.
func (e *Experiment) Measure(ctx context.Context, runner *experiment.Runner) (*Report, error) {
	s := &series{Experiment: e, runner: runner, progress: runner.Progress, first: map[string]*results.Record{}}
	if err := s.open(); err != nil {
		return nil, err
	}
	if err := runner.AgreeOnFixedKeys(ctx, e.setups(), engine.Inquiry{}); err != nil {
		return nil, err
	}
	stopped := s.rounds(ctx)
	if s.journal.begun() == 0 {
		_ = os.Remove(runner.Path(journalFile)) // there may be none; without runs it would only stand in the way
		return nil, stopped
	}
	s.progress.Watch(live.Step("working out the curves"))
	found, err := newReport(runner.Folder, s.journal)
	if found != nil {
		found.stored = !s.measured
	}
	return found, errors.Join(stopped, err)
}

// open begins a new journal, or takes up the one in the folder.
func (s *series) open() (err error) {
	if Reader.Holds(s.runner.Folder) {
		if s.journal, err = readJournal(s.runner.Folder); err != nil {
			return err
		}
	}
	if s.journal == nil || s.journal.begun() == 0 {
		s.journal = &s.plan
		s.journal.Runs = make([]int, len(s.points))
		return nil
	}
	if err := s.checkSame(); err != nil {
		return err
	}
	if made := s.journal.begun(); made > s.Rounds {
		return app.Usagef("--runs %d: %s holds %d rounds already", s.Rounds, s.runner.Folder, made)
	}
	s.journal.Identity = s.plan.Identity
	s.journal.Files = s.plan.Files
	s.journal.Systems = s.plan.Systems
	s.journal.Metric = s.plan.Metric
	s.journal.Rounds = s.Rounds
	s.progress.Say("going on after %s in %s", human.Counted(s.journal.complete(), "complete round"), s.runner.Folder)
	return s.journal.write(s.runner.Folder)
}

func (s *series) rounds(ctx context.Context) error {
	s.announceTotal(ctx)
	for _, p := range s.points { // or else the points that move no slots would load the cluster first
		if p.lossRefusal != nil {
			return p.lossRefusal
		}
	}
	if err := s.pilots(ctx); err != nil {
		return err
	}
	s.announce()
	for round := s.journal.complete(); round < s.Rounds; round = s.journal.complete() {
		measure := s.wholeRuns
		if s.journal.turn() > 0 && len(s.journal.active()) > 1 {
			measure = s.takeTurns
		}
		began, begun := time.Now(), s.journal.begun() > round
		err := measure(ctx, round)
		switch {
		case ctx.Err() != nil:
			s.takeBack()
			return fmt.Errorf("%w after %d of %d rounds", context.Cause(ctx), s.journal.complete(), s.Rounds)
		case err != nil:
			s.takeBack()
			return fmt.Errorf("round %d: %w", round+1, err)
		case s.journal.complete() > round && !begun:
			s.each = time.Since(began)
		}
	}
	if len(s.unconfirmed) > 0 && s.Rounds > 1 { // the points worked in earlier rounds
		defer s.takeBack()
		return fmt.Errorf("round %d: %w", s.Rounds, s.blame(s.unconfirmed[0]))
	}
	s.confirm()
	return s.journal.write(s.runner.Folder)
}

// announce says what is left to do, and how long that will take.
func (s *series) announce() {
	left := s.Rounds - s.journal.complete()
	if left <= 0 {
		return
	}
	length := "the first round shows how long they take"
	if !slices.ContainsFunc(s.points, func(p *point) bool { return p.loadLength() == 0 }) {
		s.each = s.roundLength(s.journal.turn() > 0)
		length = "about " + live.Roughly(time.Duration(left)*s.each)
	}
	s.progress.Say("%s × %s, %s: %s", human.Counted(len(s.points), "point"), human.Counted(left, "round"), s.journal.method(), length)
}

// heading names a round, of which the given share is done.
func (s *series) heading(round int, done float64, point string) live.Series {
	left := time.Duration((float64(s.Rounds-round) - done) * float64(s.each))
	return live.Series{Count: fmt.Sprintf("round %d of %d", round+1, s.Rounds), Name: point, Left: left}
}

func (s *series) seed(round int) uint64 {
	return lists.ValueOr(s.points[0].Options.Seed, run.DefaultSeed) + uint64(round)
}

// run returns the run of a point in a round.
func (s *series) run(round, index int) experiment.RunSpec {
	options := s.points[index].Options.Repetition(s.seed(round))
	systems := lists.Map(s.points, func(p *point) system.Options { return p.Options.System })
	spec := experiment.RunSpec{Options: options, Folder: runFolder(round, index), Among: systems, DroppedStall: s.journal.Stalls[index]}
	if index < len(s.journal.Common) {
		spec.Common = s.journal.Common[index]
	}
	return spec
}

// wholeRuns makes the missing runs of a round, one after the other in a random order.
func (s *series) wholeRuns(ctx context.Context, round int) error {
	for n, at := range experiment.InBlocks(s.seed(round))(len(s.points), 1) {
		index := at.System
		if _, out := s.journal.LeftOut[index]; out || s.journal.Runs[index] > round {
			continue
		}
		s.progress.BeginRun(s.heading(round, float64(n)/float64(len(s.points)), s.points[index].Name))
		r := s.run(round, index)
		r.ChoosesWarmup = r.Options.Warmup == nil
		r.Options.Warmup = s.points[index].warmup()
		record, err := s.runner.Run(ctx, r)
		if err := runError(record, err); err != nil {
			if err := cmp.Or(s.leaveOut(index, record, err), ctx.Err()); err != nil {
				return err
			}
			continue
		}
		if err := s.count(map[int]*results.Record{index: record}); err != nil {
			return err
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

// count adds successful runs to the journal, given by the indexes of their points.
func (s *series) count(records map[int]*results.Record) error {
	for _, index := range slices.Sorted(maps.Keys(records)) {
		if err := s.checkUnchanged(index, records[index]); err != nil {
			return err
		}
	}
	for index := range records {
		s.journal.Runs[index]++
	}
	s.measured = true
	s.confirm()
	return s.journal.write(s.runner.Folder)
}

// takeTurns launches all points, and loads them in turns. If the turns prove unfit,
// the round or the whole sweep is repeated in another way.
func (s *series) takeTurns(ctx context.Context, round int) error {
	active := s.journal.active()
	plan := interleave.Plan{
		Sides:  lists.Map(active, func(i int) string { return s.points[i].Name }),
		Length: s.journal.turn(), Measured: s.points[0].Options.Duration,
		Fixed: s.Turn != nil, Why: s.journal.Why, WatchHoldup: machine.WatchHoldup,
	}
	s.schedule = s.schedule.Next(plan, s.seed(round))
	s.progress.BeginRun(s.heading(round, 0, ""))
	records, failed := s.launchAll(ctx, round, active)
	if ctx.Err() != nil {
		return nil
	}
	if failed != nil { // the round is repeated without that point
		s.schedule = nil
		return s.leaveOut(active[failed.index], records[failed.index], failed.err)
	}
	tooShort := s.schedule.TooShort()
	switch length, why := nextTurn(&plan, tooShort, records); {
	case why == "" || plan.Fixed:
	case length > 0 && tooShort.Stall == 0 && round > 0: // slow answers hide nothing, so the rounds so far stay
		s.journal.setTurn(length, fmt.Sprintf("from round %d on, since %s", round+1, why))
		s.progress.Say("%s: repeating the round in longer time slices", why)
		return s.journal.write(s.runner.Folder)
	default:
		if tooShort != nil && tooShort.Stall > 0 {
			s.journal.noteStall(active[tooShort.Side], tooShort.Stall)
		}
		return s.beginAgain(length, why)
	}
	byPoint := map[int]*results.Record{}
	for i, index := range active {
		byPoint[index] = records[i]
	}
	return s.count(byPoint)
}

// launchAll makes the runs of the active points at the same time. It returns the first
// failure, with its position in active, since that ends the other runs too.
func (s *series) launchAll(ctx context.Context, round int, active []int) (records []*results.Record, failed *pointFailure) {
	for len(s.parts) < len(s.points) {
		s.parts = append(s.parts, s.runner.Part())
	}
	records = make([]*results.Record, len(active))
	var first sync.Once
	var all sync.WaitGroup
	for i, index := range active {
		all.Go(func() {
			r := s.run(round, index)
			r.Participant = s.schedule.Participant(i)
			defer r.Participant.Leave()
			record, err := s.parts[index].Run(ctx, r)
			records[i] = record
			if err := runError(record, err); err != nil {
				first.Do(func() { failed = &pointFailure{i, err} })
			}
		})
	}
	all.Wait()
	return records, failed
}

// The limits of turns.
const (
	turnUnit   = 10 * time.Millisecond
	leastTurns = 4   // of a point in a round; fewer share too little of the machine's noise
	awayLimit  = 0.1 // CPUs that the servers of a point may use in the turns of the others
)

// nextTurn judges a round in turns. If it was unfit, nextTurn says why, and returns
// the length of turns to try next, or 0 for whole runs. Longer turns get one try,
// since a try can cost all rounds so far.
func nextTurn(plan *interleave.Plan, tooShort *interleave.TooShort, records []*results.Record) (length time.Duration, why string) {
	if tooShort != nil {
		longest := plan.Measured / leastTurns
		if needs := max(tooShort.Needs, 2*plan.Length); needs <= longest && plan.Why == "" {
			length = needs.Round(turnUnit)
		}
		return length, tooShort.Sentence(plan)
	}
	for i, record := range records {
		if t := record.Turns; t != nil && (t.AwayCPUs > awayLimit || t.Forks > 0) {
			return 0, plan.Sides[i] + " goes on working in the time slices of the other points"
		}
	}
	return plan.Length, ""
}

// beginAgain drops all runs. Keeping the rounds that happened to meet no stall
// would flatter the system.
func (s *series) beginAgain(turn time.Duration, why string) error {
	made := s.journal.complete() + 1
	clear(s.journal.Runs)
	s.journal.setTurn(turn, why)
	if err := s.journal.write(s.runner.Folder); err != nil {
		return err
	}
	for round := range made {
		for i := range s.points {
			dir := s.runner.Path(runFolder(round, i))
			if err := os.Remove(filepath.Join(dir, results.RunFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("drop a run whose time slices were unfit: %w", err)
			}
			_ = os.Remove(dir) // the folder stays if it says what is left to undo on a target
		}
	}
	s.progress.Say("%s: beginning again", why)
	s.announce()
	return nil
}
