package gossip

import (
	"cmp"
	"errors"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// File returns the current content of nodes.conf.
func (m *Machine) File() *File {
	return &File{
		CurrentEpoch: m.currentEpoch, LastVoteEpoch: m.lastVoteEpoch, Members: m.Members(), Opened: m.listOpened(),
		Remains: m.remains.list(), Grants: m.listGrants(),
	}
}

func (m *Machine) listGrants() (all []Grant) {
	for _, g := range m.grants {
		all = append(all, g.Grant)
	}
	return all
}

func (m *Machine) listOpened() (all []Opened) {
	for s := range each(&m.opened) {
		all = append(all, Opened{Slot: s, Migrating: m.owner(s) == m.self, Peer: m.peer(s).id})
	}
	return all
}

// Restore continues from the state in a node's file, and takes the node's id
// from it. Call it on a new Machine before the first step.
func (m *Machine) Restore(f *File) error {
	myself := lists.Find(f.Members, func(k *Member) bool { return k.Flags&Myself != 0 })
	if myself == nil {
		return errors.New(`no node in the file is "myself"`)
	}
	m.rename(m.self, myself.ID)
	m.self.host = cmp.Or(m.self.host, myself.Host)
	m.self.shardID = cmp.Or(myself.ShardID, m.self.shardID)
	for i := range f.Members {
		if k := &f.Members[i]; k != myself {
			m.addFromFile(k)
		}
	}
	for i := range f.Members {
		k := &f.Members[i]
		n := m.byID[k.ID]
		n.epoch = k.ConfigEpoch
		m.currentEpoch = max(m.currentEpoch, k.ConfigEpoch)
		if k.Flags&Replica != 0 {
			n.flags = n.flags&^Primary | Replica
		}
		if primary := m.byID[k.Of]; primary != nil && primary != n {
			m.join(n, primary)
		}
		for s := range slot.In(k.Slots) {
			m.own(s, n)
		}
	}
	for _, o := range f.Opened {
		if peer := m.byID[o.Peer]; peer != nil && o.Migrating == (m.owner(o.Slot) == m.self) {
			m.open(o.Slot, peer)
		}
	}
	for s := range slot.In(f.Remains) {
		if m.owner(s) != m.self && m.peer(s) == nil {
			m.remains.leaving.Add(s)
		}
	}
	for _, g := range f.Grants {
		m.grants = append(m.grants, &grant{Grant: g, restored: true})
		m.note("Node %s may have taken slots of this node, which serves no keys until it knows.", g.Target)
	}
	m.currentEpoch, m.lastVoteEpoch = max(m.currentEpoch, f.CurrentEpoch), f.LastVoteEpoch
	m.remains.loading = true
	m.mapChanged()
	return nil
}

// addFromFile adds a member from the file to the records.
func (m *Machine) addFromFile(k *Member) {
	n := newNode(k.ID, k.Flags, 0)
	n.address = address{k.Host, k.Port, k.TLSPort, k.BusPort}
	n.hostname, n.nodename, n.shardID = k.Hostname, k.Nodename, k.ShardID
	n.set(NoAddress, n.host == "" || n.busPort == 0)
	m.add(n)
}

// Loaded handles keys in slots that this node does not own according to its
// file, for example after a crash. Call it once after a start, when the data
// are loaded.
//
// Loaded deletes keys that were due for deletion anyway. For any other slot
// with keys: if it has no owner, this node takes it; if another node owns it,
// the slot is marked as importing, so that an operator sees it.
func (m *Machine) Loaded(l Local) {
	m.begin(l)
	defer m.end()
	m.remains.loading = false
	if m.self.is(Replica) {
		return // its primary decides which slots it has
	}
	for s := range slot.Slot(slot.DefaultCount) {
		owner := m.owner(s)
		if owner == m.self || m.peer(s) != nil || m.remains.arriving.Has(s) || !m.hasKeys(s) {
			continue
		}
		switch {
		case owner == nil:
			m.note("Slot %d has keys here and no owner: this node takes it.", s)
			m.own(s, m.self)
		case m.remains.leaving.Has(s):
			m.effects.Lost = append(m.effects.Lost, s)
			continue
		default:
			m.note("Slot %d has keys here but belongs to node %s: this node imports it.", s, owner.id)
			m.open(s, owner)
		}
		m.topologyChanged()
	}
}
