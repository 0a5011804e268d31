package redis_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// memberOf returns the role and slots that a server reports for itself.
func memberOf(t *testing.T, c targets.Cluster, id string) targets.Member {
	t.Helper()
	members, err := c.(targets.Restorable).Members(testkit.Context(t))
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(members, func(m targets.Member) bool { return m.ID == id })
	if i < 0 {
		t.Fatalf("%s is not among %+v", id, members)
	}
	return members[i]
}

// TestEmptiedNode moves all slots of a node away and back. With KeepPrimary,
// the node stays a primary. Otherwise it becomes a replica, as is usual in
// Redis, and can be made a primary again.
func TestEmptiedNode(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.Launch(t, 2)
	ctx := testkit.Context(t)
	node, err := c.AddNode(ctx)
	if err != nil {
		t.Fatal(err)
	}
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	id := topology.Nodes[node].ID
	for i := range topology.Nodes { // restore the servers' default setting
		if _, err := c.Command(ctx, i, "CONFIG", "SET", "cluster-allow-replica-migration", "yes"); err != nil {
			t.Fatal(err)
		}
	}
	there := []targets.Move{{Slot: 1, From: 0, To: node}, {Slot: 2, From: 0, To: node}}
	back := []targets.Move{{Slot: 1, From: node, To: 0}, {Slot: 2, From: node, To: 0}}
	for _, keep := range []bool{true, false} {
		for _, moves := range [][]targets.Move{there, back} {
			if moved, err := c.Migrate(ctx, moves, targets.Migration{KeepPrimary: keep}); err != nil || len(moved) != 2 {
				t.Fatalf("keep %v: %v, %v", keep, moved, err)
			}
		}
		if m := memberOf(t, c, id); (m.Of == "") != keep || len(m.Owned) != 0 {
			t.Errorf("keep %v: %+v", keep, m)
		}
		checkNothingOpen(t, c)
	}
	if err := c.(targets.Restorable).Follow(ctx, id, ""); err != nil {
		t.Fatal(err)
	}
	if m := memberOf(t, c, id); m.Of != "" {
		t.Errorf("got %+v after Follow, want a primary", m)
	}
	if moved, err := c.Migrate(ctx, there, targets.Migration{}); err != nil || len(moved) != 2 {
		t.Errorf("Migrate after the node became a primary again = %v, %v; want 2 moved slots", moved, err)
	}
}

// TestCloseSlot ends the move of a slot that a killed program left unfinished.
// All of the slot's keys must then be on one node.
func TestCloseSlot(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.Launch(t, 2)
	ctx := testkit.Context(t)
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	keys := fill(t, clusterClient(t, c), []slot.Slot{5}, 3)[5]
	a, b := topology.Nodes[0], topology.Nodes[1]
	for _, command := range [][]string{
		{"1", "CLUSTER SETSLOT 5 IMPORTING " + a.ID}, {"0", "CLUSTER SETSLOT 5 MIGRATING " + b.ID},
		{"0", "MIGRATE 127.0.0.1 " + strings.Split(b.Addr(), ":")[1] + " " + keys[0] + " 0 5000"},
	} {
		if _, err := c.Command(ctx, int(command[0][0]-'0'), strings.Fields(command[1])...); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.(targets.Restorable).CloseSlot(ctx, 5, a.ID, b.ID); err != nil {
		t.Fatal(err)
	}
	checkNothingOpen(t, c)
	checkCounts(t, c, 0, []slot.Slot{5}, 0)
	checkCounts(t, c, 1, []slot.Slot{5}, 3)
}

// TestCloseSlotWithoutOwner ends moves of slots that no node claims, although
// each node may name another one as the owner. The node with a slot's keys must
// get the slot.
func TestCloseSlotWithoutOwner(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := redistest.Launch(t, 3)
	ctx := testkit.Context(t)
	topology, err := c.Topology(ctx)
	if err != nil {
		t.Fatal(err)
	}
	fill(t, clusterClient(t, c), []slot.Slot{5, 6}, 3)
	ids := []string{topology.Nodes[0].ID, topology.Nodes[1].ID, topology.Nodes[2].ID}
	for i := range 3 {
		if _, err := c.Command(ctx, i, "CLUSTER", "DELSLOTS", "5", "6", "7"); err != nil {
			t.Fatal(err)
		}
	}
	for i, owner := range []int{1, 2, 1} { // no node claims slot 7 for itself
		if _, err := c.Command(ctx, i, "CLUSTER", "SETSLOT", "7", "NODE", ids[owner]); err != nil {
			t.Fatal(err)
		}
	}
	restorable := c.(targets.Restorable)
	for s, way := range map[slot.Slot][2]int{5: {0, 1}, 6: {1, 0}, 7: {1, 0}} {
		if err := restorable.CloseSlot(ctx, s, ids[way[0]], ids[way[1]]); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 3 {
		view, err := c.Command(ctx, i, "CLUSTER", "NODES")
		if err != nil || !strings.Contains(view, " 0-5460") {
			t.Errorf("CLUSTER NODES: got error %v and view %v; want a node with slots 0-5460", err, view)
		}
	}
	checkCounts(t, c, 0, []slot.Slot{5, 6}, 3)
}

// TestMissingPermissionIsNamed uses a user who lacks a permission that
// migrations need. The error must name the missing rule, and no slot may be
// marked as moving.
func TestMissingPermissionIsNamed(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	launched := redistest.Launch(t, 2)
	ctx := testkit.Context(t)
	everywhere := func(words ...string) {
		t.Helper()
		for i := range 2 {
			if _, err := launched.Command(ctx, i, words...); err != nil {
				t.Fatal(err)
			}
		}
	}
	everywhere("ACL", "SETUSER", "mover", "on", ">secret", "~slotbench:*", "&slotbench:*", "+@all")
	c, err := redis.Attach(ctx, "redis://mover:secret@"+launched.Access().Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(context.WithoutCancel(ctx))
	fill(t, clusterClient(t, launched), []slot.Slot{7}, 1)
	for _, test := range []struct{ rule, want string }{
		{"-select", "ACL SETUSER mover +select"},
		{"-restore-asking", "ACL SETUSER mover +restore-asking"},
		{"-asking", "ACL SETUSER mover +asking"},
		{"-migrate", "ACL SETUSER mover +migrate"},
		{"-cluster|setslot", "ACL SETUSER mover +cluster|setslot"},
		{"-@none", "ACL SETUSER mover ~*"}, // the slot contains another user's key
	} {
		if test.rule != "-@none" {
			everywhere("ACL", "SETUSER", "mover", test.rule)
		}
		for name, try := range map[string]func([]targets.Move) error{
			"check":   func(m []targets.Move) error { return c.(targets.MoveChecker).CheckMoves(ctx, m) },
			"migrate": func(m []targets.Move) error { return errorOf(c.Migrate(ctx, m, targets.Migration{})) },
		} {
			if err := try([]targets.Move{{Slot: 7, From: 0, To: 1}}); err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("%s, %s: %v, want %q", test.rule, name, err, test.want)
			}
		}
		everywhere("ACL", "SETUSER", "mover", "+@all")
		checkNothingOpen(t, launched)
	}
	everywhere("ACL", "SETUSER", "mover", "~*")
	if moved, err := c.Migrate(ctx, []targets.Move{{Slot: 7, From: 0, To: 1}}, targets.Migration{}); err != nil || len(moved) != 1 {
		t.Errorf("Migrate with all permissions = %v, %v; want 1 moved slot", moved, err)
	}
}
