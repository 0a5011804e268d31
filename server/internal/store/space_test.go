//go:build linux && !race && (amd64 || arm64)

package store

import (
	"testing"

	"slotbench/internal/redis/slot"
)

func TestPlanSpace(t *testing.T) {
	const gib = 1 << 30
	for _, c := range []struct {
		processors int
		free       uint64
		want       space
	}{
		{3, 1 << 47, space{4, maxReachBytes, 0}},
		{63, 1 << 47, space{64, maxReachBytes, 0}},
		{500, 1 << 47, space{maxShards, maxReachBytes, 0}},
		{64, 64 * gib, space{8, 4 * gib, 32 * gib}},
		{8, 64 * gib, space{8, 4 * gib, 32 * gib}},
		{8, 6 * gib, space{2, 3 * gib / 2, 3 * gib}},
		{8, 2 * gib, space{1, gib, gib}},
		{2, 0, space{1, minReachBytes, minReachBytes}},
	} {
		got := planSpace(c.processors, func(most uint64) uint64 { return min(most, c.free) })
		if got != c.want {
			t.Errorf("%d processors and %d free bytes: %+v, want %+v", c.processors, c.free, got, c.want)
		}
	}
}

func TestObjectsLeaveRoomInASmallHeap(t *testing.T) {
	a := NewArena(slot.MinCount, 1)
	a.heapBytes = 90 << 20
	a.shards[0].objectBytes.Store(29 << 20)
	if a.Full(0, 1000) || !a.Full(0, 2<<20) {
		t.Errorf("full for 1,000 bytes: %v, for 2 MiB: %v; want only the latter", a.Full(0, 1000), a.Full(0, 2<<20))
	}
}
