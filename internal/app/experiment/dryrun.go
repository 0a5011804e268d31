package experiment

import (
	"context"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/run"
	"slotbench/internal/text/human"
)

// Outliner is an Experiment that can load an existing server, and so has a dry run.
type Outliner interface {
	Prepare(*run.Runner) (name string, err error)
	// Outline returns what Measure would do. It only reads from the systems.
	Outline(context.Context, *Runner) (Outline, error)
}

// Outline is what an experiment would do.
type Outline struct {
	Schedule string // how often and in which order it would make the runs
	runs     []human.Section
}

// Add adds what one kind of run would do.
func (o *Outline) Add(name string, statement *engine.Statement) {
	sections := statement.Document().Sections
	sections[0].Title = name
	o.runs = append(o.runs, sections...)
}

// DryRun prepares an experiment, and describes what it would do. It makes no folder.
func DryRun(ctx context.Context, base *run.Runner, e Outliner) (*human.Document, error) {
	if _, err := e.Prepare(base); err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	outline, err := e.Outline(ctx, &Runner{Runner: base})
	if err != nil {
		return nil, err
	}
	schedule := human.Section{Lead: human.Say(outline.Schedule)}
	return &human.Document{Title: preflight.DryRunTitle, Sections: append([]human.Section{schedule}, outline.runs...)}, nil
}

// DryRun returns what Run would do.
func (r *Runner) DryRun(ctx context.Context, spec RunSpec) (*engine.Statement, error) {
	setup, err := r.setup(spec)
	if err != nil {
		return nil, err
	}
	return setup.DryRun(ctx)
}
