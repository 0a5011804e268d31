package gossip

import "slices"

// An epoch orders the claims to slots: of two claims to the same slot, the one
// with the higher epoch wins. The current epoch is the highest one that this
// node has seen.
//
// Every election has an epoch of its own. But some admin commands create an
// epoch without a vote, so that two nodes may get the same one. Then
// separateEpochs gives one of them a new epoch.

// observeEpoch raises the current epoch to the given one, if that is higher.
func (m *Machine) observeEpoch(epoch uint64) {
	if epoch > m.currentEpoch {
		m.currentEpoch = epoch
		m.save()
		m.mapChanged()
	}
}

// takeNewEpoch raises the current epoch by one and gives it to this node,
// without a vote.
func (m *Machine) takeNewEpoch() {
	m.currentEpoch++
	m.self.epoch = m.currentEpoch
	m.save()
	m.mapChanged()
}

// takeHighestEpoch gives this node a new epoch, unless its epoch is already the
// highest. It reports whether the epoch has changed.
func (m *Machine) takeHighestEpoch() bool {
	highest := m.currentEpoch
	for _, n := range m.nodes {
		highest = max(highest, n.epoch)
	}
	if m.self.epoch != 0 && m.self.epoch == highest {
		return false
	}
	m.currentEpoch = highest
	m.takeNewEpoch()
	return true
}

// separateEpochs gives this node a new epoch if another primary has the same
// epoch and a greater id. If many primaries have the same epoch, all but one of
// them change it, until all epochs differ.
func (m *Machine) separateEpochs(other *node, epoch uint64) {
	if epoch != m.self.epoch || !m.self.is(Primary) || !other.is(Primary) || m.self.id >= other.id {
		return
	}
	// A grant keeps the epoch, unless its target shares it for good: neither claim would win.
	if len(m.grants) > 0 && !slices.ContainsFunc(m.grants, func(g *grant) bool { return g.Target == other.id && g.expired(m.now()) }) {
		return
	}
	m.takeNewEpoch()
	m.note("Node %s also has epoch %d: this node takes epoch %d.", other.id, epoch, m.self.epoch)
}
