package events

import (
	"context"

	"slotbench/internal/base/cleanup"
	"slotbench/internal/load/timeline"
	"slotbench/targets"
)

func init() { define(timeline.Stop, stopNode{}) }

// stopNode suspends a node's process for the time of for=. It resumes the process
// even if the run is interrupted.
type stopNode struct{}

func (stopNode) act(ctx context.Context, r *Runner, s *step) error {
	if err := r.signal(ctx, s, targets.Pause); err != nil {
		return err
	}
	r.Wait(ctx, s.For)
	resuming, cancel := cleanup.Within(ctx, actLimit)
	defer cancel()
	if err := r.signal(resuming, s, targets.Resume); err != nil {
		return err
	}
	r.processBack(s)
	return nil
}
