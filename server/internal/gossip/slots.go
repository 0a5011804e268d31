package gossip

import (
	"encoding/binary"
	"math/bits"

	"slotbench/internal/redis/slot"
)

// The owner of each slot is recorded twice: in Machine.owners, and in the
// owner's node.slots, which has the same form as in messages.
//
// A simulation of 1000 nodes has a million such sets, which would need a lot of
// memory. So nodes and messages share equal sets, and a set is copied before it
// is changed.

// share returns a node's slots for use in a message. The message keeps
// referring to this set, so the next change copies the set first.
func (n *node) share() *Slots {
	n.private = false
	return n.slots
}

// writable returns a node's slots so that the caller can change them. If a
// message refers to them, it copies them first.
func (n *node) writable() *Slots {
	if !n.private {
		own := *n.slots
		n.slots, n.private = &own, true
	}
	return n.slots
}

// adopt makes the node use a message's set in place of its own equal one, which
// saves memory.
func (n *node) adopt(claimed *Slots) {
	if n.slots != claimed && *n.slots == *claimed {
		n.slots, n.private = claimed, false
	}
}

// owner returns the owner of a slot, or nil if there is none.
func (m *Machine) owner(s slot.Slot) *node {
	if seat := m.owners[s]; seat != slot.NoOwner {
		return m.seats[seat]
	}
	return nil
}

// own makes n the owner of a slot. If n is nil, the slot loses its owner.
func (m *Machine) own(s slot.Slot, n *node) {
	old := m.owner(s)
	if old == n {
		return
	}
	m.unclaimed.Remove(s)
	m.changedSlots.Add(s)
	if old != nil {
		old.writable().Remove(s)
		old.owned--
		if old.owned == 0 {
			m.size--
		}
		m.unowned++
		m.owners[s] = slot.NoOwner
	}
	if n == nil {
		return
	}
	if n == m.self {
		m.keepKeys(s)
	}
	n.writable().Add(s)
	n.owned++
	if n.owned == 1 {
		m.size++
		if m.joined > 0 {
			n.set(MigratesTo, true) // as an owner of slots, it needs replicas
		}
	}
	m.unowned--
	m.owners[s] = n.seat
}

// removeSlots removes all slots from a node.
func (m *Machine) removeSlots(n *node) {
	if n.owned > 0 {
		m.reassignSlots(n, nil)
	}
}

// reassignSlots moves all slots of one node to another. If to is nil, the slots
// lose their owner.
func (m *Machine) reassignSlots(from, to *node) {
	for s := range each(from.slots) {
		m.own(s, to)
	}
}

// each iterates over a copy of a set, in ascending order.
func each(set *Slots) func(func(slot.Slot) bool) {
	all := *set
	return func(yield func(slot.Slot) bool) {
		for i := 0; i < len(all); i += 8 {
			for word := binary.LittleEndian.Uint64(all[i:]); word != 0; word &= word - 1 {
				if !yield(slot.Slot(i*8 + bits.TrailingZeros64(word))) {
					return
				}
			}
		}
	}
}

// peer returns the node to which an open slot moves, or from which it comes. It
// returns nil if the slot is not open.
func (m *Machine) peer(s slot.Slot) *node {
	if m.peers == nil || m.peers[s] == slot.NoOwner {
		return nil
	}
	return m.seats[m.peers[s]]
}

// open marks a slot as migrating to peer or importing from it. If peer is nil,
// open removes the mark.
func (m *Machine) open(s slot.Slot, peer *node) {
	if m.peer(s) == peer {
		return
	}
	if m.peers == nil {
		m.peers = new([slot.DefaultCount]int16)
		for s := range m.peers {
			m.peers[s] = slot.NoOwner
		}
	}
	m.changedSlots.Add(s)
	m.opened.Remove(s)
	m.peers[s] = slot.NoOwner
	if peer != nil {
		m.keepKeys(s)
		m.opened.Add(s)
		m.peers[s] = peer.seat
	}
}

// closeSlotsWith removes the marks of all slots that are migrating to n or
// importing from it. If n is nil, it removes all marks.
func (m *Machine) closeSlotsWith(n *node) {
	for s := range each(&m.opened) {
		if n == nil || m.peer(s) == n {
			m.open(s, nil)
		}
	}
}
