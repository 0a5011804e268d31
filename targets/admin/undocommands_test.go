package admin

import (
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/testkit"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

func TestLibraryIsRemovedAfterAFailover(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	ctx := t.Context()
	cluster := redistest.LaunchWith(t, redis.LaunchOptions{Nodes: 3, Replicas: 1})
	members, err := Members(ctx, cluster)
	if err != nil {
		t.Fatal(err)
	}
	before, err := cluster.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	load := []string{"FUNCTION", "LOAD", "#!lua name=shop\nredis.register_function('price', function() return 1 end)"}
	if _, err := cluster.Command(ctx, 0, load...); err != nil {
		t.Fatal(err)
	}
	if err := cluster.Failover(ctx, 0); err != nil {
		t.Fatal(err)
	}
	changes := &RunChanges{
		Servers:  lists.Map(members, serverBefore),
		Commands: []UndoCommand{{Server: before.Nodes[0].ID, Words: []string{"FUNCTION", "DELETE", "shop"}}},
	}
	if o := UndoCommands(ctx, cluster, changes); !o.Left.Empty() {
		t.Fatalf("the library is left: %v", o.Stuck)
	}
	after, err := cluster.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := cluster.Command(ctx, after.Owner(before.Owned(0)[0].First), load...); err != nil {
		t.Errorf("the new primary still has the library: %v", err)
	}
}
