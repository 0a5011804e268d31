package versus

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/experiment/run"
	"slotbench/results"
	"slotbench/targets"
)

// pilotShare is the fraction of the slowest side's capacity that is used as the
// rate for all sides.
const pilotShare = 0.5

// The durations used in a pilot, a short run that measures a side's capacity.
const (
	pilotDuration = 2 * time.Second
	pilotWarmup   = 500 * time.Millisecond
)

// checkSides opens every side once, before any side is measured, so that a
// wrong address, a missing program or an invalid server option is reported
// early.
func (s *series) checkSides(ctx context.Context) error {
	for i, c := range s.Sides {
		s.progress.BeginRun("checking whether %s can be measured", c.Name)
		writes, err := checkSide(ctx, s.setups[i])
		if err != nil {
			return fmt.Errorf("side %s: %w", c.Name, err)
		}
		s.writes = append(s.writes, writes)
	}
	return nil
}

// checkSide returns an error if a side's target cannot be opened, or if its runs lack
// the user's consent. It reports whether they write to an existing server.
func checkSide(ctx context.Context, side *run.Setup) (writes bool, err error) {
	if !side.System.Attached() {
		return false, side.System.With(ctx, func(targets.Cluster) error { return nil })
	}
	statement, err := side.DryRun(ctx)
	if err != nil {
		return false, err
	}
	return statement.Writes, statement.Refusal()
}

func (e *Experiment) needsPilots() bool {
	return slices.ContainsFunc(e.setups, (*run.Setup).ProbesRate)
}

// pilotsSearch reports whether the pilots may choose the connections of all sides.
func (e *Experiment) pilotsSearch() bool {
	return !slices.ContainsFunc(e.setups, func(side *run.Setup) bool { return !side.ProbesRate() || !side.Plan.ChoosesConnections })
}

// pilots picks a common rate and common connections for the sides that would otherwise choose their
// own, because latencies are comparable only at the same rate. To find the
// rate, it measures each side's capacity in a short run.
func (s *series) pilots(ctx context.Context) error {
	if !s.needsPilots() {
		return nil
	}
	least := math.Inf(1)
	searches := s.pilotsSearch()
	var configs []results.Config
	for i, c := range s.Sides {
		s.progress.BeginRun("pilot of %s: finding its peak throughput", c.Name)
		pilot := s.run(c.Options.ClosedLoop(pilotDuration, pilotWarmup), filepath.Join("pilots", sideLetter(i)))
		pilot.Pilot = searches
		record, err := s.runner.Run(ctx, pilot)
		switch {
		case err != nil:
			return fmt.Errorf("pilot of %s: %w", c.Name, err)
		case record.Partial != "":
			return fmt.Errorf("pilot of %s: %s", c.Name, record.Partial)
		case record.Totals.OpsPerSec <= 0 || (record.Verdict.Status == results.Errors && !record.RareErrors()):
			return fmt.Errorf("pilot of %s: it found no peak throughput: %v", c.Name, record.Verdict.Reasons)
		}
		s.sides[i].Capacity = record.Totals.OpsPerSec
		s.order.Sides[i].Capacity = record.Totals.OpsPerSec
		for _, n := range engine.Refusals(record.Notices) {
			s.progress.Notify(n)
		}
		configs = append(configs, record.Config)
	}
	connections := run.CommonConnections(configs)
	for i, c := range s.Sides {
		peak := s.sides[i].Capacity
		if searches {
			c.Options.Connections = connections
			peak *= min(1, float64(connections)/float64(configs[i].Connections)) // fewer connections carry at least their share
		}
		least = min(least, peak)
	}
	rate := math.Floor(pilotShare * least)
	s.progress.Say("target rate of all runs: %.0f ops/s, half of the lowest peak throughput", rate)
	for i, c := range s.Sides {
		if s.setups[i].ProbesRate() {
			c.Options.Rate = &rate
			c.Options.PreloadRate = cmp.Or(c.Options.PreloadRate, new(float64)) // this rate is no limit of the user's
		}
	}
	return nil
}
