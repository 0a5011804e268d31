package versus

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/experiment"
	"slotbench/internal/text/human"
	"slotbench/results/compare"
)

// Outline implements experiment.Outliner.
func (e *Experiment) Outline(ctx context.Context, runner *experiment.Runner) (experiment.Outline, error) {
	if err := runner.AgreeOnFixedKeys(ctx, e.setups, engine.Inquiry{Dry: true}); err != nil {
		return experiment.Outline{}, err
	}
	s := &series{Experiment: e, progress: runner.Progress}
	s.spareAdaptingSides(ctx)
	_ = s.separateSides(ctx, false) // the statements below name a system that does not answer
	return e.outline(ctx, runner)
}

// sideCheckTrips is about the number of round trips in which a side is checked before all runs.
const sideCheckTrips = 80

// outline is Outline, once it is settled whether the sides take turns.
func (e *Experiment) outline(ctx context.Context, runner *experiment.Runner) (outline experiment.Outline, err error) {
	s := &series{Experiment: e}
	outline.Schedule = "Each system gets " + e.schedule() + "."
	if e.Turns != 0 {
		outline.Schedule += " " + TurnsOutline(e.Turns, e.Adapts)
	}
	for i, c := range e.Sides {
		if e.needsPilots() {
			pilot, err := runner.DryRun(ctx, experiment.RunSpec{Options: c.Options}.Pilot(e.choosesConnections()))
			if err != nil {
				return outline, fmt.Errorf("short trial run of %s: %w", c.Name, err)
			}
			outline.AddPilot(c.Name, pilot)
		}
		statement, err := e.statement(ctx, i)
		if err != nil {
			return outline, fmt.Errorf("system %s: %w", c.Name, err)
		}
		if e.Turns != 0 && e.setups[i].ProbesRate() {
			statement.OmitProbe()
		}
		outline.Add(c.Name, e.leastRuns(), statement)
		outline.Length.Timed += sideCheckTrips * statement.Parts().RoundTrip
		s.stated = append(s.stated, statement)
		if e.preloadsOnce(i) {
			outline.Schedule += " All runs of " + c.Name + " share one preload and one clean-up."
		}
	}
	if e.wantsTurns {
		outline.Length = s.length()
	}
	outline.Notices = e.cappedClients()
	return outline, nil
}

func (e *Experiment) leastRuns() int {
	if e.Most > 0 {
		return compare.MinRuns
	}
	return e.Runs
}

// schedule says which runs each side gets.
func (e *Experiment) schedule() string {
	runs := human.Counted(e.Runs, "run")
	if e.Most > 0 {
		runs = fmt.Sprintf("%d runs, and more until the result is clear or %s have passed", compare.MinRuns, e.Most)
	}
	if e.needsPilots() {
		return "a short trial run that saturates it for a few seconds, then " + runs
	}
	return runs
}

// TurnsOutline says for a dry run how time slices change the runs.
func TurnsOutline(length time.Duration, adapts bool) string {
	text := fmt.Sprintf("Runs on different servers are interleaved in slices of %s; further slices warm them up.", length)
	if adapts {
		text += " If slices prove too short, the runs begin again with longer ones."
	}
	return text
}
