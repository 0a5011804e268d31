package run

import (
	"context"
	"errors"

	"slotbench/internal/app/engine"
	"slotbench/internal/base/notice"
)

// Dataset is an engine.Dataset with its open target.
type Dataset struct {
	keys *engine.Dataset
	plan *engine.Plan
}

// MayPreloadOnce reports whether repetitions of the run can share a Dataset.
func (s *Setup) MayPreloadOnce() bool {
	return s.System.Attached() && !s.Agents.Shared() && s.Plan.KeepsPreload() && !s.preloadsOnlyFixedKeys()
}

// WriteDataset opens the target, writes the run's keys, and notes them in a file in undoFolder. The
// Runner of s must make no runs until Remove. show gets the progress, unless it is nil.
func (s *Setup) WriteDataset(ctx context.Context, undoFolder string, show func(engine.State)) (*Dataset, error) {
	if err := s.runner.startUndoFile(&s.System, undoFolder); err != nil {
		return nil, err
	}
	cluster, err := s.openTarget(ctx, false)
	if err != nil {
		return nil, err
	}
	s.Plan.Hooks.Watch = show
	keys, err := engine.Preload(ctx, s.Plan)
	if err != nil {
		return nil, errors.Join(err, cluster.Close(context.WithoutCancel(ctx)))
	}
	return &Dataset{keys, &s.Plan}, nil
}

// Remove is engine.Dataset.Remove, and closes the target.
func (d *Dataset) Remove(ctx context.Context) (notice.List, error) {
	notices, err := d.keys.Remove(ctx)
	return notices, errors.Join(err, d.plan.Cluster.Close(context.WithoutCancel(ctx)))
}

// Use makes the run send its load to the keys of a dataset.
func (s *Setup) Use(d *Dataset) error {
	s.Plan.Dataset = d.keys
	s.Plan.Prefix = d.plan.Prefix
	return s.Compile()
}
