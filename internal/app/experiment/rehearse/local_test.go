package rehearse

import (
	"slices"
	"testing"

	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

// The source's nodes are not in the order of their slots. Node 0 has none and gets none, node 2
// has joined without slots, and node 5 has yet to join.
func TestLocalClusterHasTheSlotsOfTheSource(t *testing.T) {
	owners, err := slot.FromTexts([]string{"", "9000-16383", "", "0-99 200-8999", "100-199"}, slot.DefaultCount)
	if err != nil {
		t.Fatal(err)
	}
	moves := []rebalance.SlotMove{{Slot: 5, From: 3, To: 5}, {Slot: 150, From: 4, To: 1}, {Slot: 9000, From: 1, To: 2}}
	c, err := newLocalCluster(owners, moves)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := c.layout.Texts(), []string{"0-99 200-8999", "100-199", "9000-16383"}; !slices.Equal(got, want) || c.added != 2 {
		t.Errorf("the nodes start with %q, and %d join; want %q and 2", got, c.added, want)
	}
	want := []rebalance.SlotMove{{Slot: 5, From: 0, To: 4}, {Slot: 150, From: 1, To: 2}, {Slot: 9000, From: 2, To: 3}}
	got := slices.SortedFunc(c.plan(moves).Slots(), func(a, b rebalance.SlotMove) int { return int(a.Slot) - int(b.Slot) })
	if !slices.Equal(got, want) {
		t.Errorf("the local moves are %v, want %v", got, want)
	}
}

func TestEverySlotMovesInClustersOfAnySize(t *testing.T) {
	for _, test := range []struct{ from, to, nodes, added int }{{1, 2, 1, 1}, {4, 4, 4, 0}, {40, 60, 8, 4}, {40, 20, 8, 0}} {
		owners := slot.Even(slot.DefaultCount, make([]slot.Node, test.from))
		var moves []rebalance.SlotMove
		for s := range slot.Slot(1000) {
			if m := (rebalance.SlotMove{Slot: 16 * s, From: owners.Owner(16 * s), To: int(s) % test.to}); m.From != m.To {
				moves = append(moves, m)
			}
		}
		c, err := newLocalCluster(owners, moves)
		if err != nil {
			t.Fatal(err)
		}
		if moved := c.plan(moves).Len(); moved != len(moves) || len(c.layout.Nodes) != test.nodes || c.added != test.added {
			t.Errorf("%+v: %d of %d slots move among %d + %d nodes", test, moved, len(moves), len(c.layout.Nodes), c.added)
		}
	}
}
