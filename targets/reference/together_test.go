package reference

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

// TestSmallSlotsMoveTogether moves small slots, several at the same time. Then
// it interrupts a migration. The slots that were moving must keep their keys,
// and none may stay marked as moving.
func TestSmallSlotsMoveTogether(t *testing.T) {
	t.Parallel()
	c := start(t, Options{Nodes: 2})
	ctx := testkit.Context(t)
	client := client(t, c)
	const keys = 3000
	for i := range keys {
		if err := client.Set(ctx, fmt.Sprint("key:", i), i, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	var moves, back []targets.Move
	held := map[slot.Slot]int64{}
	for s := range slot.Slot(100) {
		moves = append(moves, targets.Move{Slot: s, From: 0, To: 1})
		back = append(back, targets.Move{Slot: s, From: 1, To: 0})
	}
	for i := range keys {
		held[slot.Of([]byte(fmt.Sprint("key:", i)))]++
	}
	if topology.Owner(0) != 0 {
		t.Fatalf("slot 0 belongs to node %d, want node 0", topology.Owner(0))
	}

	moved, err := c.Migrate(ctx, moves, targets.Migration{})
	if err != nil || len(moved) != len(moves) {
		t.Fatalf("Migrate moved %d slots, error %v; want all slots moved", len(moved), err)
	}
	begun := map[int64]bool{}
	for _, one := range moved {
		begun[one.Started.UnixNano()] = true
		if one.Keys != held[one.Slot] {
			t.Errorf("slot %d: %d keys were moved, want %d", one.Slot, one.Keys, held[one.Slot])
		}
	}
	if len(begun) > len(moves)/2 {
		t.Errorf("%d slots moved in %d groups, want at most half as many groups as slots", len(moves), len(begun))
	}

	ended, end := context.WithCancel(ctx)
	begins := 0
	moved, err = c.Migrate(ended, back, targets.Migration{Begin: func(targets.Move) {
		begins++
		if begins == len(back)/2 {
			end()
		}
	}})
	if !errors.Is(err, context.Canceled) || len(moved) >= len(back) {
		t.Fatalf("interrupted Migrate moved %d slots, error %v; want only some slots and context.Canceled", len(moved), err)
	}
	if topology, err = c.Topology(ctx); err != nil {
		t.Fatal(err)
	}
	for i, move := range back {
		want := 1
		if i < len(moved) {
			want = 0
		}
		if owner := topology.Owner(move.Slot); owner != want {
			t.Errorf("slot %d belongs to node %d, want node %d", move.Slot, owner, want)
		}
	}
	for i := range keys {
		if got, err := client.Get(ctx, fmt.Sprint("key:", i)).Int(); err != nil || got != i {
			t.Fatalf("key:%d holds %d, %v", i, got, err)
		}
	}
	if _, err := c.Migrate(ctx, back[len(moved):], targets.Migration{}); err != nil { // fails if a slot is still marked as moving
		t.Error(err)
	}
}
