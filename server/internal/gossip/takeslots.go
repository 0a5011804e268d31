package gossip

import "slotbench/internal/redis/slot"

// TakeSlots makes this node the owner of slots, and announces this to all nodes
// at once. It returns the epoch of the claim. Call TakeSlots right after
// PrepareClaim, when the old owner has agreed and all keys have arrived.
func (m *Machine) TakeSlots(l Local, slots []slot.Slot) (epoch uint64, err error) {
	m.begin(l)
	defer m.end()
	if m.self.is(Replica) {
		return 0, refuse("Slot migration can only be used on primary nodes.")
	}
	if len(m.grants) == 0 {
		m.takeHighestEpoch()
	}
	for _, s := range slots {
		m.open(s, nil)
		m.own(s, m.self)
	}
	m.topologyChanged()
	m.saveHandover()
	m.announce()
	return m.self.epoch, nil
}

// Concede records that another node has taken slots of this node under the
// given epoch. The result is the same as if that node's claim had arrived.
func (m *Machine) Concede(l Local, id string, epoch uint64, slots []slot.Slot) {
	m.begin(l)
	defer m.end()
	m.concede(m.byID[id], epoch, slots)
}

func (m *Machine) concede(n *node, epoch uint64, slots []slot.Slot) {
	if n == nil || !n.is(Primary) || len(slots) == 0 {
		return
	}
	claimed := *n.slots
	for _, s := range slots {
		claimed.Add(s)
	}
	n.epoch = max(n.epoch, epoch)
	m.acceptClaim(n, epoch, &claimed)
}

// ObserveEpoch raises the current epoch to the given one, if that is higher.
func (m *Machine) ObserveEpoch(l Local, epoch uint64) {
	m.begin(l)
	defer m.end()
	m.observeEpoch(epoch)
}
