package nodes

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/targets"
	"slotbench/targets/nodes/scripted"
)

// TestSetSlotsStopsAfterTheFirstRefusal uses a node that refuses the first slot
// because its replicas do not answer. The other slots must not be sent.
func TestSetSlotsStopsAfterTheFirstRefusal(t *testing.T) {
	var asked atomic.Int32
	c := scripted.Start(t, 1, func(_ int, words []string) []byte {
		if words[0] != "CLUSTER" {
			return scripted.Unknown(words)
		}
		if asked.Add(1) == 2 {
			return scripted.OK()
		}
		return resp.AppendError(nil, "NOREPLICAS Not enough good replicas to write.")
	})
	n := New(Options{Cluster: true}, c.Nodes)
	defer n.Close()
	moves := []targets.Move{{Slot: 1}, {Slot: 2}, {Slot: 3}}
	for i, want := range []struct{ failed, asked int }{{0, 1}, {1, 4}} {
		failed, err := n.all()[0].setSlots(context.Background(), moves, "STABLE")
		if failed != want.failed || int(asked.Load()) != want.asked || err == nil || !strings.Contains(err.Error(), noReplicas) {
			t.Errorf("call %d: slot %d failed (%v) after %d commands, want %+v", i, failed, err, asked.Load(), want)
		}
	}
}
