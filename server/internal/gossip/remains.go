package gossip

import "slotbench/internal/redis/slot"

// remains holds slots that other nodes own, but in which this node may still
// have keys to delete. Such keys remain if a migration to this node was not
// finished, or after a migration to another node.
//
// The node's file lists these slots, so that the keys are deleted even after a
// crash. Otherwise the node would treat them as keys that an operator has put
// there.
type remains struct {
	arriving Slots // another node is sending their keys, and will hand over the slots later
	leaving  Slots // their keys are being deleted
	// departed holds, on a replica, the slots that its primary has lost, and whose
	// deletion the replica has not yet received. The file does not list them.
	departed Slots
	loading  bool // the node's data are loading. Keys are deleted later, since the append-only file would miss a deletion now.
}

// Await records that another node is sending the keys of slots, and will hand
// over the slots later. Call TakeSlots or Abandon at the end.
func (m *Machine) Await(l Local, slots []slot.Slot) {
	m.begin(l)
	defer m.end()
	for _, s := range slots {
		if m.owner(s) != m.self && m.peer(s) == nil {
			m.remains.arriving.Add(s)
			m.remains.leaving.Remove(s)
		}
	}
	m.save()
}

// Abandon records that slots will not be handed over, and that their keys are
// being deleted.
//
// The slots may have been promised to this node's former primary, which may have
// taken them without this node's knowledge. So if their owner has failed or no
// longer claims them, this node may have the only copy. Abandon returns such slots.
func (m *Machine) Abandon(l Local, slots []slot.Slot) (kept Slots) {
	m.begin(l)
	defer m.end()
	for _, s := range slots {
		if m.remains.arriving.Has(s) {
			m.remains.arriving.Remove(s)
			m.remains.leaving.Add(s)
		} else if owner := m.owner(s); owner != nil && (owner.is(Failed) || m.unclaimed.Has(s)) {
			kept.Add(s)
		}
	}
	return kept
}

// forgetRemains removes the slots that have no keys any more. While the node cannot
// write its files, they may still hold the keys, so the slots stay listed.
func (m *Machine) forgetRemains() {
	if m.remains.loading || m.remains.leaving == noSlots {
		return
	}
	if unwritable := m.local.Unwritable; unwritable != nil && unwritable() {
		return
	}
	for s := range each(&m.remains.leaving) {
		if !m.hasKeys(s) {
			m.remains.leaving.Remove(s)
			m.save()
		}
	}
}

// forgetDeparted removes the departed slots that have no keys any more. Call it often:
// keys that the primary imports again later may be the only copy.
func (m *Machine) forgetDeparted() {
	if m.remains.departed == noSlots {
		return
	}
	for s := range each(&m.remains.departed) {
		if !m.hasKeys(s) {
			m.remains.departed.Remove(s)
		}
	}
}

// deleteDeparted makes a promoted replica delete the keys that its primary should have
// deleted. If their slots came back, keys that clients have deleted since would reappear.
func (m *Machine) deleteDeparted() {
	for s := range each(&m.remains.departed) {
		if m.owner(s) != m.self && m.hasKeys(s) {
			m.remains.leaving.Add(s)
			m.effects.Lost = append(m.effects.Lost, s)
		}
	}
	m.remains.departed = noSlots
}

// keepKeys removes a slot from the remains, because its keys must stay.
func (m *Machine) keepKeys(s slot.Slot) {
	m.remains.arriving.Remove(s)
	m.remains.leaving.Remove(s)
}

// list returns the slots as ranges, for the node's file.
func (r *remains) list() []slot.Range {
	if r.arriving == noSlots && r.leaving == noSlots {
		return nil
	}
	all := r.leaving
	for i, octet := range r.arriving {
		all[i] |= octet
	}
	return all.ranges()
}
