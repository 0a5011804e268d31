package rollback

import (
	"context"
	"errors"
	"slices"
	"testing"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// withLeftovers is a cluster in which every node holds a key of slot 2.
type withLeftovers struct{ *fake.Cluster }

func (withLeftovers) CountKeys(_ context.Context, _ int, slots []slot.Slot) ([]int64, error) {
	counts := make([]int64, len(slots))
	if i := slices.Index(slots, 2); i >= 0 {
		counts[i] = 1
	}
	return counts, nil
}

func (withLeftovers) RefuseLeftovers(_ context.Context, _ []targets.Move, counts []int64, _ targets.Strategy) error {
	if slices.Max(counts) > 0 {
		return nodes.ErrLeftovers
	}
	return nil
}

// The rollback of an interrupted run takes all keys in a logged slot for keys that have moved.
func TestSlotsWithLeftoversAreNeverLogged(t *testing.T) {
	cluster := withLeftovers{fake.NewCluster(2, false)}
	tracker := NewTracker(targetstate.Target{Cluster: cluster, Topology: cluster.Owners}, new(Pending), nil, "")
	moves := []targets.Move{{Slot: 1, From: 0, To: 1}, {Slot: 2, From: 0, To: 1}}

	err := tracker.LogMoves(t.Context(), cluster.Owners, moves, "", false)
	if logged := tracker.SlotChanges(); !errors.Is(err, nodes.ErrLeftovers) || len(logged) > 0 {
		t.Errorf("with leftovers, the error is %v, and %v is logged", err, logged)
	}
	err = tracker.LogMoves(t.Context(), cluster.Owners, moves[:1], "", false)
	if logged := tracker.SlotChanges(); err != nil || len(logged) != 1 {
		t.Errorf("without leftovers, the error is %v, and %v is logged", err, logged)
	}
}
