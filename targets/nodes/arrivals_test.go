package nodes

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

func emptySlot(conn *peer.Conn, s slot.Slot) {
	for i := range keysPerSlot {
		conn.Value("DEL", fmt.Sprintf("{%s}%d", SlotTags()[s], i))
	}
}

func checkLoss(t *testing.T, what string, err error, s slot.Slot) {
	t.Helper()
	want := fmt.Sprintf("slot %d was sent 5 keys, and holds 0 now", s)
	if lost, is := errors.AsType[LostKeysError](err); !is || !strings.Contains(lost.Error(), want) {
		t.Errorf("%s: got %v, want a loss: %s", what, err, want)
	}
}

func TestEmptySlotIsALossOnlyWithEvidence(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis8, "0-99", "100-16383")
	ctx := testkit.Context(t)
	source := conns[0].Text("CLUSTER", "MYID")
	move := func(s slot.Slot, how targets.Migration) error {
		_, err := n.Migrate(ctx, movesOf(0, 1, s), how)
		return err
	}
	// revert does what a claim of the source with a higher epoch would do.
	revert := func(s slot.Slot) {
		conns[0].Text("CLUSTER", "SETSLOT", fmt.Sprint(int(s)), "IMPORTING", conns[1].Text("CLUSTER", "MYID"))
		conns[0].Text("CLUSTER", "SETSLOT", fmt.Sprint(int(s)), "NODE", source)
		testkit.Until(t, "the destination has given way", func() bool {
			view, err := n.View(ctx, 1)
			return err == nil && view.Owner(s) == source
		})
	}
	emptying := func(m targets.Moved) { emptySlot(conns[1], m.Slot) }
	fillSlots(conns[0], 1, 2, 3, 4, 5, 6, 7)

	if err := move(1, targets.Migration{End: emptying}); err != nil {
		t.Errorf("a slot that clients have emptied: %v", err)
	}
	if notes := n.TakeEmptied(); len(notes) != 1 || !strings.Contains(notes[0].Text, "slot 1 was sent 5 keys, and holds 0 now") {
		t.Errorf("a slot that clients have emptied has the notes %v", notes)
	}
	checkLoss(t, "own keys", move(2, targets.Migration{End: emptying, OwnPrefix: "{"}), 2)

	for i := range keysPerSlot {
		conns[0].Value("EXPIRE", fmt.Sprintf("{%s}%d", SlotTags()[3], i), "3600")
	}
	if err := move(3, targets.Migration{End: emptying, OwnPrefix: "{"}); err != nil {
		t.Errorf("own keys that may have expired: %v", err)
	}

	if err := errors.Join(move(4, targets.Migration{}), move(5, targets.Migration{})); err != nil {
		t.Fatal(err)
	}
	revert(4)
	checkLoss(t, "a reverted slot", n.CheckArrivals(ctx), 4)
	if err := n.CheckArrivals(ctx); err != nil {
		t.Errorf("the loss was reported twice: %v", err)
	}
	revert(5)
	checkLoss(t, "a second move of a reverted slot", move(5, targets.Migration{}), 5)

	other := New(Options{Cluster: true}, n.List())
	defer other.Close()
	if err := move(6, targets.Migration{}); err != nil {
		t.Fatal(err)
	}
	if _, err := other.Migrate(ctx, movesOf(1, 0, 6), targets.Migration{}); err != nil {
		t.Fatal(err)
	}
	if err := n.CheckArrivals(ctx); err != nil {
		t.Errorf("a slot that somebody has moved back: %v", err)
	}
}

func TestKeysThatServersMayDropProveNoLoss(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Valkey, "0-99", "100-16383")
	proves := func() bool { return n.slotsWithOwnKeys(testkit.Context(t), movesOf(0, 1, 1), "{")[1] }
	key := "{" + SlotTags()[1] + "}hash"
	conns[0].Value("HSET", key, "field", "value")
	lasting := proves()
	conns[1].Text("CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "allkeys-lru")
	evictable := proves()
	conns[1].Text("CONFIG", "SET", "maxmemory", "0")
	conns[0].Value("HEXPIRE", key, "3600", "FIELDS", "1", "field")
	if expiring := proves(); !lasting || evictable || expiring {
		t.Errorf("a hash proves a loss: %t; if it may be evicted: %t; if its field expires: %t", lasting, evictable, expiring)
	}
}

// After a broken connection, a source repeats its MIGRATE, and meets the keys of the first attempt.
func TestMigrateThatMeetsItsOwnKeysGoesOn(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis7, "0-99", "100-16383")
	fillSlots(conns[0], 1)
	copied := false
	_, err := n.Migrate(testkit.Context(t), movesOf(0, 1, 1), targets.Migration{Pace: func(context.Context, int64) error {
		if !copied {
			copied = true
			conns[0].Text("MIGRATE", "127.0.0.1", fmt.Sprint(n.node(1).Port), "{"+SlotTags()[1]+"}0", "0", "5000", "COPY")
		}
		return nil
	}})
	if got := len(conns[1].Keys()); err != nil || !copied || got != keysPerSlot {
		t.Errorf("%d of %d keys have moved: %v", got, keysPerSlot, err)
	}
}
