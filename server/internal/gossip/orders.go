package gossip

import (
	"fmt"
	"net/netip"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

func refuse(format string, args ...any) error {
	return topology.Refusal(fmt.Sprintf(format, args...))
}

// Meet connects this node to another one, and thereby to all nodes of that
// node's cluster.
func (m *Machine) Meet(l Local, host string, port, busPort int) error {
	m.begin(l)
	defer m.end()
	parsed, err := netip.ParseAddr(host)
	valid := func(port int) bool { return port > 0 && port < 65536 }
	if err != nil || parsed.Zone() != "" || !valid(port) || !valid(busPort) {
		return refuse("Invalid node address specified: %s:%d", host, port)
	}
	host = parsed.String()
	for _, n := range m.nodes {
		if n.is(Handshake) && n.host == host && n.port == port && n.busPort == busPort {
			return nil // a handshake with it has begun already
		}
	}
	n := newNode(m.newID(), Handshake|MeetFirst, m.now())
	n.address = address{host: host, port: port, busPort: busPort}
	m.add(n)
	return nil
}

// Forget removes a node from the records. For a minute, gossip cannot bring it
// back.
func (m *Machine) Forget(l Local, id string) error {
	m.begin(l)
	defer m.end()
	n := m.byID[id]
	switch {
	case n == nil && m.isBanned(id):
		return nil // a message from another node has already removed it
	case n == nil:
		return refuse("Unknown node %s", id)
	case n == m.self:
		return refuse("I tried hard but I can't forget myself...")
	case n == m.self.of:
		return refuse("Can't forget my master!")
	}
	m.ban(n, m.now()+banMillis)
	return nil
}

// Replicate makes this node a replica of the node with the given id.
func (m *Machine) Replicate(l Local, id string) error {
	m.begin(l)
	defer m.end()
	n := m.byID[id]
	switch {
	case n == nil:
		return refuse("Unknown node %s", id)
	case n == m.self:
		return refuse("Can't replicate myself")
	case n.is(Replica):
		return refuse("I can only replicate a master, not a replica.")
	case m.self.is(Primary) && (m.self.owned > 0 || m.holdsKeys()):
		return refuse("To set a master the node must be empty and without assigned slots.")
	}
	m.follow(n)
	return nil
}

func (m *Machine) holdsKeys() bool {
	for s := range slot.Slot(slot.DefaultCount) {
		if m.hasKeys(s) {
			return true
		}
	}
	return false
}

// Reset makes this node leave the cluster, and removes all other nodes from its
// records. If hard is true, the node also takes newID as its id, and its epochs
// become 0.
func (m *Machine) Reset(l Local, hard bool, newID string) error {
	m.begin(l)
	defer m.end()
	if m.self.is(Primary) && m.holdsKeys() {
		return refuse("CLUSTER RESET can't be called with master nodes containing keys")
	}
	if m.self.is(Replica) {
		for s := range slot.Slot(slot.DefaultCount) {
			if m.hasKeys(s) {
				m.effects.Lost = append(m.effects.Lost, s) // the keys belonged to the primary
			}
		}
		m.promote(m.self)
		m.effects.Follow, m.following = &Follow{}, false
	}
	m.abandonHandover()
	m.closeSlotsWith(nil)
	for len(m.nodes) > 1 {
		m.remove(m.nodes[len(m.nodes)-1])
	}
	m.removeSlots(m.self)
	m.banned = nil
	if hard {
		m.currentEpoch, m.lastVoteEpoch, m.self.epoch = 0, 0, 0
		m.rename(m.self, newID)
		m.self.shardID = m.newID()
	}
	m.topologyChanged()
	return nil
}

// SetConfigEpoch gives a new node its first epoch.
func (m *Machine) SetConfigEpoch(l Local, epoch uint64) error {
	m.begin(l)
	defer m.end()
	switch {
	case len(m.nodes) > 1:
		return refuse("The user can assign a config epoch only when the node does not know any other node.")
	case m.self.epoch != 0:
		return refuse("Node config epoch is already non-zero")
	}
	m.self.epoch = epoch
	m.observeEpoch(epoch)
	m.topologyChanged()
	return nil
}

// BumpEpoch gives this node a new epoch above all others, unless it already has
// the highest one, or has granted slots. It returns the node's epoch, and
// whether it has changed.
func (m *Machine) BumpEpoch(l Local) (epoch uint64, bumped bool) {
	m.begin(l)
	defer m.end()
	bumped = len(m.grants) == 0 && m.takeHighestEpoch()
	return m.self.epoch, bumped
}

// Publish sends a message to the subscribers of all nodes. If shard is true, it
// sends the message only to the nodes of this node's shard.
func (m *Machine) Publish(l Local, channel, payload []byte, shard bool) {
	m.begin(l)
	defer m.end()
	msg := m.header(Publish)
	msg.Channel, msg.Payload = channel, payload
	if !shard {
		m.broadcast(msg)
		return
	}
	msg.Type = PublishShard
	if primary := m.self.shardPrimary(); primary != nil {
		m.send(primary.out, msg)
		for _, n := range primary.replicas {
			m.send(n.out, msg)
		}
	}
}
