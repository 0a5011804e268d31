package nodes

import (
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

func TestCountingHiddenKeysStopsNoHarmlessMove(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis8, "0-8000", "8001-16383")
	ctx := testkit.Context(t)
	conns[0].Text("SET", "b", "in slot 3300")
	conns[0].Text("DEBUG", "ASM-TRIM-METHOD", "active", "-1") // the source never gets to delete its copy
	conns[1].Text("ACL", "SETUSER", "default", "-cluster|setslot")
	if _, err := n.Migrate(ctx, []targets.Move{{Slot: 3300, To: 1}}, targets.Migration{Strategy: targets.Atomic}); err != nil {
		t.Fatalf("without SETSLOT: %v", err)
	}
	if err := n.refuseHidden(ctx, []targets.Move{{Slot: 3300, From: 1}}, map[int]bool{0: true}); err != nil {
		t.Errorf("on the way back: %v", err)
	}
	conns[0].Await("keys=1,", "INFO", "keyspace")
}
