package migrate

import (
	"context"
	"fmt"
	"slices"

	"slotbench/internal/app/experiment"
	"slotbench/internal/text/human"
)

// Outline implements experiment.Outliner.
func (e *Experiment) Outline(ctx context.Context, runner *experiment.Runner) (outline experiment.Outline, err error) {
	outline.Schedule = fmt.Sprintf("Each system and strategy gets %s, of which the largest is shown. A run ends soon after its slots have moved, "+
		"so the time of its measurement is only a limit. The slots of an existing cluster then move back.", human.Counted(len(e.keys), "run"))
	keys := slices.Max(e.keys)
	for _, s := range e.Systems {
		shown := s.Name
		strategies, err := e.strategiesOf(ctx, s)
		if err != nil {
			return outline, fmt.Errorf("target %s: %w", shown, err)
		}
		for _, strategy := range strategies {
			options := e.options(s, strategy)
			options.Given = e.workload(keys)
			statement, err := runner.DryRun(ctx, experiment.RunSpec{Options: options, UntilEvents: true})
			if err != nil {
				return outline, fmt.Errorf("target %s: %w", shown, err)
			}
			outline.Add(pointName(shown, strategy, keys), statement)
		}
	}
	return outline, nil
}
