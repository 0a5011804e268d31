package gossip

import (
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// startWith starts a server with the given file.
func (s *server) startWith(text []byte) {
	s.w.t.Helper()
	f, err := ParseFile(text)
	if err != nil {
		s.w.t.Fatal(err)
	}
	s.Machine = New(Identity{ID: s.id(), Port: s.port, BusPort: s.port + 10000}, s.settings, s.w.seed+77)
	s.must(s.Restore(f))
	s.dead, s.copies = false, ""
}

// TestOldFile checks that a replaced primary that starts with an old file gets
// none of its slots back.
func TestOldFile(t *testing.T) {
	w := cluster(t, 3, 1)
	old, successor := w.nodes[0], w.nodes[3]
	before := old.File().Append(nil)
	old.kill()
	w.until("the replica has the slots", func() bool { return successor.Map().Owns(0) && w.agree() })
	old.startWith(before)
	w.until("the old primary follows its successor", func() bool {
		if !successor.Map().Owns(0) || w.nodes[1].owner(0).id != successor.id() {
			t.Fatal("the node with the old file took slots from their owner")
		}
		if old.Map().Serves() && old.Map().Owns(0) {
			t.Fatal("the old primary serves before it has heard from the other nodes")
		}
		return old.self.is(Replica) && old.self.of.id == successor.id() && w.agree()
	})
}

// TestOldFileAndMovedSlots starts a replaced primary with an old file. It must
// not get back a slot that its successor has given to another node, even if
// that node is unreachable. It may get a slot without an owner, but only under
// its old epoch.
func TestOldFileAndMovedSlots(t *testing.T) {
	w := cluster(t, 3, 1)
	old, to, far, successor := w.nodes[0], w.nodes[1], w.nodes[2], w.nodes[3]
	before := old.File().Append(nil)
	successor.must(successor.Failover(successor.local(), Gently))
	w.until("the replica has the slots", func() bool { return successor.Map().Owns(0) && w.agree() })
	w.run(5000)
	give := func(s *server, moved slot.Slot) {
		s.must(s.ChangeSlots(s.local(), func(m *topology.Map) (*topology.Map, error) { return m.Assign(moved, to.id(), false) }))
	}
	give(successor, 7)
	w.run(5000) // the new owner does not claim the slot yet
	if !successor.unclaimed.Has(7) {
		t.Fatal("the new owner claims the slot before it has received SETSLOT")
	}
	to.must(to.ChangeSlots(to.local(), func(m *topology.Map) (*topology.Map, error) { return m.Import(7, successor.id()) }))
	give(to, 7)
	w.until("all know the slot's owner", w.agree)
	for _, s := range []*server{to, far, successor} {
		s.must(s.ChangeSlots(s.local(), func(m *topology.Map) (*topology.Map, error) { return m.Delete([]slot.Slot{9}) }))
	}
	old.kill()
	to.apart = 1
	old.startWith(before)
	w.until("the old primary has the slot that nobody owned", func() bool {
		if successor.owner(7).id != to.id() || far.owner(7).id != to.id() {
			t.Fatal("the node with the old file took a slot from its owner")
		}
		owner := far.owner(9)
		return owner != nil && owner.id == old.id()
	})
	if epoch := far.owner(9).epoch; epoch != 1 {
		t.Errorf("the old primary claims the slot under epoch %d, want 1 as in its file", epoch)
	}
}

// TestForeignFile checks that a node with the file of another cluster does not
// join this one, and changes nothing in it.
func TestForeignFile(t *testing.T) {
	other := cluster(t, 3, 0)
	foreign := other.nodes[1].File()
	for i := range foreign.Members { // both clusters have the same addresses, as if all machines had been cloned
		foreign.Members[i].ID = "ff" + foreign.Members[i].ID[2:]
		foreign.Members[i].ConfigEpoch += 100
	}
	foreign.CurrentEpoch += 100
	w := cluster(t, 3, 1)
	stray := w.nodes[3]
	stray.kill()
	w.run(10_000)
	before := w.nodes[1].Map().Spans()
	stray.startWith(foreign.Append(nil))
	w.run(30_000)
	for _, s := range w.nodes[:3] {
		if _, known := s.byID[stray.id()]; known {
			t.Errorf("node %s has accepted the node of the other cluster", s.id())
		}
		if len(s.Map().Spans()) != len(before) || s.currentEpoch >= 100 || !s.Map().Serves() {
			t.Errorf("the node of the other cluster changed node %s: epoch %d, serves %t", s.id(), s.currentEpoch, s.Map().Serves())
		}
	}
}
