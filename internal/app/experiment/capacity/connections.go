package capacity

import (
	"context"
	"slices"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/run"
	"slotbench/results"
)

func (e *Experiment) needsPilots() bool {
	return len(e.Systems) > 1 && !slices.ContainsFunc(e.Systems, func(s *System) bool { return !s.setup.Plan.ChoosesConnections })
}

// equalConnections gives several systems the same connections, unless the user has set them
// for one. It finds the peak of each first.
func (e *Experiment) equalConnections(ctx context.Context, runner *experiment.Runner) error {
	if !e.needsPilots() {
		return nil
	}
	var configs []results.Config
	for _, s := range e.Systems {
		runner.Progress.Say("pilot of %s: finding the connections that saturate it", s.Name)
		err := s.setup.WithSession(ctx, runner.Folder, func(session *engine.Session) error {
			_, err := session.Peak(ctx, min(s.search.Trial, engine.DefaultProbe))
			configs = append(configs, session.Record().Config)
			s.refusals = engine.Refusals(session.Record().Notices)
			return err
		})
		if err != nil {
			return e.blame(s, err)
		}
	}
	for _, s := range e.Systems {
		s.Options.Connections = run.CommonConnections(configs)
		if err := e.prepare(runner.Runner, s); err != nil {
			return e.blame(s, err)
		}
	}
	return nil
}
