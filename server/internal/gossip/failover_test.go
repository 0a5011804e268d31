package gossip

import (
	"slices"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// TestMinority separates a primary and its replica from the majority. The
// primary must stop serving, and the replica must not be elected. Both must
// rejoin later.
func TestMinority(t *testing.T) {
	w := cluster(t, 3, 1)
	isolated, successor := w.nodes[0], w.nodes[3]
	isolated.apart, successor.apart = 1, 1
	took := w.until("the minority stops serving", func() bool { return !isolated.Map().Serves() })
	if took < 2000 || took > 4000 {
		t.Errorf("the primary stopped serving after %d ms, with a node timeout of 2000", took)
	}
	w.run(30_000)
	if !successor.self.is(Replica) || successor.Map().Serves() {
		t.Error("a replica was elected by a minority")
	}
	if w.nodes[1].Map().Serves() {
		t.Error("the majority serves although a third of the slots is out of reach")
	}
	isolated.apart, successor.apart = 0, 0
	w.until("all serve again", w.agree)
	if !isolated.Map().Owns(0) {
		t.Error("the primary lost its slots although no node could replace it")
	}
}

// In TestStaleClaim, a replaced primary returns while its successor is
// unreachable. The other nodes must inform it of the successor.
func TestStaleClaim(t *testing.T) {
	w := cluster(t, 3, 2)
	old, all := w.nodes[0], w.nodes
	old.kill()
	w.until("a replica is elected", func() bool { return w.agree() && all[1].owner(0).id != old.id() })
	owner := all[1].owner(0)
	for _, s := range all {
		if s.id() == owner.id {
			s.apart = 1
		}
	}
	old.revive()
	w.until("the old primary follows its successor", func() bool { return old.self.is(Replica) && old.self.of.id == owner.id })
}

// TestSameEpochs checks that primaries that begin with the same epoch end with
// different ones.
func TestSameEpochs(t *testing.T) {
	w := newWorld(t, 5)
	for i, s := range w.nodes {
		s.must(s.SetConfigEpoch(s.local(), 4))
		s.take(i*3276, i*3276+3275+i/4*4)
	}
	for _, s := range w.nodes[1:] {
		s.meet(w.nodes[0])
	}
	w.until("all epochs differ", func() bool {
		epochs := map[uint64]bool{}
		for _, s := range w.nodes {
			epochs[s.self.epoch] = true
		}
		return len(epochs) == len(w.nodes) && w.agree()
	})
	if last := w.nodes[4]; last.self.epoch != 4 {
		t.Errorf("the node with the greatest id has epoch %d, want it unchanged at 4", last.self.epoch)
	}
}

// TestOrderedFailover checks that a manual failover holds back clients' writes
// until the replica has all data, and no longer.
func TestOrderedFailover(t *testing.T) {
	w := cluster(t, 3, 1)
	primary, replica := w.nodes[0], w.nodes[3]
	primary.offset, replica.offset = 500, 400
	w.run(1000)
	replica.must(replica.Failover(replica.local(), Gently))
	w.run(1000)
	if !primary.paused || !replica.self.is(Replica) {
		t.Fatal("the primary did not pause, or the replica took over before it had all data")
	}
	replica.offset = 500
	took := w.until("the replica is the primary", func() bool { return replica.Map().Owns(0) })
	w.until("all agree", w.agree)
	if took > 100 || primary.paused || primary.self.of == nil || primary.copies != "7003" {
		t.Errorf("failover took %d ms; old primary: paused = %t, replicates from %q; want at most 100 ms, false, 7003", took, primary.paused, primary.copies)
	}
	// If the replica never gets all data, both nodes give up the failover.
	primary.offset = 100
	primary.must(primary.Failover(primary.local(), Gently))
	w.run(4900)
	if !replica.paused {
		t.Error("the pause ended early")
	}
	w.run(300)
	if replica.paused || primary.self.is(Primary) {
		t.Error("the failover did not end after 5 s")
	}
}

func TestForcedFailover(t *testing.T) {
	for mode, alone := range map[FailoverMode]bool{Force: false, Takeover: true} {
		w := cluster(t, 3, 1)
		replica := w.nodes[3]
		if err := w.nodes[0].Failover(w.nodes[0].local(), mode); err == nil {
			t.Error("Failover succeeded on a primary; want an error")
		}
		for _, s := range w.nodes {
			s.apart = 1
		}
		replica.apart = 2
		if !alone {
			w.nodes[1].apart, w.nodes[2].apart = 2, 2
		}
		replica.must(replica.Failover(replica.local(), mode))
		w.until("the replica is the primary", func() bool { return replica.Map().Owns(0) })
		for _, s := range w.nodes {
			s.apart = 0
		}
		w.until("all agree", func() bool {
			return w.agree() && w.nodes[1].Map().Owner(0) == w.nodes[1].Map().Owner(1) && w.nodes[0].self.is(Replica)
		})
	}
}

// TestReplicaMigration checks that a primary that has lost its only replica
// gets one from a primary that has two.
func TestReplicaMigration(t *testing.T) {
	w := cluster(t, 3, 1)
	spare := w.start()
	spare.meet(w.nodes[0])
	w.until("all nodes know the spare node", w.acquainted)
	spare.must(spare.Replicate(spare.local(), w.nodes[1].id()))
	w.until("all agree", w.agree)
	w.nodes[3].kill()
	orphan := w.nodes[2].byID[w.nodes[0].id()]
	w.until("the first primary has no replica", func() bool { return orphan.working(Failed) == 0 })
	w.until("the first primary has a replica again", func() bool { return orphan.working(Failed) == 1 })
	w.run(10_000)
	if w.nodes[2].byID[w.nodes[1].id()].working(Failed) != 1 {
		t.Error("more than one replica moved")
	}
}

// TestNoFailover checks that a replica with the setting NoFailover never begins
// an election. Another replica must be elected, although it has less data.
func TestNoFailover(t *testing.T) {
	w := cluster(t, 3, 2)
	passive := w.nodes[3]
	settings := passive.settings
	settings.NoFailover = true
	passive.Configure(passive.local(), settings)
	passive.offset = 1000
	w.run(3000)
	w.nodes[0].kill()
	w.until("the other replica is elected", func() bool { return w.agree() && w.nodes[6].Map().Owns(0) })
}

// TestChain checks that when a primary becomes a replica, its own replicas
// follow its new primary.
func TestChain(t *testing.T) {
	w := cluster(t, 3, 1)
	middle, last := w.start(), w.start()
	middle.meet(w.nodes[0])
	last.meet(w.nodes[0])
	w.until("all nodes know the new nodes", w.acquainted)
	last.must(last.Replicate(last.local(), middle.id()))
	w.until("all agree", w.agree)
	middle.must(middle.Replicate(middle.local(), w.nodes[1].id()))
	w.until("both follow the same primary", func() bool { return last.self.of.id == w.nodes[1].id() && last.copies == "7001" })
}

// In TestSuccessorLearnedFromOldPrimary, a node cannot reach a new primary. The
// old primary must inform this node of the new one. At no time may the slots be
// without an owner in the node's records.
func TestSuccessorLearnedFromOldPrimary(t *testing.T) {
	w := cluster(t, 5, 1)
	old, successor, far := w.nodes[0], w.nodes[5], w.nodes[1]
	w.cut = [2]*server{successor, far}
	successor.must(successor.Failover(successor.local(), Gently))
	w.until("the cut-off node learns of the successor", func() bool {
		if far.unowned > 0 {
			t.Fatal("some slots lost their owner during the failover")
		}
		return far.owner(0).id == successor.id() && far.byID[old.id()].is(Replica)
	})
}

// In TestVotesCountOnce, a replica wins an election and later becomes a replica
// again. It must not use its old votes for another takeover.
func TestVotesCountOnce(t *testing.T) {
	w := cluster(t, 3, 1)
	a, b := w.nodes[0], w.nodes[3]
	b.must(b.Failover(b.local(), Force))
	w.until("b is elected", func() bool { return b.self.is(Primary) && a.self.is(Replica) })
	a.must(a.Failover(a.local(), Takeover))
	w.until("a has taken over", func() bool { return b.self.is(Replica) && a.self.is(Primary) })
	b.apart = 1
	b.must(b.Failover(b.local(), Force))
	w.run(4000)
	if b.self.is(Primary) {
		t.Error("the replica took over without a new vote")
	}
}

// In TestInterruptedImport, a primary fails while another node imports a slot
// from it. The importing node must accept the failed primary's successor as the
// slot's owner, and must keep the slot open.
func TestInterruptedImport(t *testing.T) {
	w := cluster(t, 3, 1)
	source, importer, successor := w.nodes[0], w.nodes[1], w.nodes[3]
	importer.must(importer.ChangeSlots(importer.local(), func(m *topology.Map) (*topology.Map, error) { return m.Import(7, source.id()) }))
	source.kill()
	w.until("all serve again", func() bool { return successor.Map().Owns(7) && w.agree() })
	if r := importer.Map().Route(7); r.Kind != topology.Importing {
		t.Errorf("the slot's route is %v, want Importing: only an operator may end the import", r)
	}
}

// TestRank checks the order in which replicas begin their elections: by
// replication offset, and then by id.
func TestRank(t *testing.T) {
	w := cluster(t, 3, 3)
	w.nodes[6].offset, w.nodes[9].offset = 20, 20
	w.run(5000)
	for i, want := range map[int]int{6: 0, 9: 1, 3: 2} {
		w.nodes[i].begin(w.nodes[i].local())
		if got := w.nodes[i].rank(); got != want {
			t.Errorf("node %d has rank %d, want %d", i, got, want)
		}
	}
	w.nodes[0].kill()
	w.until("the replica with rank 0 is elected", func() bool { return w.nodes[6].Map().Owns(0) })
}

// In TestElectionsOfSeveralPrimaries, several primaries fail together. The
// elections for them must be held one after the other, since each voter has
// only one vote in an epoch.
func TestElectionsOfSeveralPrimaries(t *testing.T) {
	w := cluster(t, 5, 1)
	first, second := w.nodes[5], w.nodes[6]
	w.until("both replicas know the shard id of the other's primary", func() bool {
		return first.byID[w.nodes[1].id()].shardID == second.self.of.shardID && second.byID[w.nodes[0].id()].shardID == first.self.of.shardID
	})
	if first.self.of.shardID > second.self.of.shardID {
		first, second = second, first
	}
	for _, s := range []*server{first, second} {
		if got := s.failedPrimariesAhead(); got != 0 {
			t.Errorf("failedPrimariesAhead = %d on node %s, want 0 before any failure", got, s.id())
		}
		for _, failed := range w.nodes[:2] {
			s.byID[failed.id()].set(Failed, true)
		}
	}
	if first.failedPrimariesAhead() != 0 || second.failedPrimariesAhead() != 1 {
		t.Errorf("failedPrimariesAhead = %d and %d, want 0 and 1", first.failedPrimariesAhead(), second.failedPrimariesAhead())
	}
	if ahead := second.electionDelay() - first.electionDelay(); ahead != queueMillis {
		t.Errorf("the second replica waits %d ms longer, want %d", ahead, queueMillis)
	}
	w.nodes[0].kill()
	w.nodes[1].kill()
	w.until("all serve again", w.agree)
}

// TestIdlePrimary checks the age at which a replica's data are too old for an
// election. An idle primary sends only pings. So the limit is higher if pings
// are rare.
func TestIdlePrimary(t *testing.T) {
	m := cluster(t, 3, 1).nodes[3].Machine
	m.settings.TimeoutMillis, m.settings.ValidityFactor = 1000, 10
	for _, c := range []struct {
		pingMillis, ageMillis int64
		outdated              bool
	}{
		{10_000, 21_000, false}, {10_000, 21_001, true},
		{60_000, 71_000, false}, {60_000, 71_001, true},
		{1_000, 12_001, true},
	} {
		m.settings.PrimaryPingMillis, m.local.AgeMillis = c.pingMillis, c.ageMillis
		if m.dataTooOld() != c.outdated {
			t.Errorf("ping interval %d ms, data age %d ms: dataTooOld = %v, want the opposite", c.pingMillis, c.ageMillis, !c.outdated)
		}
	}
}

// TestFailoverWaitsForAGrant orders a failover while the primary does not know whether
// another node has taken a slot. The replica would confirm writes that the slot's new
// owner lacks.
func TestFailoverWaitsForAGrant(t *testing.T) {
	w := cluster(t, 3, 1)
	primary, target, replica := w.nodes[0], w.nodes[1], w.nodes[3]
	w.run(1000)
	primary.granting = true
	replica.must(replica.Failover(replica.local(), Gently))
	w.run(2000)
	if !replica.self.is(Replica) {
		t.Fatal("the replica took over during the grant")
	}
	if _, err := target.TakeSlots(target.local(), []slot.Slot{5}); err != nil {
		t.Fatal(err)
	}
	w.until("the primary learns of the new owner", func() bool { return !primary.Map().Owns(5) })
	primary.granting = false
	w.until("the replica is the primary", func() bool { return replica.Map().Owns(0) })
	w.until("all agree", w.agree)
	if !target.Map().Owns(5) || primary.self.of == nil {
		t.Errorf("the target owns its slot: %t; the old primary is a replica: %t", target.Map().Owns(5), primary.self.of != nil)
	}
}

// TestPromotedReplicaDeletesDepartedKeys promotes a replica that has keys in two slots
// that its primary has lost. It has missed the deletion of slot 5. The keys of slot 6
// were deleted, and MIGRATE has brought new ones since.
func TestPromotedReplicaDeletesDepartedKeys(t *testing.T) {
	w := cluster(t, 3, 1)
	target, replica := w.nodes[1], w.nodes[3]
	replica.keys = map[slot.Slot]bool{4: true, 5: true, 6: true}
	if _, err := target.TakeSlots(target.local(), []slot.Slot{5, 6}); err != nil {
		t.Fatal(err)
	}
	w.until("all agree", w.agree)
	delete(replica.keys, 6)
	w.run(200)
	replica.keys[6] = true
	if len(replica.lost) > 0 {
		t.Fatalf("the replica deleted the keys of slots %v by itself", replica.lost)
	}
	w.nodes[0].kill()
	w.until("the replica is the primary", func() bool { return replica.Map().Owns(0) })
	if !slices.Equal(replica.lost, []slot.Slot{5}) {
		t.Errorf("deleted the keys of slots %v, want slot 5", replica.lost)
	}
}
