package watch

import (
	"fmt"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
)

func TestSlotsThatAShardHeld(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	m := newSlotMap(evenTopology(2))
	m.add(slotMove{slot: 0, from: 0, to: 1, began: at(10), ended: at(12)})
	m.Replace(0, 2)
	m.Replace(0, 1) // a primary of another shard has taken a slot, and not the node's place
	m.add(slotMove{slot: 9000, from: 1, to: 2, began: at(20), ended: at(22)})
	m.add(slotMove{slot: 9500, from: 1, to: 2, began: at(30)})
	for _, test := range []struct {
		from, until int64
		node        int
		want        string
	}{
		{1, 9, 0, "[0-8191]"},
		{11, 15, 0, "[0-8191]"},
		{13, 15, 0, "[1-8191]"},
		{13, 21, 0, "[1-8191 9000]"},
		{25, 26, 2, "[1-8191 9000]"},
		{40, 41, 2, "[1-8191 9000 9500]"},
		{40, 41, 1, "[0 8192-8999 9001-16383]"},
	} {
		if got := fmt.Sprint(slot.Ranges(m.Held(at(test.from), at(test.until), test.node))); got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
	if got := fmt.Sprint(slot.Ranges(m.Owned(0))); got != "[1-8191 9000]" || m.PrimaryOf(0) != 2 {
		t.Errorf("node %d owns %s in the end", m.PrimaryOf(0), got)
	}
	if got := fmt.Sprint(slot.Ranges((&Nodes{Slots: m}).HeldBy(2))); got != "[0-8191 9000 9500]" {
		t.Errorf("the shard has held %s", got)
	}
}

// evenTopology returns a topology in which n nodes own equal shares of the slots.
func evenTopology(n int) *slot.Topology {
	nodes := make([]slot.Node, n)
	for i := range nodes {
		nodes[i] = slot.Node{Host: "127.0.0.1", Port: 7000 + i}
	}
	return slot.Even(slot.DefaultCount, nodes)
}
