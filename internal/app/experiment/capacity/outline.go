package capacity

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/experiment"
	"slotbench/internal/text/human"
	"slotbench/workloads/replay"
)

// leastTrials is the fewest trials of a search: one that passes, and one that fails.
const leastTrials = 2

// Outline implements experiment.Outliner.
func (e *Experiment) Outline(ctx context.Context, _ *experiment.Runner) (outline experiment.Outline, err error) {
	outline.Schedule = fmt.Sprintf("Each system is filled once, and saturated to find its peak throughput. Its capacity is then searched %s, "+
		"in trials of %s, some of which overload it.", human.Counted(e.Search.Searches, "time"), e.Search.Trial)
	if e.needsPilots() {
		outline.Schedule += " Before that, a short trial run fills and saturates each system once more, to find the connections for all."
	}
	for _, s := range e.Systems {
		statement, err := s.setup.DryRunSession(ctx)
		if err != nil {
			return outline, e.blame(s, err)
		}
		outline.Add(s.Name, 1, statement)
		outline.Length.Timed += time.Duration(s.search.Searches*leastTrials) * (s.search.Warmup + s.search.Trial)
		if s.setup.Plan.SelfTimed && s == e.Systems[0] {
			outline.Schedule += fmt.Sprintf(" A trial sends copies of the recorded traffic, over up to %d connections to each node, "+
				"and in at most half of the free memory.", cmp.Or(s.Options.Connections, replay.MaxClients))
		}
		if e.Migrating {
			outline.Schedule += fmt.Sprintf(" Each search of %s is repeated during a migration of %s, back and forth.", s.Name, human.Counted(s.search.Migrate, "slot"))
		}
	}
	outline.Length = preflight.Length{Timed: outline.Length.Timed, Least: true}
	return outline, nil
}
