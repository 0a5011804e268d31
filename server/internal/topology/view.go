package topology

import (
	"iter"
	"slices"

	"slotbench/internal/redis/slot"
)

// View is a topology in a simple form. Control planes with their own records
// use it to make a Map.
type View struct {
	Nodes        []Node  // all ids are different
	Self         int     // index of this node in Nodes
	Owners       []int16 // by slot: index of the owner in Nodes, or slot.NoOwner
	Peers        []int16 // by slot: for an open slot, index of the other node in Nodes, and otherwise slot.NoOwner; nil: no slot is open
	CurrentEpoch uint64
	Down         bool   // the cluster does not serve clients
	Why          string // reason for Down, which clients get in the error; "": none
}

// FromView returns a Map with the content of a View. The Map retains neither
// v.Owners nor v.Peers.
func FromView(v View) *Map {
	m := New(slot.Count(len(v.Owners)), v.Nodes[v.Self])
	m.self, m.currentEpoch, m.downIsSet, m.down, m.why = v.Self, v.CurrentEpoch, true, v.Down, v.Why
	m.setNodes(v.Nodes)
	for s, owner := range v.Owners {
		c := cell{owner, none}
		if v.Peers != nil {
			c.peer = v.Peers[s]
		}
		m.set(slot.Slot(s), c)
	}
	return m
}

// Held is the state of a slot. Owner is the index of its owner in Nodes. If the
// slot is open, Peer is the index of the other node. Both may be slot.NoOwner.
type Held struct {
	Slot        slot.Slot
	Owner, Peer int16
}

// Revise returns the same Map as FromView, but faster if few slots have
// changed. v must have the same number of slots and the same Self as m. The
// changed sequence must contain every slot that differs from m. Revise reads
// neither v.Owners nor v.Peers.
func (m *Map) Revise(v View, changed iter.Seq[Held]) *Map {
	next := m.change()
	next.currentEpoch, next.down, next.why = v.CurrentEpoch, v.Down, v.Why
	if !slices.Equal(m.nodes, v.Nodes) {
		next.setNodes(v.Nodes)
	}
	for h := range changed {
		next.set(h.Slot, cell{h.Owner, h.Peer})
	}
	return next
}

// Stopped returns the same topology, except that the cluster does not serve
// clients.
func (m *Map) Stopped(why string) *Map {
	next := *m
	next.downIsSet, next.down, next.why = true, true, why
	return &next
}

// Why returns the reason that clients are given when the cluster is down, or ""
// if there is none.
func (m *Map) Why() string { return m.why }
