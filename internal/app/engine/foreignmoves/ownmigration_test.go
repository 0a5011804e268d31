package foreignmoves

import (
	"testing"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

func TestKvrocksShowsOnlyItsHandover(t *testing.T) {
	for name, unseen := range map[string]bool{"kvrocks": true, "redis": false} {
		w := NewWatch(targetstate.Target{About: targets.Description{Product: name}, Topology: slot.NewTopology(slot.DefaultCount, nil)}, 1)
		w.history.log.ask = func() ([]nodes.LoggedMigration, error) { return nil, nil }
		origin := time.Unix(1e9, 0)
		for i, view := range []string{"0-4|5-8", "0-4|5-8", "0-4|5-8 open", "1-4|0,5-8", "1-4|0,5-8"} {
			w.history.add(origin.Add(time.Duration(i)*time.Second), viewOf(view), w.take())
		}
		w.history.finish(false)
		if _, m := w.Migrations()[0].Record(origin, nil); m.Observed.StartUnseen != unseen || (m.Strategy == "") != unseen {
			t.Errorf("%s: strategy %q, %+v", name, m.Strategy, m.Observed)
		}
	}
}
