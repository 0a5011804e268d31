// Package topology holds the nodes of a cluster and the owners of its slots,
// and decides where a command must run. A Map never changes. Every change of
// the topology makes a new Map, and a Holder holds the current one. The package
// opens no socket, reads no clock and starts no goroutine.
package topology

import (
	"slices"

	"slotbench/internal/redis/slot"
)

// Node is a member of the cluster.
type Node struct {
	slot.Node
	Of          string // id of its primary; "": the node is a primary itself
	BusPort     int    // port for messages between nodes; 0: none
	ConfigEpoch uint64 // epoch of the node's claim to its slots
}

// none is used in place of an index if there is no node.
const none = slot.NoOwner

// cell holds the state of a slot. The diagram shows the states from the point
// of view of this node, which is called me. A migrating or importing slot is
// called open.
//
//	           ADDSLOTS, NODE me                SETSLOT MIGRATING b
//	unbound ----------------------> owned -------------------------> migrating
//	   ^  ^-------- DELSLOTS --------+ ^ <------- STABLE ------------- to b
//	   |                             | |                                 |
//	   | DELSLOTS            NODE b, | | NODE me,                NODE b, |
//	   |                     no keys | | ADDSLOTS                no keys |
//	   |                             v |                                 |
//	   +--------------------------- other's <----------------------------+
//	                                 | ^
//	             SETSLOT IMPORTING a | | STABLE
//	                                 v |
//	                              importing ---- NODE me: owned, and the
//	                               from a         node's epoch is bumped
//
// A slot without an owner (unbound) can be importing, too.
type cell struct {
	owner int16 // index of the slot's owner in Map.nodes, or none
	peer  int16 // for an open slot, index of the node it is migrating to or importing from; otherwise none
}

// Map is the topology at one moment, as one node sees it. It never
// changes, so reading it needs no lock.
type Map struct {
	self         int      // index of this node in nodes
	primary      int      // index of this node's primary, or none if it is a primary itself
	nodes        []Node   // all ids are different
	addrs        []string // the address of each node for redirections
	cells        pages    // state of each slot
	unbound      int      // number of slots without an owner
	open         int      // number of open slots
	currentEpoch uint64   // at least as high as every node's ConfigEpoch
	downIsSet    bool     // true: m.down decides whether the cluster serves clients; false: the cluster serves clients if every slot has an owner
	down         bool     // the control plane has decided that the cluster does not serve clients
	why          string   // why the cluster does not serve clients; "": no reason is given
	manners      Manners
}

// New returns a topology with the single node self, in which no slot has an
// owner.
func New(count slot.Count, self Node) *Map {
	m := &Map{cells: newPages(int(count)), unbound: int(count), currentEpoch: self.ConfigEpoch}
	m.setNodes([]Node{self})
	return m
}

// setNodes replaces the nodes, and finds this node's primary among them. The
// caller must set m.self first.
func (m *Map) setNodes(nodes []Node) {
	m.nodes, m.addrs = nodes, make([]string, len(nodes))
	for i, n := range nodes {
		m.addrs[i] = n.Addr()
	}
	m.primary = none
	if primary, known := m.Lookup(m.Self().Of); known && m.Self().Of != "" {
		m.primary = primary
	}
}

// Count returns the number of slots.
func (m *Map) Count() slot.Count { return slot.Count(m.cells.count) }

// Self returns the node to which this Map belongs.
func (m *Map) Self() Node { return m.nodes[m.self] }

// SelfIndex returns the index of this node in Nodes.
func (m *Map) SelfIndex() int { return m.self }

// Nodes returns all nodes. Do not change them.
func (m *Map) Nodes() []Node { return m.nodes }

// Lookup returns the index into Nodes for the given node id.
func (m *Map) Lookup(id string) (index int, ok bool) {
	index = slices.IndexFunc(m.nodes, func(n Node) bool { return n.ID == id })
	return index, index >= 0
}

// CurrentEpoch returns the highest epoch that this node has seen.
func (m *Map) CurrentEpoch() uint64 { return m.currentEpoch }

// Owner returns the index in Nodes of the slot's owner, or slot.NoOwner.
func (m *Map) Owner(s slot.Slot) int { return int(m.cells.at(s).owner) }

// Owns reports whether this node owns the slot.
func (m *Map) Owns(s slot.Slot) bool { return int(m.cells.at(s).owner) == m.self }

// Owned returns the slots that this node owns, in ascending order.
func (m *Map) Owned() (owned []slot.Slot) {
	for s, c := range m.cells.all() {
		if int(c.owner) == m.self {
			owned = append(owned, s)
		}
	}
	return owned
}

// Assigned returns the number of slots with an owner.
func (m *Map) Assigned() int { return m.cells.count - m.unbound }

// Complete reports whether every slot has an owner.
func (m *Map) Complete() bool { return m.unbound == 0 }

// Serves reports whether the cluster serves clients, in this node's view.
func (m *Map) Serves() bool {
	if m.downIsSet {
		return !m.down
	}
	return m.unbound == 0
}

// Size returns the number of nodes that own slots.
func (m *Map) Size() int {
	owning := make([]bool, len(m.nodes))
	size := 0
	for _, c := range m.cells.all() {
		if c.owner != none && !owning[c.owner] {
			owning[c.owner] = true
			size++
		}
	}
	return size
}

// Span is a range of slots that have the same owner.
type Span struct {
	slot.Range
	Owner int // index of the owner in Nodes
}

// Spans returns all slots that have an owner. The ranges are as long as
// possible, and in ascending order.
func (m *Map) Spans() []Span {
	var spans []Span
	for s, c := range m.cells.all() {
		if c.owner == none {
			continue
		}
		if n := len(spans); n > 0 && int(spans[n-1].Last)+1 == int(s) && spans[n-1].Owner == int(c.owner) {
			spans[n-1].Last = s
			continue
		}
		spans = append(spans, Span{slot.Range{First: s, Last: s}, int(c.owner)})
	}
	return spans
}

// Open is a slot that this node marks as migrating or importing.
type Open struct {
	Slot      slot.Slot
	Migrating bool // the slot moves to Peer; false: it comes from Peer
	Peer      int  // index of the other node in Nodes
}

// Opened returns the slots that this node marks as migrating or importing, in
// ascending order.
func (m *Map) Opened() []Open {
	if m.open == 0 {
		return nil
	}
	opened := make([]Open, 0, m.open)
	for s, c := range m.cells.all() {
		if c.peer != none {
			opened = append(opened, Open{s, int(c.owner) == m.self, int(c.peer)})
		}
	}
	return opened
}

// Foreign reports whether this node must delete its keys in a slot: another
// node owns the slot, and this node is not importing it. On a replica, the
// result is always false, since its primary decides which keys it has.
func (m *Map) Foreign(s slot.Slot) bool {
	c := m.cells.at(s)
	return m.primary == none && c.owner != none && int(c.owner) != m.self && c.peer == none
}

// Stray reports whether this node should have no keys in a slot, because it
// neither owns nor imports the slot. Unlike Foreign, it also returns true if
// the slot has no owner.
func (m *Map) Stray(s slot.Slot) bool {
	c := m.cells.at(s)
	return m.primary == none && int(c.owner) != m.self && c.peer == none
}

// Primary returns this node's primary. It returns false if this node is a
// primary itself.
func (m *Map) Primary() (Node, bool) {
	if m.primary == none {
		return Node{}, false
	}
	return m.nodes[m.primary], true
}

// Replicas returns the indices in Nodes of a primary's replicas.
func (m *Map) Replicas(primary int) (indices []int) {
	for i, n := range m.nodes {
		if n.Of != "" && n.Of == m.nodes[primary].ID {
			indices = append(indices, i)
		}
	}
	return indices
}

// Same reports whether Replace would change nothing except the epochs.
func (m *Map) Same(nodes []Node, spans []Span) bool {
	known := m.nodes
	if m.self == len(nodes) { // this node is not in the given list, so Replace has added it at the end
		known = known[:m.self]
	}
	if m.open > 0 || m.unbound > 0 || len(nodes) != len(known) {
		return false
	}
	for i, n := range nodes {
		if known[i].Node != n.Node || known[i].Of != n.Of {
			return false
		}
	}
	same := 0
	for _, span := range spans {
		for s := range slot.In([]slot.Range{span.Range}) {
			if m.Owner(s) != span.Owner {
				return false
			}
		}
		same += span.Len()
	}
	return same == m.cells.count
}
