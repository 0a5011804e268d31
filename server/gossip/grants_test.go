package gossip

import (
	"testing"

	"slotbench/internal/redis/slot"
)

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
			source.must(source.Grant(source.local(), target.id(), slots))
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
				if source.Grant(source.local(), w.nodes[2].id(), slots) == nil {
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
	source.must(source.Grant(source.local(), w.nodes[1].id(), []slot.Slot{3}))
	if took := w.until("the grant ends", func() bool { return !source.Undecided(3) }); took < GrantMillis || took > GrantMillis+1000 {
		t.Errorf("the grant ended after %d ms, want soon after %d", took, GrantMillis)
	}
}
