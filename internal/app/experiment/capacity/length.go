package capacity

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/capacity/search"
)

// trialTrips is the number of round trips in which a trial connects and awaits its last replies.
const trialTrips = 10

// waitsInTrial is the least length of a trial, in waits of an iteration. A trial begins with no iteration
// under way, so it has too few conflicts and held connections until the first waits have ended.
const waitsInTrial = 5

// fitTrials sets the lengths of a plan that the user has left open. It refuses trials that are too short
// for the longest wait of an iteration.
func (e *Experiment) fitTrials(p *search.Plan, wait time.Duration) error {
	switch least := waitsInTrial * wait; {
	case wait == 0 || p.Trial >= least:
	case e.ChoosesTrial:
		p.Trial = least
	default:
		return app.Usagef("--trial %s is too short for iterations that wait for up to %s: give %s or more, or leave it out", p.Trial, wait, least)
	}
	if e.ChoosesHold {
		p.Hold = search.HoldTrials * p.Trial
	}
	return nil
}

// span returns the range of the time that a system takes, from the statement of its session.
func (e *Experiment) span(ctx context.Context, s *System, statement *preflight.Statement) (experiment.Span, error) {
	parts := statement.Parts()
	p := &s.search
	probe := min(p.Trial, engine.DefaultProbe)
	total := experiment.About(parts.Keys + parts.Rest).Then(experiment.Span{Least: probe / 2, Most: 2 * (engine.DefaultProbe + parts.Rest)})
	if e.needsPilots() {
		total = total.Times(2, 2)
	}
	trial := experiment.Span{Least: p.Warmup + p.Trial, Most: p.Warmup + p.Trial + trialTrips*parts.RoundTrip}
	if s.setup.Plan.SelfTimed || statement.Resets() { // each trial may restore the starting state
		trial.Most += parts.Keys
	}
	if p.ExceededBy(parts.RoundTrip) {
		return total.Then(trial), nil
	}
	least, most, holds := p.TrialCounts()
	finding := trial.Times(least, most+holds)
	finding.Most += time.Duration(holds) * (p.Hold - p.Trial)
	total = total.Then(finding)
	if !e.Migrating {
		return total, nil
	}
	migrating, err := s.setup.DryRun(ctx) // each trial returns its slots, as a run does
	if err != nil {
		return total, err
	}
	finding.Most += time.Duration(most+holds) * migrating.Parts().Rest
	return total.Then(finding), nil
}

// announce says how long existing servers will be in use.
func (e *Experiment) announce(ctx context.Context, runner *experiment.Runner) {
	if !slices.ContainsFunc(e.Systems, func(s *System) bool { return s.setup.System.Attached() }) {
		return
	}
	if outline, err := e.Outline(ctx, runner); err == nil && !outline.Refused { // or else the search says why not
		runner.Progress.Say("%s", outline.Length.Sentence())
	}
}
