package admin

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// pairWithKey returns a cluster of two shards, and the move of a slot that holds a key.
func pairWithKey(t *testing.T, product string, replicas int) (*nodes.Nodes, []targets.Move) {
	testkit.Long(t)
	t.Parallel()
	launched := redistest.LaunchWith(t, redis.LaunchOptions{Product: product, Nodes: 2, Replicas: replicas})
	n, err := redis.Connect(t.Context(), "redis://"+launched.Access().Addrs[0], redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	topology, err := n.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s := slot.Of([]byte("key"))
	from := topology.Owner(s)
	if _, err := n.Do(t.Context(), from, "SET", "key", "value"); err != nil {
		t.Fatal(err)
	}
	return n, []targets.Move{{Slot: s, From: from, To: 1 - from}}
}

func TestNoSlotMovesToANodeThatCannotSave(t *testing.T) {
	for product, strategy := range map[string]targets.Strategy{"redis": targets.KeyByKey, "valkey": targets.Atomic} {
		t.Run(product, func(t *testing.T) {
			n, moves := pairWithKey(t, product, 0)
			sick := peer.Dial(t, n.List()[moves[0].To].Addr())
			sick.FailSave()
			how := targets.Migration{Strategy: strategy}
			if moved, err := n.Migrate(t.Context(), moves, how); len(moved) > 0 || !errors.Is(err, nodes.ErrCannotSave) {
				t.Fatalf("got %d moves and %v, want a refusal", len(moved), err)
			}
			if err := n.CheckOwners(t.Context(), moves); err == nil {
				t.Error("CheckOwners accepts a slot that has not moved")
			}
			sick.Text("CONFIG", "SET", "stop-writes-on-bgsave-error", "no")
			if _, err := n.Migrate(t.Context(), moves, how); err != nil {
				t.Errorf("to a node that accepts writes despite its failed save: %v", err)
			}
			if err := n.CheckOwners(t.Context(), moves); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestNoSlotMovesToAReplicaThatCannotSave(t *testing.T) {
	n, moves := pairWithKey(t, "redis", 1)
	view, err := n.View(t.Context(), moves[0].To)
	if err != nil {
		t.Fatal(err)
	}
	for _, replica := range view.Replicas {
		if replica.Of == view.Myself {
			peer.Dial(t, replica.Addr()).FailSave()
		}
	}
	if _, err := n.Migrate(t.Context(), moves, targets.Migration{}); !errors.Is(err, nodes.ErrCannotSave) {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestDestinationNeedsTheLibraries(t *testing.T) {
	n, moves := pairWithKey(t, "redis", 0)
	load := func(node, result int) {
		code := fmt.Sprintf("#!lua name=shop\nredis.register_function('price', function() return %d end)", result)
		peer.Dial(t, n.List()[node].Addr()).Text("FUNCTION", "LOAD", "REPLACE", code)
	}
	want := func(text string) {
		t.Helper()
		if err := n.CheckDestinations(t.Context(), moves); !strings.Contains(fmt.Sprint(err), text) {
			t.Errorf("got %v, want %s", err, text)
		}
	}
	load(moves[0].From, 1)
	want("(shop)")
	source := peer.Dial(t, n.List()[moves[0].From].Addr())
	source.Text("ACL", "SETUSER", "default", "-function")
	want("INFO counts 0 instead of 1")
	source.Text("ACL", "SETUSER", "default", "+function")
	load(moves[0].To, 2)
	want("(shop)")
	load(moves[0].To, 1)
	want("<nil>")
}
