package plan

import (
	"slices"
	"testing"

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
	if got := PostsOf(before, moves); !slices.Equal(got, []slot.Slot{1, 2, 3}) {
		t.Errorf("got slots %v", got)
	}
}
