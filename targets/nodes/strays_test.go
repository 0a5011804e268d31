package nodes

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes/scripted"
)

// The node has keys in a slot of its own, and in the first and last pipeline of the others.
func TestStraysAreCountedWithRests(t *testing.T) {
	held := map[string]int64{"5": 9, "100": 2, "2599": 7}
	servers := scripted.Start(t, 1, func(_ int, words []string) []byte {
		switch {
		case words[0] == "CLUSTER" && words[1] == "COUNTKEYSINSLOT":
			return resp.AppendInt(nil, held[words[2]])
		case words[0] == "CLUSTER" && words[1] == "NODES":
			return resp.AppendBulk(nil, fmt.Appendf(nil, "%040d 127.0.0.1:1@1 myself,master - 0 0 1 connected 0-99\n", 1))
		case words[0] == "INFO":
			return resp.AppendBulk(nil, []byte("redis_version:7.0.15\r\n# Keyspace\r\ndb0:keys=18\r\n"))
		}
		return scripted.Unknown(words)
	})
	n := New(Options{Cluster: true}, servers.Nodes)
	defer n.Close()
	meter := &Meter{owed: time.Millisecond}
	found, err := n.node(0).strays(WithMeter(t.Context(), meter), 0, slices.Collect(slot.In([]slot.Range{{First: 0, Last: 2599}})))
	if want := []Stray{{Slot: 100, Keys: 2}, {Slot: 2599, Keys: 7}}; err != nil || !slices.Equal(found, want) {
		t.Errorf("found %v (%v), want %v", found, err, want)
	}
	if meter.Cost().Rested == 0 {
		t.Error("the node did not get the rest that it was owed")
	}
}
