package events

import (
	"slices"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Node 0 is emptied, node 1 keeps its slots, node 2 takes no part, and node 3 is new.
func TestEachNodeOfAMoveIsProbed(t *testing.T) {
	before := slot.NewTopology(slot.DefaultCount, make([]slot.Node, 4))
	for s, owner := range []int{0, 0, 0, 1, 2} {
		before.SetOwner(slot.Slot(s), owner)
	}
	moves := []targets.Move{{Slot: 0, To: 1}, {Slot: 1, To: 3}, {Slot: 2, To: 3}}
	if got := postsOf(before, moves); !slices.Equal(got, []slot.Slot{1, 2, 3}) {
		t.Errorf("got slots %v", got)
	}
}

func TestMigrationTimeLeavesOutChecks(t *testing.T) {
	at := func(second int64) targets.Moved {
		return targets.Moved{Started: time.Unix(second, 0), Took: 5 * time.Second, Checking: 2 * time.Second}
	}
	if got := withoutChecks([]targets.Moved{at(20), at(10), at(10), at(21)}); got != 7*time.Second {
		t.Errorf("got %v, want 3 s for the group and 4 s for the two that overlap", got)
	}
}
