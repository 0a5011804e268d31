package redis_test

import (
	"strings"
	"testing"

	goredis "github.com/redis/go-redis/v9"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/redis/redistest"
)

// TestForbiddenKeyAfterEmptySlots checks that no slot moves if the ACL forbids a
// key of the last one, however many empty slots come before it.
func TestForbiddenKeyAfterEmptySlots(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c, ctx := redistest.Launch(t, 2), testkit.Context(t)
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	const key = "b"
	last := slot.Of([]byte(key))
	from := topology.Owner(last)
	client := goredis.NewClient(&goredis.Options{Addr: topology.Nodes[from].Addr()})
	defer client.Close()
	for _, command := range [][]any{{"SET", key, "v"}, {"ACL", "SETUSER", "default", "resetkeys", "~other:*"}} {
		if err := client.Do(ctx, command...).Err(); err != nil {
			t.Fatal(err)
		}
	}
	var moves []targets.Move
	for s := last - 600; s <= last; s++ {
		moves = append(moves, targets.Move{Slot: s, From: from, To: 1 - from})
	}
	moved, err := c.Migrate(ctx, moves, targets.Migration{})
	if len(moved) != 0 || err == nil || !strings.Contains(err.Error(), "ACL SETUSER default") {
		t.Errorf("Migrate moved %d slots, error %v; want no slots, and the missing rule", len(moved), err)
	}
}
