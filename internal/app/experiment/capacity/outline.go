package capacity

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/experiment"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/workloads/replay"
)

// Outline implements experiment.Outliner.
func (e *Experiment) Outline(ctx context.Context, runner *experiment.Runner) (outline experiment.Outline, err error) {
	if err := runner.AgreeOnFixedKeys(ctx, e.setups(), engine.Inquiry{Session: true, Dry: true}); err != nil {
		return experiment.Outline{}, err
	}
	longestTrial := slices.Max(lists.Map(e.Systems, func(s *System) time.Duration { return s.search.Trial }))
	outline.Schedule = fmt.Sprintf("Each system is filled, and saturated to find its peak throughput. Its capacity is then searched %s, "+
		"in trials of %s, some of which overload it.", human.Counted(e.Search.Searches, "time"), longestTrial)
	if e.needsPilots() {
		outline.Schedule += " Before that, a short trial run fills and saturates each system once more, to find the connections for all."
	}
	var total experiment.Span
	for _, s := range e.Systems {
		statement, err := s.setup.DryRunSession(ctx)
		if err != nil {
			return outline, e.blame(s, err)
		}
		outline.Add(s.Name, 1, statement)
		parts := statement.Parts()
		span, err := e.span(ctx, s, statement)
		if err != nil {
			return outline, e.blame(s, err)
		}
		total = total.Then(span)
		if s.search.ExceededBy(parts.RoundTrip) {
			outline.Schedule += fmt.Sprintf(" A round trip to %s takes %s, which misses the SLO, so its search ends after one trial.",
				s.Name, human.Seconds(parts.RoundTrip.Seconds()))
		}
		if s.setup.Plan.SelfTimed && s == e.Systems[0] {
			outline.Schedule += fmt.Sprintf(" A trial sends copies of the recorded traffic, over up to %d connections to each node, "+
				"and in at most half of the free memory.", cmp.Or(s.Options.Connections, replay.MaxClients))
		}
		if statement.Resets() && s == e.Systems[0] {
			outline.Schedule += " If the load has changed its keys, they are reset between trials."
		}
		if e.Migrating {
			outline.Schedule += fmt.Sprintf(" Each search of %s is repeated during a migration of %s, back and forth.", s.Name, human.Counted(s.search.Migrate, "slot"))
		}
	}
	untimed := slices.DeleteFunc(outline.Length.Untimed, func(phase string) bool { return phase == preflight.Trials })
	outline.Length = preflight.Length{Timed: total.Least, Most: total.Most, Untimed: untimed}
	return outline, nil
}
