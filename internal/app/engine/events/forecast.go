package events

import (
	"context"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Forecast returns the times of the events under a load with a rate, which is 0 if it is
// unknown. preloadIn returns what the run writes to some slots before its load.
func (t *Timeline) Forecast(ctx context.Context, perSec float64, preloadIn func([]slot.Slot) plan.Volume) plan.Forecast {
	return t.Plan.Forecast(perSec, preloadIn, func(moves []targets.Move) float64 { return t.heldBy(ctx, moves) })
}

// heldBy counts the keys that the slots of some moves hold before the run.
func (t *Timeline) heldBy(ctx context.Context, moves []targets.Move) (keys float64) {
	if t.target.RoundTrip == 0 {
		return 0
	}
	owned := map[int][]slot.Slot{}
	for _, s := range plan.SlotsOf(moves) {
		if owner := t.target.Topology.Owner(s); owner >= 0 {
			owned[owner] = append(owned[owner], s)
		}
	}
	for owner, slots := range owned {
		counts, _ := t.target.Cluster.CountKeys(ctx, owner, slots) // the check of the moves reports a refusal
		keys += float64(lists.Sum(counts))
	}
	return keys
}
