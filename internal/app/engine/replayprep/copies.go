package replayprep

import (
	"context"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/memoryfit"
	"slotbench/workloads/replay"
)

// maxCopiesBytes limits the keys of copies on any target, since each trial restores and deletes them.
const maxCopiesBytes = 1 << 30

// RoomForCopies returns what copies of the traffic may use of a target that holds the
// starting state. They get half of the room of the fullest node, since their size is an
// estimate, and all their keys may be in one slot.
func RoomForCopies(ctx context.Context, target targetstate.Target, s Settings) (replay.Room, error) {
	r := replay.Room{Bytes: maxCopiesBytes, Connections: s.Connections}
	stats, err := target.Cluster.Stats(ctx)
	for _, node := range stats {
		left, _ := memoryfit.Of(node).Storable()
		if bytes, unknown := left.Get(); unknown == nil {
			r.Bytes = min(r.Bytes, bytes/2)
		} else if !target.MayEvict {
			r.NoKeys = "the keys of copies might evict others (--allow-eviction)"
		}
	}
	if target.Shared() && s.GivenPrefix && !s.Overwrite {
		r.NoKeys = "the keys of copies might replace others under the given prefix (--overwrite)"
	}
	return r, err
}
