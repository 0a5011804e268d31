package redis_test

import (
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets/redis"
)

// TestCommandsRunInTheDatabaseOfTheURL keeps an event such as FLUSHDB away from
// database 0.
func TestCommandsRunInTheDatabaseOfTheURL(t *testing.T) {
	ctx := testkit.Context(t)
	addr := peer.Start(t)
	admin := peer.Dial(t, addr)
	admin.Do("MSET", "a", "1", "b", "2")
	c, err := redis.Attach(ctx, "redis://"+addr+"/3", redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ctx)
	for _, command := range []string{"FLUSHDB", "SET c 3"} {
		if _, err := c.Command(ctx, 0, strings.Fields(command)...); err != nil {
			t.Fatal(err)
		}
	}
	if stats, err := c.Stats(ctx); err != nil || stats[0].Keys != 1 || admin.Text("DBSIZE") != "2" {
		t.Errorf("%+v, %v; the server has %s", stats, err, admin.Text("INFO", "keyspace"))
	}
}
