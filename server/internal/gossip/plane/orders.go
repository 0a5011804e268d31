package plane

import (
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/gossip"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// change returns a changed Map for an admin command, or an error.
type change = func(*topology.Map) (*topology.Map, error)

// AddSlots makes this node the owner of slots that have no owner. On error, no
// slot is changed.
func (p *Plane) AddSlots(slots []slot.Slot) error {
	return p.changeSlots(slots, func(m *topology.Map) (*topology.Map, error) { return m.Add(slots) })
}

// DeleteSlots removes the owners of slots. On error, no slot is changed. The
// slots' keys stay, as in Redis.
func (p *Plane) DeleteSlots(slots []slot.Slot) error {
	return p.changeSlots(slots, func(m *topology.Map) (*topology.Map, error) { return m.Delete(slots) })
}

// FlushSlots leaves all slots of this node without an owner.
func (p *Plane) FlushSlots() error {
	return p.changeSlots(nil, func(m *topology.Map) (*topology.Map, error) { return m.Delete(m.Owned()) })
}

// changeSlots changes the owners of slots. When it returns, all commands that
// were routed by the old topology have finished. A command holds its slot's
// lock from routing until it finishes. So changeSlots only has to lock each
// slot once.
func (p *Plane) changeSlots(slots []slot.Slot, c change) error {
	p.acting.Lock()
	defer p.acting.Unlock()
	for _, s := range slots {
		p.sweeper.Sweep(s)
	}
	err := p.act(func(l gossip.Local) error { return p.machine.ChangeSlots(l, c) })
	for _, s := range slots {
		p.config.Store.Lock(s, p.config.Node.NowMillis())
		p.config.Store.Unlock(s)
	}
	return err
}

// Migrating marks a slot of this node as migrating to another one.
func (p *Plane) Migrating(s slot.Slot, to string) error {
	return p.changeSlot(s, func(store.Table) change {
		return func(m *topology.Map) (*topology.Map, error) { return m.Migrate(s, to) }
	})
}

// Importing marks a slot of another node as importing to this one.
func (p *Plane) Importing(s slot.Slot, from string) error {
	return p.changeSlot(s, func(store.Table) change {
		return func(m *topology.Map) (*topology.Map, error) { return m.Import(s, from) }
	})
}

// Stable removes the mark of a migrating or importing slot.
func (p *Plane) Stable(s slot.Slot) error {
	return p.changeSlot(s, func(store.Table) change {
		return func(m *topology.Map) (*topology.Map, error) { return m.Stable(s), nil }
	})
}

// Assign makes a node the owner of a slot. It fails if this node owns the slot
// and the slot still has keys.
func (p *Plane) Assign(s slot.Slot, id string) error {
	return p.changeSlot(s, func(t store.Table) change {
		hasKeys := store.Living(t)
		return func(m *topology.Map) (*topology.Map, error) { return m.Assign(s, id, hasKeys) }
	})
}

// changeSlot changes one slot while it holds the slot's lock. So no command can
// add a key between the check for keys and the change. Commands see the change at
// once; its other effects wait for Commit, or for any other step.
func (p *Plane) changeSlot(s slot.Slot, prepare func(store.Table) change) error {
	p.acting.Lock()
	defer p.acting.Unlock()
	if p.over {
		return errOver
	}
	p.sweeper.Sweep(s)
	t := p.config.Store.Lock(s, p.config.Node.NowMillis())
	c := prepare(t)
	l := p.local()
	p.mu.Lock()
	err := p.machine.ChangeSlots(l, c)
	next := p.machine.Map()
	p.mu.Unlock()
	p.publish(next)
	p.config.Store.Unlock(s)
	return err
}

// Commit saves what Migrating, Importing, Stable and Assign have changed, and then
// tells the other nodes of it. Call it before these changes are confirmed.
func (p *Plane) Commit() { p.step(func(gossip.Local) {}) }

// Meet connects this node to another one, and thereby to that node's cluster.
func (p *Plane) Meet(host string, port, busPort int) error {
	return p.order(func(l gossip.Local) error { return p.machine.Meet(l, host, port, busPort) })
}

// Forget removes a node from the list of known nodes. For a minute, gossip
// cannot bring it back.
func (p *Plane) Forget(id string) error {
	return p.order(func(l gossip.Local) error { return p.machine.Forget(l, id) })
}

// Replicate makes this node a replica of the node with the given id.
func (p *Plane) Replicate(id string) error {
	return p.order(func(l gossip.Local) error { return p.machine.Replicate(l, id) })
}

// Failover makes this replica replace its primary. With force, it does not need
// the primary's help. With takeover, it does not need votes either.
func (p *Plane) Failover(force, takeover bool) error {
	mode := gossip.Gently
	switch {
	case takeover:
		mode = gossip.Takeover
	case force:
		mode = gossip.Force
	}
	return p.order(func(l gossip.Local) error { return p.machine.Failover(l, mode) })
}

// Reset makes this node leave the cluster, and forget all other nodes. With
// hard, the node also gets a new id, and its epochs become 0. If the node was a
// replica, its data is deleted before Reset returns.
func (p *Plane) Reset(hard bool) error {
	err := p.order(func(l gossip.Local) error { return p.machine.Reset(l, hard, slot.NewID()) })
	if err == nil {
		for s := range slot.Slot(p.config.Store.Count()) {
			if p.hasKeys(s) {
				p.sweeper.Sweep(s)
			}
		}
	}
	return err
}

// SetConfigEpoch gives a new node its first epoch.
func (p *Plane) SetConfigEpoch(epoch uint64) error {
	return p.order(func(l gossip.Local) error { return p.machine.SetConfigEpoch(l, epoch) })
}

// BumpEpoch gives this node a new epoch above all others, unless it already has
// the highest one. It returns the node's epoch, and whether the epoch changed.
func (p *Plane) BumpEpoch() (epoch uint64, bumped bool) {
	p.step(func(l gossip.Local) { epoch, bumped = p.machine.BumpEpoch(l) })
	return epoch, bumped
}

// SaveConfig writes nodes.conf.
func (p *Plane) SaveConfig() error {
	p.acting.Lock()
	defer p.acting.Unlock()
	if p.over {
		return errOver
	}
	p.mu.Lock()
	file := p.machine.File()
	p.mu.Unlock()
	return p.nodesFile.Write(file.Append(nil))
}
