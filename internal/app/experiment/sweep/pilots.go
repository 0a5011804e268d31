package sweep

import (
	"context"
	"fmt"
	"path/filepath"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/live"
	"slotbench/results"
)

func (e *Experiment) setups() []*run.Setup {
	return lists.Map(e.points, func(p *point) *run.Setup { return p.setup })
}

func (e *Experiment) needsPilots() bool { return experiment.SearchesConnections(e.setups()) }

// pilots gives all points the connections that saturate each. A sweep that goes on keeps
// those of its earlier rounds.
func (s *series) pilots(ctx context.Context) error {
	if !s.needsPilots() || s.journal.begun() > 0 {
		return nil
	}
	for _, n := range experiment.CappedClients(s.setups(), host.OpenFilesLimit()) {
		s.progress.Notify(n)
	}
	pilots := make([]*results.Record, len(s.points))
	for i, p := range s.points {
		s.progress.BeginRun(live.Series{Count: fmt.Sprintf("trial run %d of %d", i+1, len(s.points)), Name: p.Name})
		spec := s.run(0, i).Pilot(true)
		spec.Folder = filepath.Join(experiment.PilotFolder, fmt.Sprintf("point%03d", i+1))
		record, err := s.runner.Run(ctx, spec)
		switch err = runError(record, err); { // the first round decides what any other failure means
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err == nil:
			pilots[i] = record
		case record != nil && len(record.Harm) > 0:
			return fmt.Errorf("short trial run of %s: %w", p.Name, err)
		}
	}
	s.journal.Common = experiment.EqualConnections(pilots)
	return nil
}
