package foreignmoves

import (
	"slices"
	"testing"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

func TestEachServerThatJoinsIsToldOnce(t *testing.T) {
	node := func(id string) slot.Node { return slot.Node{ID: id, Host: id, Port: 1} }
	var told []string
	w := &Watch{Joined: func(addr string) { told = append(told, addr) }}
	w.target.Topology = &slot.Topology{Nodes: []slot.Node{node("a")}}
	w.tellJoined(&clusternodes.View{Primaries: []clusternodes.Primary{{Node: node("a")}}, Replicas: []clusternodes.Replica{{Node: node("b")}}})
	for range 2 { // b has taken over
		w.tellJoined(&clusternodes.View{
			Primaries: []clusternodes.Primary{{Node: node("b")}, {Node: node("c")}},
			Replicas:  []clusternodes.Replica{{Node: node("a")}, {Node: node("d")}},
		})
	}
	if want := []string{"c:1", "d:1"}; !slices.Equal(told, want) {
		t.Errorf("told %q, want %q", told, want)
	}
}
