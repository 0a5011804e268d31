package versus

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/base/host"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/live"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// choosesRate reports whether pilots choose the rate, since a side would otherwise choose its own.
func (e *Experiment) choosesRate() bool {
	return slices.ContainsFunc(e.setups, (*run.Setup).ProbesRate)
}

// choosesConnections reports whether pilots choose the connections of all sides. The closed
// loops of a single side keep theirs, to stay comparable with runs of another day.
func (e *Experiment) choosesConnections() bool {
	return experiment.SearchesConnections(e.setups) && (len(e.Sides) > 1 || e.choosesRate())
}

func (e *Experiment) needsPilots() bool { return e.choosesRate() || e.choosesConnections() }

func (e *Experiment) cappedClients() notice.List {
	if !e.choosesConnections() {
		return nil
	}
	return experiment.CappedClients(e.setups, host.OpenFilesLimit())
}

// pilots finds the peak of each side, and from that the connections and the rate of all.
func (s *series) pilots(ctx context.Context) error {
	if !s.needsPilots() {
		return nil
	}
	for _, n := range s.cappedClients() {
		s.progress.Notify(n)
	}
	pilots := make([]*results.Record, len(s.Sides)) // nil: it has failed
	for _, i := range s.active() {
		s.progress.BeginRun(live.Series{Count: fmt.Sprintf("trial run %d of %d", i+1, len(s.Sides)), Name: s.Sides[i].Name})
		record, err := s.pilot(ctx, i)
		if err := cmp.Or(context.Cause(ctx), s.failIf(i, "short trial run", err)); err != nil {
			return err
		}
		pilots[i] = record
	}
	if len(s.active()) == 0 {
		return nil
	}
	if s.choosesConnections() {
		s.common = experiment.EqualConnections(pilots)
	}
	if s.choosesRate() {
		s.chooseRate(pilots)
	}
	return nil
}

func (s *series) pilot(ctx context.Context, side int) (*results.Record, error) {
	spec := s.run(side, s.order.Seed, filepath.Join(experiment.PilotFolder, sideLetter(side)))
	record, err := s.runner.Run(ctx, spec.Pilot(s.choosesConnections()))
	switch err := s.runError(record, err); {
	case ctx.Err() != nil:
		return nil, nil
	case err != nil:
		return nil, err
	case s.choosesRate() && (record.Totals.OpsPerSec <= 0 || assess.Run(record).RulesOutConclusion(compare.AcceptsErrors(s.Gates, record))):
		return nil, fmt.Errorf("it found no peak throughput: %v", record.Verdict.Reasons)
	}
	return record, nil
}

// chooseRate gives all sides one rate, because latencies are comparable only then.
func (s *series) chooseRate(pilots []*results.Record) {
	rate := math.Inf(1)
	for _, i := range s.active() {
		pilot := pilots[i]
		peak := pilot.Totals.OpsPerSec
		s.sides[i].Capacity = peak
		s.order.Sides[i].Capacity = peak
		own := pilot.Config.Connections
		peak *= min(1, float64(cmp.Or(s.common[i].Connections, own))/float64(own)) // fewer connections carry at least their share
		share := engine.ProbeShare
		if s.SparesCrowdedMachine {
			share = engine.ShareOfPeak(pilot)
		}
		rate = min(rate, max(1, math.Floor(share*peak)))
	}
	for i, setup := range s.setups {
		if setup.ProbesRate() {
			s.common[i].PerSec = rate
		}
	}
}
