package readback

import (
	"context"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

var ownersNotSettled = notice.Define("owners_not_settled", notice.Warning, "migration")

// The time limit and the interval for waiting until the nodes agree on the owners.
const (
	settleLimit = 5 * time.Second
	settlePoll  = 50 * time.Millisecond
)

// AwaitOwners waits until all nodes agree that the moved slots have their new
// owners. It returns the current owners even if the nodes do not agree in time,
// since the keys are then read from those. It does not wait once disturbed reports
// that owners may have changed in an unplanned way.
func AwaitOwners(ctx context.Context, cluster targets.Cluster, owners map[slot.Slot]int,
	disturbed func() bool,
) (_ *slot.Topology, warnings notice.List, _ error) {
	for deadline := time.Now().Add(settleLimit); ; {
		topology, err := cluster.Topology(ctx)
		if err != nil {
			return nil, nil, err
		}
		arrived := 0
		for s, owner := range owners {
			if topology.Owner(s) == owner {
				arrived++
			}
		}
		if arrived == len(owners) || disturbed() {
			return topology, nil, nil
		}
		if time.Now().After(deadline) {
			warnings.Addf(ownersNotSettled, "%s after the migration only %d of %d moved slots have their new owner", settleLimit, arrived, len(owners))
			return topology, warnings, nil
		}
		_ = await.Pause(ctx, settlePoll)
	}
}
