package topology

import (
	"fmt"
	"slices"

	"slotbench/internal/redis/slot"
)

// Refusal is an error that explains why an admin command is refused. The
// messages match Redis's, without the "-ERR " prefix.
type Refusal string

// Error returns the text of the refusal.
func (r Refusal) Error() string { return string(r) }

func refuse(format string, args ...any) error { return Refusal(fmt.Sprintf(format, args...)) }

// change returns a copy of the Map in which slots can be changed. The copy
// shares its nodes with m, so they must not be changed.
func (m *Map) change() *Map {
	next := *m
	next.cells = m.cells.copy()
	return &next
}

// set changes the state of a slot, and updates the numbers of unbound and open
// slots.
func (m *Map) set(s slot.Slot, c cell) {
	old := m.cells.at(s)
	m.unbound += count(c.owner == none) - count(old.owner == none)
	m.open += count(c.peer != none) - count(old.peer != none)
	m.cells.put(s, c)
}

func count(is bool) int {
	if is {
		return 1
	}
	return 0
}

// Migrate marks a slot of this node as migrating to another node. As in Redis,
// that node may even be this one.
func (m *Map) Migrate(s slot.Slot, to string) (*Map, error) {
	if !m.Owns(s) {
		return nil, refuse("I'm not the owner of hash slot %d", s)
	}
	peer, err := m.known(to)
	if err != nil {
		return nil, err
	}
	next := m.change()
	next.set(s, cell{int16(m.self), int16(peer)})
	return next, nil
}

// Import marks a slot that this node does not own as importing from another
// node. As in Redis, that node may even be this one.
func (m *Map) Import(s slot.Slot, from string) (*Map, error) {
	if m.Owns(s) {
		return nil, refuse("I'm already the owner of hash slot %d", s)
	}
	peer, err := m.known(from)
	if err != nil {
		return nil, err
	}
	next := m.change()
	next.set(s, cell{m.cells.at(s).owner, int16(peer)})
	return next, nil
}

func (m *Map) known(id string) (index int, err error) {
	index, ok := m.Lookup(id)
	if !ok {
		return none, refuse("I don't know about node %s", id)
	}
	return index, nil
}

// Stable clears a slot's migrating or importing state. The slot's owner
// stays the same.
func (m *Map) Stable(s slot.Slot) *Map {
	next := m.change()
	next.set(s, cell{m.cells.at(s).owner, none})
	return next
}

// Assign makes a node the owner of a slot. hasKeys says whether this node has
// keys in the slot. If so, it cannot give the slot away.
//
// If this node was importing the slot and becomes its owner, the slot is no
// longer importing. This node then gets an epoch above all others.
func (m *Map) Assign(s slot.Slot, id string, hasKeys bool) (*Map, error) {
	owner, ok := m.Lookup(id)
	if !ok {
		return nil, refuse("Unknown node %s", id)
	}
	if m.Owns(s) && owner != m.self && hasKeys {
		return nil, refuse("Can't assign hashslot %d to a different node while I still hold keys for this hash slot.", s)
	}
	next := m.change()
	mine, opened := m.Owns(s), m.cells.at(s).peer != none
	c := cell{int16(owner), none}
	switch {
	case owner == m.self && !mine && opened:
		next.bump()
	case owner == m.self && mine && hasKeys, owner != m.self && !mine:
		c.peer = m.cells.at(s).peer // keep the mark: the migration is not finished at this node
	}
	next.set(s, c)
	return next, nil
}

// bump gives this node a new epoch above all others. If its epoch is already
// higher than all others, bump changes nothing.
func (m *Map) bump() {
	highest := m.currentEpoch
	self := m.nodes[m.self].ConfigEpoch
	shared := false
	for i, n := range m.nodes {
		highest = max(highest, n.ConfigEpoch)
		shared = shared || i != m.self && n.Of == "" && n.ConfigEpoch == self // a replica has the epoch of its primary, so it does not count
	}
	if self != 0 && self == highest && !shared {
		return
	}
	m.currentEpoch = highest + 1
	m.nodes = slices.Clone(m.nodes)
	m.nodes[m.self].ConfigEpoch = m.currentEpoch
}

// Add makes this node the owner of slots that have no owner. If one of them has
// an owner, Add returns an error. If this node was importing a slot, the slot
// is no longer importing.
func (m *Map) Add(slots []slot.Slot) (*Map, error) {
	if err := m.checkSlots(slots, false); err != nil {
		return nil, err
	}
	next := m.change()
	for _, s := range slots {
		next.set(s, cell{int16(m.self), none})
	}
	return next, nil
}

// Delete removes the owners of slots. If one of them has no owner, Delete
// returns an error. If a slot was migrating from this node, it is no longer
// migrating.
func (m *Map) Delete(slots []slot.Slot) (*Map, error) {
	if err := m.checkSlots(slots, true); err != nil {
		return nil, err
	}
	next := m.change()
	for _, s := range slots {
		peer := m.cells.at(s).peer
		if m.Owns(s) {
			peer = none
		}
		next.set(s, cell{none, peer})
	}
	return next, nil
}

// checkSlots returns an error if a slot occurs twice. If wantOwner is set, each
// slot must have an owner; otherwise none may have one.
func (m *Map) checkSlots(slots []slot.Slot, wantOwner bool) error {
	seen := make([]bool, m.cells.count)
	for _, s := range slots {
		switch owned := m.Owner(s) != none; {
		case owned && !wantOwner:
			return refuse("Slot %d is already busy", s)
		case !owned && wantOwner:
			return refuse("Slot %d is already unassigned", s)
		case seen[s]:
			return refuse("Slot %d specified multiple times", s)
		}
		seen[s] = true
	}
	return nil
}

// Replace returns a topology with the given nodes and slot owners. No slot is
// migrating or importing in it. This node keeps its id. If this node is not in
// the list, it becomes a primary without slots. All nodes get new epochs above
// the current one, in list order.
func (m *Map) Replace(nodes []Node, spans []Span) *Map {
	self := m.Self()
	next := New(m.Count(), self)
	known := make([]Node, len(nodes), len(nodes)+1)
	next.self = none
	for i, n := range nodes {
		known[i] = Node{Node: n.Node, Of: n.Of, ConfigEpoch: m.currentEpoch + 1 + uint64(i)}
		if n.ID == self.ID {
			next.self, known[i].BusPort = i, self.BusPort
		}
	}
	if next.self == none {
		next.self, self.Of = len(known), ""
		known = append(known, self)
	}
	next.setNodes(known)
	next.currentEpoch = m.currentEpoch + uint64(len(nodes))
	for _, span := range spans {
		for s := int(span.First); s <= int(span.Last); s++ {
			next.set(slot.Slot(s), cell{int16(span.Owner), none})
		}
	}
	return next
}

// Alone returns a topology whose only node is self, which owns the slots that
// this node owns in m.
func (m *Map) Alone(self Node) (*Map, error) {
	self.ConfigEpoch = m.Self().ConfigEpoch
	return New(m.Count(), self).Add(m.Owned())
}

// GrantMillis is the time within which the target of an atomic migration must take the
// slots that their owner has granted to it.
const GrantMillis = 5000
