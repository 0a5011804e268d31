package capacity

import (
	"context"
	"slices"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/experiment"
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
	var pilots []*results.Record
	for _, s := range e.Systems {
		runner.Progress.Say("short trial run of %s: finding the connections that saturate it", s.Name)
		s.setup.Plan.Pilot = true
		err := s.setup.WithSession(ctx, runner.Folder, func(session *engine.Session) error {
			_, err := session.Peak(ctx, min(s.search.Trial, engine.DefaultProbe))
			pilots = append(pilots, session.Record())
			return err
		})
		if err != nil {
			return e.blame(s, err)
		}
	}
	for i, common := range experiment.EqualConnections(pilots) {
		s := e.Systems[i]
		s.Options.Connections = common.Connections
		if err := e.prepare(runner.Runner, s); err != nil {
			return e.blame(s, err)
		}
		s.setup.Follow(common)
	}
	return nil
}
