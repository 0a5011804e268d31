package gossip

import (
	"math/rand/v2"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// grant allows another server to take slots, and returns the lowest epoch for that.
func (s *server) grant(to *server, slots ...slot.Slot) uint64 {
	s.w.t.Helper()
	least, err := s.Grant(s.local(), to.id(), slots)
	s.must(err)
	return least
}

// TestGrantSurvivesDoubleFault kills both nodes of a handover, and starts the source first.
func TestGrantSurvivesDoubleFault(t *testing.T) {
	slots := []slot.Slot{3, 4, 9}
	restart := func(_, target *server) { target.restart() }
	forget := func(source, target *server) { source.must(source.Forget(source.local(), target.id())) }
	for name, c := range map[string]struct {
		replicas         int
		taken, announced bool
		decide           func(source, target *server) // nil: the source needs no help
		owner            int
	}{
		"taken":              {taken: true, decide: restart, owner: 1},
		"not taken":          {decide: restart},
		"a third node knows": {taken: true, announced: true, owner: 1},
		"target forgotten":   {taken: true, decide: forget},
		"target replaced":    {taken: true, replicas: 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := cluster(t, 3, c.replicas)
			source, target := w.nodes[0], w.nodes[1]
			source.settings.FullCoverage = false
			target.BumpEpoch(target.local())
			w.run(3000)
			source.grant(target, slots...)
			source.kill()
			if !c.announced {
				target.kill()
			}
			if c.taken {
				_, err := target.TakeSlots(target.local(), slots)
				target.must(err)
			}
			target.kill()
			source.restart()
			if c.decide != nil {
				w.run(30_000)
				if m := source.Map(); m.Serves() || m.Why() == "" {
					t.Fatalf("while the outcome is unknown, the source serves: %t, because %q", m.Serves(), m.Why())
				}
				if _, err := source.Grant(source.local(), w.nodes[2].id(), slots); err == nil {
					t.Fatal("the source grants the slots a second time")
				}
				source.restart()
				c.decide(source, target)
			}
			w.until("the source serves", func() bool { return source.Map().Serves() })
			for range 2 { // a target that returns late changes nothing
				if got, want := source.owner(9).id, w.nodes[c.owner].id(); got != want || len(source.File().Grants) > 0 {
					t.Fatalf("owner %s with grants %v, want %s and none", got, source.File().Grants, want)
				}
				target.restart()
				w.run(10_000)
			}
		})
	}
}

// TestGrantOutlastsEarlyAnswers checks that a target's pongs decide nothing while it may
// still take the slots.
func TestGrantOutlastsEarlyAnswers(t *testing.T) {
	w := cluster(t, 3, 0)
	source := w.nodes[0]
	source.grant(w.nodes[1], 3)
	if took := w.until("the grant ends", func() bool { return !source.Undecided(3) }); took < topology.GrantMillis || took > topology.GrantMillis+1000 {
		t.Errorf("the grant ended after %d ms, want soon after %d", took, topology.GrantMillis)
	}
}

// TestGrantsInACircle lets each node hand a slot to the next, with their steps in random
// order and their announcements delayed. Every slot must stay with the node that took it.
func TestGrantsInACircle(t *testing.T) {
	for seed := range uint64(100) {
		w := cluster(t, 3, 0)
		w.run(2000)
		random := rand.New(rand.NewPCG(w.seed, seed))
		var steps [3]int
		var least [3]uint64
		for range 200 {
			i := random.IntN(3)
			source, target, slots := w.nodes[i], w.nodes[(i+1)%3], []slot.Slot{slot.Slot(i * 6000)}
			switch steps[i] {
			case 0, 1:
				target.Await(target.local(), slots)
				epoch, _ := target.BumpEpoch(target.local())
				if seed%2 == 0 {
					source.ObserveEpoch(source.local(), epoch)
				}
			case 2:
				least[i] = source.grant(target, slots...)
			case 3:
				if !target.PrepareClaim(target.local(), least[i]) {
					continue
				}
				_, _ = target.TakeSlots(target.local(), slots)
			default:
				target.act()
			}
			steps[i]++
		}
		w.until("all nodes agree", w.agree)
		for i, s := range w.nodes {
			if got, want := s.owner(slot.Slot(i*6000)).id, w.nodes[(i+1)%3].id(); got != want {
				t.Fatalf("order %d: the slot of node %d is at %s, want %s", seed, i, got, want)
			}
		}
	}
}
