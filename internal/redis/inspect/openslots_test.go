package inspect

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
)

// TestOpenSlotsAsksEveryPrimary opens a slot between two nodes, neither of
// which is in the URL. OpenSlots finds the slot only if it asks every primary.
func TestOpenSlotsAsksEveryPrimary(t *testing.T) {
	t.Parallel()
	var conns peer.Cluster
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
	conns.Meet()
	conns[1].Text("cluster", "setslot", "30", "importing", a.ID)
	open, dragonfly, err := (Cluster{"redis://" + a.Addr(), Access{}}).OpenSlots(context.Background(), topology)
	if want := []clusternodes.Open{{Slot: 30, From: a.ID, To: b.ID}}; err != nil || dragonfly || !slices.Equal(open, want) {
		t.Errorf("OpenSlots returned %v, %v, %v; want %v", open, dragonfly, err, want)
	}
	topology.Nodes = append(topology.Nodes, slot.Node{ID: "gone", Host: "127.0.0.1", Port: 1})
	if open, _, err = (Cluster{"redis://" + a.Addr(), Access{}}).OpenSlots(context.Background(), topology); len(open) != 1 || err == nil || !strings.Contains(err.Error(), "127.0.0.1:1: ") {
		t.Errorf("with an unreachable node: got %v, %v; want one slot and an error that names the node", open, err)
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
