package gossip

import "cmp"

// link is a connection between the buses of two nodes. Each node opens a link
// to every other node, sends its pings on it, and gets the pongs on it. So
// there are two links between any two nodes.
type link struct {
	number     Link
	node       *node // the node at the other end; nil: not identified yet
	inbound    bool  // the other node opened it
	up         bool  // messages can be sent
	since      int64
	remoteHost string
	localHost  string
}

func (m *Machine) newLink() *link {
	m.lastLink++
	l := &link{number: m.lastLink, since: m.now()}
	m.links[l.number] = l
	return l
}

// dial opens this node's link to another node.
func (m *Machine) dial(n *node) {
	l := m.newLink()
	l.node, l.remoteHost, n.out = n, n.host, l
	m.effects.Dial = append(m.effects.Dial, Dial{l.number, n.host, n.busPort})
}

// closeLink closes a link and removes it from the records.
func (m *Machine) closeLink(l *link) {
	m.forgetLink(l)
	m.effects.Close = append(m.effects.Close, l.number)
}

// forgetLink removes a closed link from the records.
func (m *Machine) forgetLink(l *link) {
	delete(m.links, l.number)
	if n := l.node; n != nil && n.out == l {
		n.out = nil
		if l.up { // a link that was never up is not opened again at once: see dialDue
			m.due[n.seat] = 0
		}
	} else if n != nil && n.in == l {
		n.in = nil
	}
}

// Accepted records that another node has connected to this node's bus.
// localHost is this node's address on that connection.
func (m *Machine) Accepted(l Local, remoteHost, localHost string) Link {
	m.begin(l)
	accepted := m.newLink()
	accepted.inbound, accepted.up = true, true
	accepted.remoteHost, accepted.localHost = remoteHost, localHost
	m.end()
	return accepted.number
}

// Linked records that the connection of a Dial is open. localHost is this
// node's address on that connection.
func (m *Machine) Linked(l Local, number Link, localHost string) {
	m.begin(l)
	defer m.end()
	opened := m.links[number]
	if opened == nil || opened.up {
		return
	}
	opened.up, opened.localHost = true, localHost
	n := opened.node
	waiting := n.pingSent
	first := Ping
	if n.is(MeetFirst) {
		first = Meet // sent on every new link until the node has answered a Meet
	}
	m.ping(opened, first)
	if waiting != 0 {
		n.pingSent = waiting // the old ping is still unanswered: a new link does not prove that the node works
	}
}

// Unlinked records that a link has broken, or that a Dial has failed.
func (m *Machine) Unlinked(l Local, number Link) {
	m.begin(l)
	defer m.end()
	broken := m.links[number]
	if broken == nil {
		return
	}
	m.forgetLink(broken)
	if n := broken.node; n != nil && !broken.up && n.pingSent == 0 {
		n.pingSent = m.now() // an unreachable node is treated like one that does not answer a ping
	}
}

// identify returns the node that has sent a message, or nil if no such node is
// in the records.
func (m *Machine) identify(l *link, msg *Message) *node {
	if l.node != nil && !l.node.is(Handshake) {
		if l.node.id != msg.Sender {
			return nil // another node answers at this address, perhaps one of another cluster
		}
		return l.node
	}
	sender := m.byID[msg.Sender]
	if sender == nil || sender == m.self || l.node != nil {
		return sender
	}
	if sender.in != nil {
		m.closeLink(sender.in) // the node has connected again before the loss of the old link was noticed
	}
	l.node, sender.in = sender, l
	return sender
}

// updateAddress updates the address of a node if a message on the node's own
// link shows a new one.
func (m *Machine) updateAddress(n *node, l *link, msg *Message) {
	now := address{cmp.Or(msg.Host, l.remoteHost), msg.Port, msg.TLSPort, msg.BusPort}
	if l == n.out || n == m.self || now.host == "" || n.address == now {
		return
	}
	n.address = now
	n.set(NoAddress, false)
	if n.out != nil {
		m.closeLink(n.out)
	}
	m.note("Node %s is now at %s:%d.", n.id, n.host, n.port)
	if m.self.of == n {
		m.copyFrom(n)
	}
	m.topologyChanged()
}

// copyFrom tells the server to replicate from a primary, if the primary's
// address is known.
func (m *Machine) copyFrom(primary *node) {
	if primary.is(NoAddress) || primary.host == "" {
		m.following = false
		return
	}
	m.effects.Follow = &Follow{primary.host, primary.port, primary.id}
	m.following = true
}

// startFollowing tells the server to replicate from its primary, if the
// primary's address was not known before.
func (m *Machine) startFollowing() {
	if m.self.of != nil && !m.following {
		m.copyFrom(m.self.of)
	}
}
