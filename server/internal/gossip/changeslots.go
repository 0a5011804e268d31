package gossip

import (
	"slices"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// ChangeSlots carries out an admin command to change the owners of slots, or to
// mark slots as migrating or importing. The callback receives the current Map
// and returns the new one, which it must derive by calling a Map method.
func (m *Machine) ChangeSlots(l Local, change func(*topology.Map) (*topology.Map, error)) error {
	m.begin(l)
	defer m.end()
	if m.self.is(Replica) {
		return refuse("Please use SETSLOT only with masters.")
	}
	before := m.Map()
	after, err := change(before)
	if err != nil || after == before {
		return err
	}
	at := func(index int) *node { // returns the node at an index of Map.Nodes, or nil for slot.NoOwner
		if index == slot.NoOwner {
			return nil
		}
		return m.mapped[index]
	}
	changed := slices.Collect(after.Differences(before))
	for _, s := range changed {
		owner, peer := at(after.Owner(s)), at(after.Peer(s))
		if owner != m.owner(s) && owner != nil && owner.is(Replica) || peer != m.peer(s) && peer != nil && peer.is(Replica) {
			return refuse("Target node is not a master")
		}
	}

	imported, had := false, m.self.owned
	var successor *node // the new owner of the last slot that this node gave away
	for _, s := range changed {
		if owner := at(after.Owner(s)); owner != m.owner(s) {
			imported = imported || owner == m.self && m.peer(s) != nil
			if m.owner(s) == m.self {
				successor = owner
			}
			m.own(s, owner)
		}
		m.open(s, at(after.Peer(s)))
	}
	if epoch := after.Self().ConfigEpoch; epoch != m.self.epoch {
		m.self.epoch = epoch
		m.currentEpoch = max(m.currentEpoch, after.CurrentEpoch())
	}
	m.topologyChanged()
	switch {
	case had > 0 && m.self.owned == 0 && successor != nil && m.settings.ReplicaMigration:
		m.note("This node's last slot went to node %s: this node becomes its replica.", successor.id)
		m.follow(successor)
	case imported:
		m.unannounced = true // the other nodes still have the old owner in their records
	}
	return nil
}
