package gossip

import (
	"slices"

	"slotbench/internal/redis/slot"
)

// node is a member of the cluster, or a node that may become one. The fields
// from `flags` to `reports` share a cache line, since handling a gossip message
// reads them for a tenth of all nodes.
type node struct {
	flags       Flags
	seat        int16    // its index in Machine.seats
	owned       int32    // number of slots that it owns
	rumourRound uint64   // number of the last message whose gossip named it: see Machine.rumourRound
	pingSent    int64    // time of the unanswered ping; 0: none
	ponged      int64    // time of the last proof that it was alive: a pong, or gossip
	out         *link    // this node's link to it
	reports     []report // other nodes' reports that it is unreachable

	in       *link // its link to this node
	heard    int64 // time of its last message
	ahead    int64 // estimate of how far its clock is ahead of this node's
	of       *node // the primary that it replicates from; nil: it is a primary, or its primary is unknown
	replicas []*node

	id string
	address
	hostname, nodename string
	shardID            string
	extends            bool // it understands extensions

	epoch   uint64 // epoch of its claim to its slots
	slots   *Slots // never nil
	private bool   // the slots field may be modified in place, since no message shares it
	partial bool   // its last claim lacked some of its slots: see Machine.unclaimed

	created  int64
	failed   int64 // time at which it was marked as Failed
	voted    int64 // time of this node's last vote for one of its replicas
	orphaned int64 // time at which it lost its last working replica; 0: it has one
	offset   int64 // replication offset
}

// address holds the ports of a node, and the host at which other nodes reach
// it.
type address struct {
	host                   string // "": not known
	port, tlsPort, busPort int
}

var noSlots Slots

func newNode(id string, flags Flags, now int64) *node {
	return &node{id: id, flags: flags, slots: &noSlots, created: now}
}

func (n *node) is(f Flags) bool { return n.flags&f != 0 }

func (n *node) set(f Flags, on bool) {
	n.flags &^= f
	if on {
		n.flags |= f
	}
}

// shardPrimary returns the primary whose slots the node serves: itself or, for a
// replica, its primary. It returns nil for a replica whose primary is unknown.
func (n *node) shardPrimary() *node {
	if n.is(Replica) {
		return n.of
	}
	return n
}

// reachable reports whether a message can be sent to the node at once.
func (n *node) reachable() bool { return n.out != nil && n.out.up }

// working returns the number of n's replicas that have none of the given flags.
func (n *node) working(broken Flags) int {
	working := 0
	for _, r := range n.replicas {
		if !r.is(broken) {
			working++
		}
	}
	return working
}

// add adds a node to the records.
func (m *Machine) add(n *node) {
	seat := slices.Index(m.seats, nil)
	if seat < 0 {
		seat = len(m.seats)
		m.seats, m.due = append(m.seats, nil), append(m.due, 0)
	}
	n.seat = int16(seat)
	m.seats[seat], m.due[seat] = n, 0
	m.nodes = append(m.nodes, n)
	m.byID[n.id] = n
}

// remove removes a node, with its slots, reports and links.
func (m *Machine) remove(n *node) {
	m.removeSlots(n)
	m.closeSlotsWith(n)
	for _, other := range m.nodes {
		other.withdraw(n)
	}
	for len(n.replicas) > 0 {
		m.leave(n.replicas[0])
	}
	m.leave(n)
	if n.out != nil {
		m.closeLink(n.out)
	}
	if n.in != nil {
		m.closeLink(n.in)
	}
	m.seats[n.seat] = nil
	gone := func(other *node) bool { return other == n }
	m.nodes, m.suspects = slices.DeleteFunc(m.nodes, gone), slices.DeleteFunc(m.suspects, gone)
	if m.byID[n.id] == n {
		delete(m.byID, n.id)
	}
	m.topologyChanged()
}

// rename gives a node its real id, which replaces the temporary one from Meet.
func (m *Machine) rename(n *node, id string) {
	delete(m.byID, n.id)
	n.id = id
	m.byID[id] = n
}

// join records that a node is a replica of a primary.
func (m *Machine) join(replica, primary *node) {
	m.leave(replica)
	replica.of = primary
	m.joined++
	primary.replicas = append(primary.replicas, replica)
	primary.set(MigratesTo, true)
}

// leave separates a replica from its primary in the records.
func (m *Machine) leave(replica *node) {
	primary := replica.of
	if primary == nil {
		return
	}
	primary.replicas = slices.DeleteFunc(primary.replicas, func(n *node) bool { return n == replica })
	m.joined--
	if len(primary.replicas) == 0 {
		primary.set(MigratesTo, false)
	}
	replica.of = nil
}

// promote records that a node is a primary.
func (m *Machine) promote(n *node) {
	if n.is(Primary) {
		return
	}
	if n.of != nil {
		m.leave(n)
		if n != m.self {
			n.set(MigratesTo, true)
		}
	}
	n.flags = n.flags&^Replica | Primary
	m.topologyChanged()
}

// hasKeys reports whether this server holds keys of a slot.
func (m *Machine) hasKeys(s slot.Slot) bool { return m.local.HasKeys != nil && m.local.HasKeys(s) }

// newID returns 40 random hex digits.
func (m *Machine) newID() string {
	const digits = "0123456789abcdef"
	var id [40]byte
	for i := range id {
		id[i] = digits[m.random.IntN(len(digits))]
	}
	return string(id[:])
}
