package sweep

import (
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/base/host"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
)

// Outline implements experiment.Outliner.
func (e *Experiment) Outline(ctx context.Context, runner *experiment.Runner) (experiment.Outline, error) {
	if err := runner.AgreeOnFixedKeys(ctx, e.setups(), engine.Inquiry{Dry: true}); err != nil {
		return experiment.Outline{}, err
	}
	return e.outline(ctx, runner, &e.plan, e.Rounds, e.needsPilots())
}

// outline is Outline for the rounds that are left, with or without the pilots before them.
func (e *Experiment) outline(ctx context.Context, runner *experiment.Runner, j *journal, rounds int, withPilots bool) (outline experiment.Outline, err error) {
	inTurns := j.turn() != 0
	outline.Schedule = fmt.Sprintf("The sweep has %s. Each makes a run of every point, in a random order.", human.Counted(e.Rounds, "round"))
	if inTurns {
		outline.Schedule += " " + versus.TurnsOutline(e.plan.turn(), e.Turn == nil)
	}
	if e.needsPilots() {
		outline.Schedule += " Before that, a short trial run fills and saturates each point once more, to find the connections for all."
	}
	var pilots time.Duration
	for _, p := range e.points {
		options := p.Options
		options.Warmup = p.warmup()
		if inTurns {
			options.Warmup = new(time.Duration)
		}
		statement, err := runner.DryRun(ctx, experiment.RunSpec{
			Options: options, AwaitsPilots: e.needsPilots(), ChoosesWarmup: p.Options.Warmup == nil,
		})
		if err != nil {
			return outline, fmt.Errorf("%s: %w", p.Name, err)
		}
		outline.Add(p.Name, rounds, statement)
		if statement.RefusesLosses() {
			p.lossRefusal = fmt.Errorf("%s: %w", p.Name, statement.Refusal())
		}
		parts := statement.Parts()
		if p.setup.System.Attached() {
			p.besidesLoad = parts.Keys + parts.Rest
		}
		if withPilots {
			pilots += parts.Keys + parts.Rest + experiment.PilotLength(p.setup)
		}
	}
	if inTurns { // the points of a round start together, and warm up in slices
		outline.Length.Timed = time.Duration(rounds) * e.roundLength(true)
	}
	outline.Length.Timed += pilots
	outline.Notices = experiment.CappedClients(e.setups(), host.OpenFilesLimit())
	return outline, nil
}

// announceTotal says how long existing servers will be in use. It leaves errors to the runs, which
// can go on without a point.
func (s *series) announceTotal(ctx context.Context) {
	left := s.Rounds - s.journal.complete()
	if left == 0 || !slices.ContainsFunc(s.points, func(p *point) bool { return p.setup.System.Attached() }) {
		return
	}
	s.progress.Watch(live.Step("checking the points"))
	if outline, err := s.outline(ctx, s.runner, s.journal, left, s.needsPilots() && s.journal.begun() == 0); err == nil {
		s.runner.Announce(outline)
	}
}
