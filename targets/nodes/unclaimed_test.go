package nodes

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes/scripted"
)

// The source and a third node hear of the destination's claims only at their third CLUSTER NODES.
func TestNodesThatKeepTheMarkAreToldAfterGossip(t *testing.T) {
	for version, wantEarly := range map[string]bool{"7.0.12": true, "7.0.15": false, "7.2.3": false, "7.2.4": true, "8.0.13": true} {
		var mu sync.Mutex
		var looks [3]int
		var told, early bool
		id := func(node int) string { return fmt.Sprintf("%040d", node) }
		c := scripted.Start(t, 3, func(node int, words []string) []byte {
			mu.Lock()
			defer mu.Unlock()
			switch {
			case words[0] == "INFO":
				return resp.AppendBulk(nil, []byte("redis_version:"+version+"\r\n"))
			case words[0] != "CLUSTER":
				return scripted.Unknown(words)
			case words[1] == "SETSLOT":
				told, early = true, early || looks[node] < 3
				return scripted.OK()
			case words[1] != "NODES":
				return scripted.Unknown(words)
			}
			slots := []string{"0-99", "100-199", "200-16383"}
			if looks[node]++; looks[node] >= 3 {
				slots[0], slots[1] = "2-99", "0-1 100-199"
			}
			var text []byte
			for i := range slots {
				flags := map[bool]string{true: "myself,master", false: "master"}[i == node]
				text = fmt.Appendf(text, "%s 127.0.0.1:%d@1 %s - 0 0 %d connected %s\n", id(i), 1+i, flags, 1+i, slots[i])
			}
			return resp.AppendBulk(nil, text)
		})
		n := New(Options{Cluster: true}, c.Nodes)
		m := n.plainMover(n.all(), targets.Migration{})
		m.nodes[1].ID = id(1)
		m.sources = map[int]sourceTraits{0: m.nodes[0].sourceTraits(t.Context())}
		var yielded atomic.Bool
		m.endTurn = func() { yielded.Store(true) }
		_, err := m.announce(t.Context(), []targets.Move{{Slot: 0, To: 1}, {Slot: 1, To: 1}})
		n.Close()
		if err != nil || !told || early != wantEarly {
			t.Errorf("Redis %s: a node was told before it had heard: %t (%v)", version, early, err)
		}
		if yielded.Load() == wantEarly {
			t.Errorf("Redis %s: another source got the turn: %t; want that only during a wait", version, yielded.Load())
		}
	}
}

// The node names the old owner three times, and then the new one.
func TestRedirectsSpareClusterNodes(t *testing.T) {
	owner := slot.Node{ID: fmt.Sprintf("%040d", 2), Host: "127.0.0.1", Port: 2}
	for name, c := range map[string]struct {
		before, after string
		views         int64
	}{
		"source":          {"ASK 77 127.0.0.1:2", "MOVED 77 127.0.0.1:2", 0},
		"third node":      {"MOVED 77 127.0.0.1:1", "MOVED 77 127.0.0.1:2", 1},
		"other addresses": {"MOVED 77 old.example:1", "MOVED 77 new.example:2", 2},
		"no permission":   {"NOPERM no", "NOPERM no", 4},
	} {
		var asked, views atomic.Int64
		servers := scripted.Start(t, 1, func(_ int, words []string) []byte {
			if words[0] == "EXISTS" && slot.Of([]byte(words[1])) == 77 {
				return resp.AppendError(nil, map[bool]string{true: c.before, false: c.after}[asked.Add(1) <= 3])
			}
			if words[0] != "CLUSTER" || words[1] != "NODES" {
				return scripted.Unknown(words)
			}
			views.Add(1)
			slots := map[bool][]any{true: {"0-77", "78-16383"}, false: {"0-76", "77-16383"}}[asked.Load() <= 3]
			return resp.AppendBulk(nil, fmt.Appendf(nil, "%040d 127.0.0.1:1@1 myself,master - 0 0 1 connected %s\n%s 127.0.0.1:2@1 master - 0 0 2 connected %s\n",
				1, slots[0], owner.ID, slots[1]))
		})
		n := New(Options{Cluster: true}, servers.Nodes)
		heard := n.node(0).hasHeard(77, owner)
		got := [4]bool{heard(t.Context()), heard(t.Context()), heard(t.Context()), heard(t.Context())}
		n.Close()
		if got != [4]bool{3: true} || views.Load() != c.views {
			t.Errorf("%s: heard %v with %d CLUSTER NODES, want only the last with %d", name, got, views.Load(), c.views)
		}
	}
}
