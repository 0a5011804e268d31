package nodes

import (
	"context"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes/scripted"
)

// TestBigKeysAreNotMoved uses a key that has few bytes, but takes longer to
// move than the node timeout allows. The key must be found, and its slot must
// not move.
func TestBigKeysAreNotMoved(t *testing.T) {
	type held struct {
		kind            string
		bytes, elements int64
	}
	keys := map[string]held{
		"small":       {"string", 100, 0},
		"long string": {"string", 400 << 20, 0},
		"list":        {"list", 9 << 20, 1e9}, // moved in packed form
		"hash":        {"hash", 9 << 20, 1},
		"queue":       {"stream", 80 << 20, 1e6}, // its elements are pending
		"log":         {"stream", 80 << 20, 0},
		"long hash":   {"hash", 9 << 20, 1e9},
	}
	slots := map[string][]string{"5": {"small", "long string"}, "6": {"small", "list", "hash"}, "7": {"long hash"}, "8": nil, "9": {"queue", "log"}}
	product := "redis_version"
	f, n := newAtomicFake(t, true)
	f.Answers(func(node int, words []string) []byte {
		k := keys[words[min(len(words)-1, 1)]]
		switch words[0] {
		case "CLUSTER":
			if words[1] == "GETKEYSINSLOT" {
				return scripted.Fields(slots[words[2]]...)
			}
		case "MEMORY":
			return resp.AppendInt(nil, keys[words[2]].bytes)
		case "TYPE":
			return resp.AppendSimple(nil, k.kind)
		case "HLEN":
			return resp.AppendInt(nil, k.elements)
		case "XINFO":
			return scripted.List(scripted.List(resp.AppendBulk(nil, "pending"), resp.AppendInt(nil, keys[words[2]].elements)))
		case "HSCAN":
			return scripted.List(resp.AppendBulk(nil, "0"), scripted.List())
		case "CONFIG":
			return scripted.Fields("cluster-node-timeout", "3000")
		case "INFO":
			return resp.AppendBulk(nil, product+":7.0.0\r\n")
		}
		return f.answer(node, words)
	})
	ctx := context.Background()
	big, err := n.BigKeys(ctx, []slot.Slot{5, 6, 7, 8, 9})
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]slot.Slot{}
	for _, g := range big {
		found[g.Key] = g.Slot
		if g.Timeout != 3*time.Second || g.Node != f.Nodes[0].Addr() {
			t.Errorf("got %+v, want a timeout of 3s and the address of node 0", g)
		}
	}
	if len(found) != 3 || found["long string"] != 5 || found["long hash"] != 7 || found["queue"] != 9 {
		t.Errorf("got %v, want the long string in slot 5, the long hash in slot 7 and the queue in slot 9", big)
	}
	moves := []targets.Move{{Slot: 6, To: 1}, {Slot: 5, To: 1}}
	if err := n.refuseBigKeys(ctx, moves, nil); err == nil || !strings.Contains(err.Error(), `slot 5 has the key "long string", a string of 419 MB`) || !strings.Contains(err.Error(), "cluster-node-timeout of 3") {
		t.Errorf("got error %v, want one that names the long string and the node timeout", err)
	}
	if err := n.refuseBigKeys(ctx, moves[:1], nil); err != nil {
		t.Error(err)
	}
	product = "slotbench_version" // a server that serves other commands during a MIGRATE
	if found, err := n.BigKeys(ctx, []slot.Slot{5, 7}); err != nil || len(found) != 0 {
		t.Errorf("BigKeys = %v, %v; want no keys and no error", found, err)
	}
}
