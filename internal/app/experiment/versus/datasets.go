package versus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/run/rollbacklog"
	"slotbench/internal/text/live"
	"slotbench/results"
	"slotbench/workloads"
)

// An existing server is not restarted between repetitions, so one preload can serve them all.

// preloadsOnce reports whether all runs of a side share a dataset. Only a comparison that was
// meant for turns expects the keys of all sides to fit at the same time.
func (e *Experiment) preloadsOnce(side int) bool {
	return e.wantsTurns && !e.sharesServer[side] && e.setups[side].MayPreloadOnce()
}

// keepsSeed reports whether all repetitions need the first seed, since another one would
// ask a dataset for other keys.
func (e *Experiment) keepsSeed() bool {
	for i, setup := range e.setups {
		padded := slices.ContainsFunc(setup.Spec.Families, func(f workloads.Family) bool { return f.KeySize != "" })
		if e.preloadsOnce(i) && (padded || setup.Plan.Workload.HasCommands()) {
			return true
		}
	}
	return false
}

// preload writes all datasets at the same time.
func (s *series) preload(ctx context.Context) error {
	began := time.Now()
	failures := make([]error, len(s.Sides))
	slowest := s.slowestPreload()
	if slowest < 0 {
		return nil
	}
	s.progress.BeginRun(live.Series{Count: "one preload for all runs"})
	s.setups[slowest].SayOnce(s.stated[slowest].PreloadNote())
	var sides sync.WaitGroup
	for i := range s.Sides {
		if !s.preloadsOnce(i) {
			continue
		}
		var show func(engine.State)
		if i == slowest { // the one line cannot show all systems
			show = s.progress.Show
		}
		part := s.runner.Part()
		spec := s.run(i, s.order.Seed, datasetFolder(i))
		sides.Go(func() { s.datasets[i], failures[i] = part.WriteDataset(ctx, spec, show) })
	}
	sides.Wait()
	s.cleanUp = time.Since(began)
	for i, err := range failures {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := s.failIf(i, "preload", err); err != nil {
			return err
		}
	}
	return nil
}

// slowestPreload returns the side whose dataset is planned to take longest, or -1 if none has one.
func (s *series) slowestPreload() int {
	slowest := -1
	for i, statement := range s.stated {
		if s.preloadsOnce(i) && (slowest < 0 || statement.Parts().Keys > s.stated[slowest].Parts().Keys) {
			slowest = i
		}
	}
	return slowest
}

func datasetFolder(side int) string {
	return filepath.Join(rollbacklog.PreloadFolder, sideLetter(side))
}

// dropDamaged removes a side's dataset if some of its keys are gone, which every later run would
// miss or count as lost again. Those runs then write their own.
func (s *series) dropDamaged(ctx context.Context, side int, record *results.Record) error {
	if !lacksKeys(record, s.setups[side].Plan.Workload.Preloaded(), s.Sides[side].Options.AllowEviction) {
		return nil
	}
	return s.removeDataset(ctx, side)
}

// lacksKeys reports whether a run has lost preloaded keys, or has missed some that were removed or may be evicted.
func lacksKeys(record *results.Record, preloaded int64, mayEvict bool) bool {
	if found := record.Integrity; found != nil && found.Lost+found.Doubled > 0 {
		return true
	}
	before := record.KeysAtStart != nil && *record.KeysAtStart < preloaded
	during := record.Counters != nil && slices.ContainsFunc(record.Counters.Findings, func(f results.Finding) bool {
		return f.Figure == results.FigureKeys && f.Outcome == results.Disagrees
	})
	return record.Totals.Misses > 0 && (before || during || mayEvict) // the counts of keys also fall if an application deletes its own
}

// removeDatasets removes all datasets at the same time, however the comparison has ended.
func (s *series) removeDatasets(ctx context.Context) error {
	if cmp.Or(s.datasets...) != nil {
		s.progress.BeginRun(live.Series{Count: "clean-up"})
	}
	failures := make([]error, len(s.Sides))
	var sides sync.WaitGroup
	for i := range s.Sides {
		sides.Go(func() {
			failures[i] = s.removeDataset(ctx, i)
			_ = os.Remove(s.runner.Path(datasetFolder(i))) // it stays if it says what is left to undo
		})
	}
	sides.Wait()
	_ = os.Remove(s.runner.Path(rollbacklog.PreloadFolder))
	return errors.Join(failures...)
}

func (s *series) removeDataset(ctx context.Context, side int) error {
	if s.datasets[side] == nil {
		return nil
	}
	warnings, err := s.datasets[side].Remove(ctx)
	s.datasets[side] = nil
	for _, n := range warnings {
		s.progress.Note(n.Text)
	}
	if err != nil {
		return fmt.Errorf("clean-up (%s): %w", s.Sides[side].Name, err)
	}
	return nil
}
