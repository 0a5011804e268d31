package gossip

import (
	"slices"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// restart replaces a server's machine by a new one, which starts from the old
// one's file.
func (s *server) restart() {
	s.w.t.Helper()
	text := s.File().Append(nil)
	s.kill()
	settings := s.settings
	s.Machine = New(Identity{ID: s.id(), Port: s.port, BusPort: s.port + 10000}, settings, s.w.seed+99)
	f, err := ParseFile(text)
	if err != nil {
		s.w.t.Fatalf("%v in\n%s", err, text)
	}
	s.must(s.Restore(f))
	s.dead, s.copies = false, ""
}

// TestRestart checks that a node has the same state after a restart.
func TestRestart(t *testing.T) {
	w := cluster(t, 3, 1)
	primary, replica := w.nodes[0], w.nodes[3]
	primary.must(primary.ChangeSlots(primary.local(), func(m *topology.Map) (*topology.Map, error) { return m.Migrate(7, w.nodes[1].id()) }))
	before := fileOf(primary)
	primary.restart()
	if after := fileOf(primary); after != before {
		t.Errorf("after a restart:\n%s\nwas\n%s", after, before)
	}
	replica.restart()
	w.run(100)
	if replica.copies != "7000" {
		t.Errorf("the restarted replica replicates from %q, want 7000", replica.copies)
	}
	if took := w.until("all serve", w.agree); took < 1900 {
		t.Errorf("the restarted primary served after only %d ms; want it to wait at least 1900, in case it was replaced", took)
	}
}

// TestRemainsAreDeletedAfterACrash kills a node while slots are being migrated
// to it. At its next start, the node must delete the keys it has received. It
// also has a key in slot 8, which was not part of a migration. This slot must
// be marked as importing, so that an operator sees it.
func TestRemainsAreDeletedAfterACrash(t *testing.T) {
	w := newWorld(t, 2)
	a, b := w.nodes[0], w.nodes[1]
	b.take(0, 100)
	a.meet(b)
	w.until("they know each other", func() bool { return w.acquainted() && a.Map().Assigned() == 101 })
	a.Await(a.local(), []slot.Slot{5, 6, 7, 9})
	a.Abandon(a.local(), []slot.Slot{7})
	if _, err := a.TakeSlots(a.local(), []slot.Slot{9}); err != nil {
		t.Fatal(err)
	}
	a.restart()
	w.run(3000) // the data are still loading
	a.restart()
	a.keys = map[slot.Slot]bool{5: true, 7: true, 8: true, 9: true}
	a.Take()
	a.Loaded(a.local())
	if lost := a.Take().Lost; !slices.Equal(lost, []slot.Slot{5, 7}) {
		t.Errorf("deleted the keys of slots %v, want slots 5 and 7", lost)
	}
	if open := a.Map().Opened(); len(open) != 1 || open[0].Slot != 8 || !a.Map().Owns(9) {
		t.Errorf("open slots = %v, owns slot 9 = %t; want only slot 8 open and slot 9 owned", open, a.Map().Owns(9))
	}
	a.keys = map[slot.Slot]bool{7: true}
	w.run(3000)
	if f := a.File(); len(f.Remains) != 1 || f.Remains[0] != (slot.Range{First: 7, Last: 7}) {
		t.Errorf("Remains = %v, want only slot 7", f.Remains)
	}
}

// TestRemainsOutlastAFullDisk checks that a lost slot stays listed while the node's
// data files may still hold its keys.
func TestRemainsOutlastAFullDisk(t *testing.T) {
	w := cluster(t, 3, 0)
	a, b := w.nodes[0], w.nodes[1]
	a.keys = map[slot.Slot]bool{5: true}
	a.unwritable = true
	if _, err := b.TakeSlots(b.local(), []slot.Slot{5}); err != nil {
		t.Fatal(err)
	}
	w.until("the node learns of the new owner", func() bool { return !a.Map().Owns(5) })
	a.keys = nil
	w.run(3000)
	if remains := a.File().Remains; !slices.Equal(remains, []slot.Range{{First: 5, Last: 5}}) {
		t.Errorf("Remains with a full disk = %v, want slot 5", remains)
	}
	a.unwritable = false
	w.run(3000)
	if remains := a.File().Remains; len(remains) > 0 {
		t.Errorf("Remains with room on the disk = %v, want none", remains)
	}
}

// TestAbandonKeepsTheOnlyCopy abandons slots that the node did not await itself, as
// a promoted replica does. It must keep the keys of a slot whose owner has given it
// away or has failed.
func TestAbandonKeepsTheOnlyCopy(t *testing.T) {
	w := cluster(t, 3, 0)
	a, b := w.nodes[0], w.nodes[1]
	kept := func(s slot.Slot) bool {
		all := b.Abandon(b.local(), []slot.Slot{s})
		return all.Has(s)
	}
	err := a.ChangeSlots(a.local(), func(m *topology.Map) (*topology.Map, error) { return m.Delete([]slot.Slot{5}) })
	if err != nil {
		t.Fatal(err)
	}
	w.until("the keys of the unclaimed slot are kept", func() bool { return kept(5) })
	if kept(6) {
		t.Error("the keys of slot 6 are kept, although its owner serves it")
	}
	a.kill()
	w.until("the keys of the failed owner's slot are kept", func() bool { return kept(6) })
}

// In TestSlotsLostDuringLoading, a node receives another node's claim to its
// slot while its data are loading. It must delete the slot's keys only
// afterwards, since its append-only file would miss an earlier deletion.
func TestSlotsLostDuringLoading(t *testing.T) {
	w := cluster(t, 3, 0)
	a, b := w.nodes[0], w.nodes[1]
	a.kill()
	if _, err := b.TakeSlots(b.local(), []slot.Slot{5}); err != nil {
		t.Fatal(err)
	}
	a.restart()
	a.keys = map[slot.Slot]bool{5: true}
	w.until("the node learns of the new owner", func() bool { return !a.Map().Owns(5) })
	w.run(3000)
	if len(a.lost) > 0 {
		t.Errorf("the keys of slots %v were deleted while the data were still loading", a.lost)
	}
	a.keys = map[slot.Slot]bool{5: true, 6: true}
	a.Loaded(a.local())
	if lost, open := a.Take().Lost, a.Map().Opened(); !slices.Equal(lost, []slot.Slot{5}) || len(open) > 0 {
		t.Errorf("lost slots = %v, open slots = %v; want slot 5 lost and none open", lost, open)
	}
}

// fileOf returns a server's file without the fields that change all the time.
func fileOf(s *server) string {
	f := s.File()
	for i := range f.Members {
		k := &f.Members[i]
		k.PingSentMillis, k.PongMillis, k.Linked = 0, 0, false
	}
	return string(f.Append(nil))
}

// TestLoaded starts a node that has keys in two slots that it does not own. It
// must take the slot without an owner, and import the other one.
func TestLoaded(t *testing.T) {
	w := newWorld(t, 2)
	a, b := w.nodes[0], w.nodes[1]
	b.take(0, 100)
	a.meet(b)
	w.until("they know each other", func() bool { return w.acquainted() && a.Map().Assigned() == 101 })
	a.keys = map[slot.Slot]bool{5: true, 200: true}
	a.Loaded(a.local())
	m := a.Map()
	if open := m.Opened(); !m.Owns(200) || m.Assigned() != 102 || len(open) != 1 || open[0].Slot != 5 || open[0].Migrating {
		t.Errorf("owns slot 200 = %t, open slots = %v; want slot 200 owned and only slot 5 importing", m.Owns(200), open)
	}
}
