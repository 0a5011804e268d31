package versus

import (
	"context"
	"fmt"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/text/live"
	"slotbench/targets"
)

// checkSides opens every side once, before any side is measured, so that a wrong address, a
// missing program or an invalid server option is reported early. One refusal names the
// consent that all existing servers lack.
func (s *series) checkSides(ctx context.Context) error {
	s.writes = make([]bool, len(s.Sides))
	var statements []*engine.Statement
	err := s.checkEach(true, func(side int) error {
		statement, err := s.statement(ctx, side)
		if err != nil {
			return err
		}
		statements = append(statements, statement)
		s.writes[side] = statement.Writes
		busy, err := s.setups[side].System.BusyWarning(ctx)
		if busy != "" {
			s.progress.Note(busy)
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := preflight.RefusalOf(statements...); err != nil {
		return fmt.Errorf("each system would get %s:\n%w", s.schedule(), err)
	}
	return s.checkEach(false, func(side int) error {
		return s.setups[side].System.With(ctx, func(targets.Cluster) error { return nil })
	})
}

// checkEach checks either the existing servers or the local ones.
func (s *series) checkEach(attached bool, check func(side int) error) error {
	for i, c := range s.Sides {
		if s.setups[i].System.Attached() != attached {
			continue
		}
		s.progress.BeginRun(live.Series{Count: "checking whether " + c.Name + " can be measured"})
		if err := check(i); err != nil {
			return fmt.Errorf("system %s: %w", c.Name, err)
		}
	}
	return nil
}

// statement returns what each run of a side does, with the most connections that it may get.
func (e *Experiment) statement(ctx context.Context, side int) (*engine.Statement, error) {
	setup := *e.setups[side]
	setup.Plan.ChoosesConnections = e.choosesConnections()
	setup.Plan.AwaitsPilots = true
	if e.Turns != 0 {
		setup.Plan.Warmup = 0
	}
	return setup.DryRun(ctx)
}
