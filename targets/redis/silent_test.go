package redis_test

import (
	"strings"
	"syscall"
	"testing"

	goredis "github.com/redis/go-redis/v9"

	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// TestMigrateWithASilentReplica suspends a replica. Valkey changes the state of
// a slot only when its replicas have acknowledged the change. Otherwise it
// replies NOREPLICAS after two seconds. Slots that move together must wait for
// that timeout only once. Slots that were not yet marked as moving need no
// cleanup.
func TestMigrateWithASilentReplica(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.LaunchWith(t, redis.LaunchOptions{Product: "valkey", Nodes: 2, Replicas: 1})
	ctx := testkit.Context(t)
	replicas, err := c.(targets.ReplicasLister).Replicas(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, replica := range replicas {
		if replica.Of != 1 {
			continue
		}
		client := goredis.NewClient(&goredis.Options{Addr: replica.Addr})
		defer client.Close()
		text, err := client.Info(ctx, "server").Result()
		if err != nil {
			t.Fatal(err)
		}
		pid := int(serverinfo.Parse(text).Int("process_id"))
		if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = syscall.Kill(pid, syscall.SIGCONT) }() // ignore the error: the process may have ended
	}
	var moves []targets.Move
	for s := range slot.Slot(40) {
		moves = append(moves, targets.Move{Slot: s, From: 0, To: 1})
	}
	moved, err := c.Migrate(ctx, moves, targets.Migration{})
	if len(moved) != 0 || err == nil || !strings.Contains(err.Error(), "NOREPLICAS") || strings.Contains(err.Error(), "could not be closed") {
		t.Errorf("Migrate moved %d slots, error %v; want no slots, a NOREPLICAS error and no failed cleanup", len(moved), err)
	}
	checkNothingOpen(t, c)
}
