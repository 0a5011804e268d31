package topology

import (
	"testing"

	"slotbench/internal/redis/slot"
)

// TestFromView checks that the cluster is up or down as the View says, even if
// some slots have no owner.
func TestFromView(t *testing.T) {
	nodes := abc()
	v := View{
		Nodes:  []Node{{Node: nodes[0], Of: "b"}, {Node: nodes[1]}, {Node: nodes[2]}},
		Owners: make([]int16, slot.DefaultCount),
	}
	for s := range v.Owners {
		v.Owners[s] = slot.NoOwner
	}
	v.Owners[1], v.Owners[2] = 1, 2
	m := FromView(v)
	for s, want := range []RouteKind{Unbound, Copied, Moved} {
		if got := m.Route(slot.Slot(s)).Kind; got != want {
			t.Errorf("slot %d: route %d, want %d", s, got, want)
		}
	}
	v.Down = true
	if got := FromView(v).Route(1).Kind; got != Down {
		t.Errorf("route while the cluster is down = %d, want Down", got)
	}
}

// TestImportsWithAReplica checks that a primary with a replica keeps its epoch
// when it imports a slot. The replica has the same epoch, but that is not a
// conflict.
func TestImportsWithAReplica(t *testing.T) {
	nodes := abc()
	v := View{
		Nodes:        []Node{{Node: nodes[0], ConfigEpoch: 5}, {Node: nodes[1], ConfigEpoch: 4}, {Node: nodes[2], Of: "a", ConfigEpoch: 5}},
		Owners:       make([]int16, slot.DefaultCount),
		CurrentEpoch: 5,
	}
	for s := range v.Owners {
		v.Owners[s] = 1
	}
	m, err := FromView(v).Import(7, "b")
	if err == nil {
		m, err = m.Assign(7, "a", false)
	}
	if err != nil {
		t.Fatal(err)
	}
	if got := m.Self().ConfigEpoch; got != 5 || !m.Owns(7) {
		t.Errorf("epoch = %d, Owns(7) = %t; want 5 and true", got, m.Owns(7))
	}
}
