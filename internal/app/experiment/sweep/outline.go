package sweep

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/base/host"
	"slotbench/internal/text/human"
)

// Outline implements experiment.Outliner.
func (e *Experiment) Outline(ctx context.Context, runner *experiment.Runner) (outline experiment.Outline, err error) {
	inTurns := e.plan.turn() != 0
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
		outline.Add(p.Name, e.Rounds, statement)
		if e.needsPilots() {
			pilots += statement.Opening + experiment.PilotLength(p.setup)
		}
	}
	if inTurns { // the points of a round start together, and warm up in slices
		outline.Length.Timed = time.Duration(e.Rounds) * e.roundLength(true)
	}
	outline.Length.Timed += pilots
	outline.Notices = experiment.CappedClients(e.setups(), host.OpenFilesLimit())
	return outline, nil
}
