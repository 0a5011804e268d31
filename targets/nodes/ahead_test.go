package nodes

import (
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

func TestOnlyLastingChecksAreMadeAhead(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis7, "0-8000", "8001-16383")
	ctx, how := testkit.Context(t), targets.Migration{Strategy: targets.KeyByKey}
	checksRights := func(ahead, due targets.Move) bool {
		n.CheckAhead(ctx, []targets.Move{ahead}, how.Strategy)
		conns[0].Text("CONFIG", "RESETSTAT")
		if _, err := n.Migrate(ctx, []targets.Move{due}, how); err != nil {
			t.Fatal(err)
		}
		return strings.Contains(conns[0].Text("INFO", "commandstats"), "cmdstat_discard")
	}
	if checksRights(targets.Move{Slot: 1, To: 1}, targets.Move{Slot: 1, To: 1}) {
		t.Error("the rights were checked again when the move was due")
	}
	if !checksRights(targets.Move{Slot: 2, To: 1}, targets.Move{Slot: 3, To: 1}) {
		t.Error("the checks of one move were taken for another")
	}

	moves := []targets.Move{{Slot: 4, To: 1}}
	n.CheckAhead(ctx, moves, how.Strategy)
	conns[1].Text("CLUSTER", "SETSLOT", "4", "IMPORTING", conns[0].Text("CLUSTER", "MYID"))
	if _, err := n.Migrate(ctx, moves, how); err == nil || !strings.Contains(err.Error(), "open already") {
		t.Errorf("a slot that somebody has opened since: %v", err)
	}
}
