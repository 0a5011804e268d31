package foreignmoves

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/slot"
)

func TestSlotsOfEachNodeAroundAMigration(t *testing.T) {
	text := func(owners *slot.Topology) string {
		slots := map[string]int{}
		for i, node := range owners.Nodes {
			slots[node.ID] = owners.Slots(i)
		}
		return fmt.Sprint(slots)
	}
	for _, c := range []struct{ name, views, want string }{
		{"to a new node", "0-6|7-8; =; 0-6|7-8|; 1-6|7-8|0; 3-6|7-8|0-2; =", "map[a:7 b:2 c:0] map[a:4 b:2 c:3]"},
		{"after a failover", "0-6|7-8|of a; =; of c|7-8|0-6; =; of c|6-8|0-5; =", "map[b:2 c:7] map[b:3 c:6]"},
		{"emptied and removed", "0-6|7-8; =; 0-7|8; 0-8|of a; 0-8; =", "map[a:7 b:2] map[a:9]"},
		{"a view lacks a slot", "0-6|7-8; =; 1-6|7-8; 2-6|0,7-8; 2-6|0-1,7-8; =", "map[a:7 b:2] map[a:5 b:4]"},
		{"a failover follows", "0-6|7-8|of b; =; 1-6|0,7-8|of b; 1-6|of c|0,7-8; =", "map[a:7 b:2] map[a:6 b:3]"},
	} {
		e := migrationsIn(c.views, true)[0].Extent()
		if got := text(e.Before) + " " + text(e.After); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
