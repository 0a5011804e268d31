package gossip

import (
	"errors"
	"slices"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// TestMigrationOfASlot sends the four SETSLOT commands of a migration, as
// redis-cli does.
func TestMigrationOfASlot(t *testing.T) {
	w := cluster(t, 3, 1)
	from, to := w.nodes[0], w.nodes[1]
	from.keys[7] = true
	order := func(s *server, change func(*topology.Map) (*topology.Map, error)) error {
		err := s.ChangeSlots(s.local(), change)
		s.act()
		return err
	}
	assign := func(hasKeys bool) func(*topology.Map) (*topology.Map, error) {
		return func(m *topology.Map) (*topology.Map, error) { return m.Assign(7, to.id(), hasKeys) }
	}
	to.must(order(to, func(m *topology.Map) (*topology.Map, error) { return m.Import(7, from.id()) }))
	from.must(order(from, func(m *topology.Map) (*topology.Map, error) { return m.Migrate(7, to.id()) }))
	w.run(5000)
	if r := from.Map().Route(7); r.Kind != topology.Migrating {
		t.Errorf("at the source, the slot's route is %v, want Migrating", r)
	}
	if r := to.Map().Route(7); r.Kind != topology.Importing {
		t.Errorf("at the destination, the slot's route is %v, want Importing", r)
	}
	if err := order(from, assign(true)); err == nil {
		t.Error("assigning away a slot that still has keys succeeded; want an error")
	}
	delete(from.keys, 7)
	epoch := to.self.epoch
	to.must(order(to, assign(false)))
	if to.self.epoch <= epoch || to.self.epoch != to.currentEpoch {
		t.Errorf("the destination's epoch went from %d to %d; want it to rise and equal the current epoch %d", epoch, to.self.epoch, to.currentEpoch)
	}
	from.must(order(from, assign(false)))
	w.until("all nodes know the new owner", func() bool { return w.agree() && w.nodes[5].Map().Owner(7) == w.nodes[5].Map().Owner(6000) })
	if len(from.Map().Opened())+len(to.Map().Opened()) != 0 {
		t.Error("the slot is still open")
	}
	replica := w.nodes[3]
	if err := order(replica, assign(false)); err == nil || err.Error() != "Please use SETSLOT only with masters." {
		t.Errorf("SETSLOT at a replica: %v", err)
	}
	if err := order(from, func(m *topology.Map) (*topology.Map, error) { return m.Migrate(0, replica.id()) }); err == nil || err.Error() != "Target node is not a master" {
		t.Errorf("SETSLOT MIGRATING to a replica: %v", err)
	}
}

// In TestLostSlot, a node's slots are claimed by another node under a newer
// epoch. The node must delete the keys of a slot that it loses. When it loses
// its last slot, it must keep the keys and become a replica of the other node.
func TestLostSlot(t *testing.T) {
	w := cluster(t, 3, 1)
	loser, winner, successor := w.nodes[0], w.nodes[1], w.nodes[3]
	loser.keys[7] = true
	claim := func(slots ...slot.Slot) {
		for _, s := range slots {
			winner.own(s, winner.self)
		}
		winner.takeNewEpoch()
		winner.announce()
		winner.act()
	}
	claim(7, 8)
	w.until("all nodes know the new owner", w.agree)
	if !slices.Equal(loser.lost, []slot.Slot{7}) {
		t.Errorf("the keys of the slots %v were deleted, want 7, the only one with keys", loser.lost)
	}
	var rest []slot.Slot
	for s := range each(loser.self.slots) {
		rest = append(rest, s)
	}
	claim(rest...)
	w.until("the loser and its replica follow the winner", func() bool {
		return w.agree() && loser.self.of != nil && loser.self.of.id == winner.id() && successor.self.of.id == winner.id()
	})
	if len(loser.lost) != 1 || successor.copies != "7001" {
		t.Errorf("the keys of the slots %v were deleted, want only 7; the replica replicates from %q, want 7001", loser.lost, successor.copies)
	}
}

// TestForget checks that gossip does not bring back a forgotten node for a
// minute.
func TestForget(t *testing.T) {
	w := cluster(t, 3, 1)
	gone := w.nodes[5]
	gone.kill()
	w.nodes[0].must(w.nodes[0].Forget(w.nodes[0].local(), gone.id()))
	w.run(20_000)
	for i, s := range w.nodes[:5] {
		if _, known := s.byID[gone.id()]; known {
			t.Errorf("node %d still knows the node that node 0 has forgotten", i)
		}
		s.must(s.Forget(s.local(), gone.id())) // redis-cli sends CLUSTER FORGET to each node
	}
	gone.revive()
	w.run(20_000)
	if _, known := w.nodes[0].byID[gone.id()]; known {
		t.Error("a forgotten node was re-added within a minute")
	}
	for _, refused := range []struct{ id, want string }{
		{w.nodes[0].id(), "I tried hard but I can't forget myself..."},
		{"nobody", "Unknown node nobody"},
	} {
		if err := w.nodes[0].Forget(w.nodes[0].local(), refused.id); err == nil || err.Error() != refused.want {
			t.Errorf("FORGET %s: %v, want %s", refused.id, err, refused.want)
		}
	}
	if err := w.nodes[3].Forget(w.nodes[3].local(), w.nodes[0].id()); err == nil || err.Error() != "Can't forget my master!" {
		t.Errorf("FORGET of a replica's own primary: got %v, want a refusal", err)
	}
}

func TestReset(t *testing.T) {
	w := cluster(t, 3, 1)
	s := w.nodes[3]
	s.keys[9] = true
	id := s.id()
	s.must(s.Reset(s.local(), false, ""))
	if s.id() != id || len(s.Members()) != 1 || !s.self.is(Primary) || s.copies != "" || s.keys[9] || s.currentEpoch == 0 {
		t.Errorf("after a soft reset: %+v", s.Members())
	}
	other := "ffffffffffffffffffffffffffffffffffffffff"
	s.must(s.Reset(s.local(), true, other))
	if s.id() != other || s.currentEpoch != 0 || s.self.epoch != 0 {
		t.Errorf("after a hard reset: id %s, epochs %d and %d", s.id(), s.currentEpoch, s.self.epoch)
	}
	w.nodes[1].keys[6000] = true
	if err := w.nodes[1].Reset(w.nodes[1].local(), false, ""); err == nil {
		t.Error("Reset succeeded on a primary with keys; want an error")
	}
}

func TestPublish(t *testing.T) {
	w := cluster(t, 3, 1)
	w.nodes[0].Publish(w.nodes[0].local(), []byte("news"), []byte("1"), false)
	w.nodes[3].Publish(w.nodes[3].local(), []byte("shard"), []byte("2"), true)
	w.nodes[0].act()
	w.nodes[3].act()
	for i, s := range w.nodes {
		if got := len(s.heard); got != 1 {
			t.Errorf("node %d received %d messages, want 1", i, got)
		}
	}
	if heard := w.nodes[0].heard; len(heard) != 1 || !heard[0].Shard || string(heard[0].Channel) != "shard" {
		t.Errorf("the primary received %v, want only the shard message", heard)
	}
}

func TestImportsBeforeOneTakeShareAMessage(t *testing.T) {
	w := cluster(t, 3, 0)
	from, to := w.nodes[0], w.nodes[1]
	before := to.Stats().Sent[Pong]
	for s := range slot.Slot(8) {
		if err := errors.Join(
			to.ChangeSlots(to.local(), func(m *topology.Map) (*topology.Map, error) { return m.Import(s, from.id()) }),
			to.ChangeSlots(to.local(), func(m *topology.Map) (*topology.Map, error) { return m.Assign(s, to.id(), false) }),
		); err != nil {
			t.Fatal(err)
		}
	}
	effects := to.Take()
	if sent := to.Stats().Sent[Pong] - before; sent != 2 || len(effects.Send) != 2 || !effects.Save {
		t.Fatalf("%d pongs for two other nodes, and Save is %t", sent, effects.Save)
	}
	if claimed := effects.Send[0].Message.Slots; !claimed.Has(0) || !claimed.Has(7) {
		t.Error("the message lacks imported slots")
	}
}
