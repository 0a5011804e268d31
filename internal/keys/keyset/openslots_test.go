package keyset

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/base/suite"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
)

// TestOpenSlotsAsksEveryPrimary opens a slot between two nodes, neither of
// which is in the URL. OpenSlots finds the slot only if it asks every primary.
func TestOpenSlotsAsksEveryPrimary(t *testing.T) {
	suite.Race(t)
	t.Parallel()
	var conns []*peer.Conn
	topology := slot.NewTopology(slot.DefaultCount, nil)
	for range 2 {
		addr := peer.Start(t, "--cluster-enabled", "yes")
		host, portText, _ := net.SplitHostPort(addr)
		port, _ := strconv.Atoi(portText)
		conn := peer.Dial(t, addr)
		conns = append(conns, conn)
		topology.Nodes = append(topology.Nodes, slot.Node{ID: conn.Text("cluster", "myid"), Host: host, Port: port})
	}
	a, b := topology.Nodes[0], topology.Nodes[1]
	conns[0].Text("cluster", "meet", b.Host, strconv.Itoa(b.Port))
	for !strings.Contains(conns[1].Text("cluster", "nodes"), a.ID) { // cannot loop forever, since a peer.Conn has a deadline
		continue
	}
	conns[1].Text("cluster", "setslot", "30", "importing", a.ID)
	open, dragonfly, err := OpenSlots(context.Background(), "redis://"+a.Addr(), Access{}, topology)
	if want := []clustermap.Open{{Slot: 30, From: a.ID, To: b.ID}}; err != nil || dragonfly || !slices.Equal(open, want) {
		t.Errorf("OpenSlots returned %v, %v, %v; want %v", open, dragonfly, err, want)
	}
	topology.Nodes = append(topology.Nodes, slot.Node{ID: "gone", Host: "127.0.0.1", Port: 1})
	if open, _, err = OpenSlots(context.Background(), "redis://"+a.Addr(), Access{}, topology); len(open) != 1 || err == nil || !strings.Contains(err.Error(), "127.0.0.1:1: ") {
		t.Errorf("with an unreachable node: got %v, %v; want one slot and an error that names the node", open, err)
	}
}

// TestDragonflyMigration parses a reply that was recorded from Dragonfly.
func TestDragonflyMigration(t *testing.T) {
	open, err := dragonflyMigration([]any{"out", "node-7502", "FINISHED", int64(1), "0", "[0, 1], [20, 20]"}, "node-7501")
	var slots []slot.Slot
	for _, o := range open {
		slots = append(slots, o.Slot)
		if o.From != "node-7501" || o.To != "node-7502" {
			t.Errorf("got %+v, want a migration from node-7501 to node-7502", o)
		}
	}
	if err != nil || !slices.Equal(slots, []slot.Slot{0, 1, 20}) {
		t.Errorf("got slots %v, %v; want 0, 1 and 20", slots, err)
	}
	if open, err = dragonflyMigration([]any{"in", "node-7501", "SYNC", int64(1), "0", "[5, 5]"}, "node-7502"); err != nil || len(open) != 1 || open[0].From != "node-7501" {
		t.Errorf("got %v, %v; want one slot from node-7501", open, err)
	}
	for _, fields := range [][]any{nil, {"out", "x", "SYNC", int64(1), "0", "[5, 99999]"}} {
		if _, err := dragonflyMigration(fields, "a"); err == nil {
			t.Errorf("the invalid report %v was accepted; want an error", fields)
		}
	}
}

func TestIsEmptyPrimary(t *testing.T) {
	const other = "b h:2@3 master - 0 0 1 connected 0-9\n"
	for own, want := range map[string]bool{
		"a h:1@2 myself,master - 0 0 1 connected\n":           true,
		"a h:1@2 myself,master - 0 0 1 connected [5-<-b]\n":   true,
		"a h:1@2 myself,master - 0 0 1 connected 0-9\n":       false, // the node does not have its successor's state yet
		"a h:1@2 myself,slave b 0 0 1 connected\n":            false,
		"a h:1@2 myself,master - 0 0 1 connected 7 [5-<-b]\n": false,
	} {
		if got := isEmptyPrimary(other + own); got != want {
			t.Errorf("isEmptyPrimary(%q) = %v, want the opposite", own, got)
		}
	}
}
