// Package dflycluster is a control plane whose nodes do not exchange messages.
// Clients send the whole topology to each node with DFLYCLUSTER CONFIG. They
// change single slots with CLUSTER SETSLOT, ADDSLOTS and DELSLOTS. The package
// opens no socket, and the caller provides the time. One goroutine deletes the
// keys of slots that the node no longer owns.
//
// To configure a cluster, start the nodes and ask each one for its id with
// CLUSTER MYID. Then send the same configuration, with the addresses and slots
// of all nodes, to every node with DFLYCLUSTER CONFIG. After a restart, a node
// has a new id and no topology, so the configuration must be sent again.
//
// To move a slot, use SETSLOT IMPORTING and SETSLOT MIGRATING, and then
// GETKEYSINSLOT and MIGRATE until the slot is empty. At the end, send CLUSTER
// SETSLOT slot NODE id to every node, beginning with the target. redis-cli
// --cluster reshard does the same. All nodes then agree on the owners, but each
// node has its own epochs.
package dflycluster

import (
	"errors"
	"slices"
	"sync"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// Plane is a node's control plane.
type Plane struct {
	*topology.Holder
	store     store.Store
	nowMillis func() int64
	sweeper   *store.Sweeper

	// changing serializes changes. A goroutine that needs both p.changing and
	// a slot's lock must lock p.changing first.
	changing sync.Mutex
	// follow makes this node a replica of the given primary. With the zero
	// Node, it makes this node a primary. When follow returns, no more changes
	// from the old primary will be applied. If follow is nil, this node cannot
	// be a replica.
	follow func(primary slot.Node)
}

// Over returns a control plane that continues with the topology in holder. From
// then on, only the control plane may change it.
func Over(holder *topology.Holder, st store.Store, nowMillis func() int64) *Plane {
	return &Plane{Holder: holder, store: st, nowMillis: nowMillis, sweeper: store.StartSweeper(st, nowMillis, nil)}
}

// OnRole sets the function that changes this node's role when a configuration
// requires it. The function makes the node a replica of the given primary or,
// with the zero Node, a primary. Call OnRole before the first Configure.
func (p *Plane) OnRole(follow func(primary slot.Node)) { p.follow = follow }

// Close stops the background deletion of keys. Some keys may remain in slots
// that this node does not own.
func (p *Plane) Close() error {
	p.sweeper.Close()
	return nil
}

// AddSlots makes this node the owner of slots that have no owner. If it fails,
// no slot is changed.
func (p *Plane) AddSlots(slots []slot.Slot) error {
	p.changing.Lock()
	defer p.changing.Unlock()
	for _, s := range slots {
		p.sweeper.Sweep(s)
	}
	err := p.Change(func(m *topology.Map) (*topology.Map, error) { return m.Add(slots) })
	p.awaitCommands(slots)
	return err
}

// DeleteSlots removes the owners of slots. If it fails, no slot is changed.
// The slots' keys stay, as in Redis.
func (p *Plane) DeleteSlots(slots []slot.Slot) error {
	p.changing.Lock()
	defer p.changing.Unlock()
	err := p.Change(func(m *topology.Map) (*topology.Map, error) { return m.Delete(slots) })
	p.awaitCommands(slots)
	return err
}

// Migrating marks a slot of this node as migrating to another node.
func (p *Plane) Migrating(s slot.Slot, to string) error {
	return p.changeSlot(s, func(m *topology.Map, _ store.Table) (*topology.Map, error) { return m.Migrate(s, to) })
}

// Importing marks another node's slot as being imported by this node.
func (p *Plane) Importing(s slot.Slot, from string) error {
	return p.changeSlot(s, func(m *topology.Map, _ store.Table) (*topology.Map, error) { return m.Import(s, from) })
}

// Stable removes the mark of a migrating or importing slot.
func (p *Plane) Stable(s slot.Slot) error {
	return p.changeSlot(s, func(m *topology.Map, _ store.Table) (*topology.Map, error) { return m.Stable(s), nil })
}

// Assign makes a node the owner of a slot. It fails if this node owns the slot
// and still has keys in it.
func (p *Plane) Assign(s slot.Slot, id string) error {
	return p.changeSlot(s, func(m *topology.Map, t store.Table) (*topology.Map, error) { return m.Assign(s, id, store.Living(t)) })
}

// changeSlot changes one slot while holding the slot's lock, so that no command
// can add a key between the check for keys and the change.
func (p *Plane) changeSlot(s slot.Slot, change func(*topology.Map, store.Table) (*topology.Map, error)) error {
	p.changing.Lock()
	defer p.changing.Unlock()
	p.sweeper.Sweep(s)
	t := p.store.Lock(s, p.nowMillis())
	defer p.store.Unlock(s)
	return p.Change(func(m *topology.Map) (*topology.Map, error) { return change(m, t) })
}

// awaitCommands waits for all commands that were routed under the slots' old
// ownership. A command holds its slot's lock from the moment it is routed until
// it finishes, so locking each slot once is enough.
func (p *Plane) awaitCommands(slots []slot.Slot) {
	for _, s := range slots {
		p.store.Lock(s, p.nowMillis())
		p.store.Unlock(s)
	}
}

//lint:ignore ST1005 sent to clients as an error reply, in the style of ErrConfig
var errReplica = errors.New("Invalid cluster configuration. This node cannot be a replica.")

// Configure replaces the topology with one in Dragonfly's JSON format. It
// removes the marks of all migrating and importing slots. It also deletes the
// keys of slots that now belong to other nodes. If the topology is the same as
// before, nothing changes.
func (p *Plane) Configure(config []byte) error {
	nodes, spans, err := parse(config, p.store.Count())
	if err != nil {
		return err
	}
	p.changing.Lock()
	defer p.changing.Unlock()
	if p.Map().Same(nodes, spans) {
		return nil
	}
	primary := primaryOf(nodes, p.Map().Self().ID)
	switch {
	case p.follow == nil && primary != slot.Node{}:
		return errReplica
	case p.follow != nil && primary == slot.Node{}:
		p.follow(primary) // take the new role before clients may write to this node
	}
	for s := range int(p.store.Count()) {
		p.sweeper.Sweep(slot.Slot(s))
	}
	err = p.Change(func(m *topology.Map) (*topology.Map, error) { return m.Replace(nodes, spans), nil })
	for s := range int(p.store.Count()) {
		p.sweeper.Mark(slot.Slot(s), p.Map().Foreign)
	}
	p.sweeper.Wake()
	if err == nil && primary != (slot.Node{}) {
		p.follow(primary)
	}
	return err
}

// primaryOf returns the primary of the node with the given id. If that node is
// a primary itself, it returns the zero Node.
func primaryOf(nodes []topology.Node, id string) slot.Node {
	at := slices.IndexFunc(nodes, func(n topology.Node) bool { return n.ID == id && n.Of != "" })
	if at < 0 {
		return slot.Node{}
	}
	return nodes[slices.IndexFunc(nodes, func(n topology.Node) bool { return n.ID == nodes[at].Of })].Node
}
