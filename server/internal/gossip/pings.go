package gossip

import (
	"cmp"
	"time"
)

const (
	// pingCandidates is the number of nodes that are drawn at random once a
	// second. The one with the oldest pong gets a ping. So every node is pinged
	// regularly, with little traffic.
	pingCandidates = 5
	// The time limit of a handshake is the node timeout, but at least
	// minHandshakeMillis. Opening a link may take longer than a short node
	// timeout.
	minHandshakeMillis = 1000
)

// header returns a message with the fields that every message has. They
// describe this node's state.
func (m *Machine) header(t Type) *Message {
	self := m.self
	primary := cmp.Or(self.shardPrimary(), self)
	msg := &Message{
		Type: t, Sender: self.id, Flags: self.flags,
		Host: m.settings.AnnounceHost, Port: self.port, TLSPort: self.tlsPort, BusPort: self.busPort,
		CurrentEpoch: m.currentEpoch, ConfigEpoch: primary.epoch, Offset: m.local.Offset,
		Down: m.state.down, Extends: true,
		Paused: m.handover.paused,
	}
	if self.of != nil {
		msg.Of = self.of.id
	}
	if primary.owned > 0 {
		msg.Slots = primary.share()
	}
	return msg
}

// send sends a message on a link if the link is up.
func (m *Machine) send(l *link, msg *Message) {
	if l == nil || !l.up {
		return
	}
	m.stats.Sent[msg.Type]++
	m.effects.Send = append(m.effects.Send, Send{l.number, msg})
}

// broadcast sends a message to every node with an open link.
func (m *Machine) broadcast(msg *Message) {
	for _, n := range m.nodes {
		if !n.is(Handshake) {
			m.send(n.out, msg)
		}
	}
}

// ping sends a Ping, Pong or Meet with gossip if the link is up.
func (m *Machine) ping(l *link, t Type) {
	if l == nil || !l.up {
		return
	}
	if t != Pong && !l.inbound {
		l.node.pingSent = m.now()
		m.due[l.node.seat] = 0
	}
	msg := m.header(t)
	msg.Gossip = m.gossip()
	if l.node != nil && l.node.extends {
		m.addExtensions(msg)
	}
	m.send(l, msg)
}

// announce sends this node's new state to all nodes at once, as a pong without
// a ping.
func (m *Machine) announce() { m.announceTo(func(*node) bool { return true }) }

// announceTo sends this node's new state to the nodes for which wanted returns
// true.
func (m *Machine) announceTo(wanted func(*node) bool) {
	var plain, extended *Message
	for _, n := range m.nodes {
		if n == m.self || n.is(Handshake) || !n.reachable() || !wanted(n) {
			continue
		}
		msg := &plain
		if n.extends {
			msg = &extended
		}
		if *msg == nil {
			*msg = m.header(Pong)
			(*msg).Gossip = m.gossip()
			if n.extends {
				m.addExtensions(*msg)
			}
		}
		m.send(n.out, *msg)
	}
}

// pingRandomNode draws a few nodes at random, and pings the one with the oldest
// pong.
func (m *Machine) pingRandomNode() {
	var oldest *node
	for range pingCandidates {
		n := m.nodes[m.random.IntN(len(m.nodes))]
		if n == m.self || n.is(Handshake) || !n.reachable() || n.pingSent != 0 {
			continue
		}
		if oldest == nil || n.ponged < oldest.ponged {
			oldest = n
		}
	}
	if oldest != nil {
		m.ping(oldest.out, Ping)
	}
}

// checkDueNodes checks the nodes whose check is due. In a cluster of 1000
// nodes, that is about ten per tick.
func (m *Machine) checkDueNodes() {
	now := m.now()
	m.suspects = m.suspects[:0]
	for seat, due := range m.due {
		if now < due {
			continue
		}
		n := m.seats[seat]
		if !m.watches(n) {
			m.checkMissing(n)
			continue
		}
		if n.is(Handshake) {
			m.continueHandshake(n)
			continue
		}
		m.check(n)
		if n.is(Suspected) {
			m.suspects = append(m.suspects, n)
		}
		switch {
		case n.is(Suspected), n.out == nil:
		case !n.reachable():
			m.due[seat] = m.dialDue(n)
		case n.pingSent == 0:
			m.due[seat] = m.pingDue(n)
		default:
			m.due[seat] = m.silentDue(n)
		}
	}
}

// checkMissing suspects a primary with slots whose address another node has taken,
// such as the same machine with an empty disk. It cannot be pinged, and without
// this no replica would ever replace it. n may be nil, or any other node.
func (m *Machine) checkMissing(n *node) {
	if n == nil || n == m.self || n.owned == 0 || n.is(Failed) {
		return
	}
	if n.pingSent == 0 {
		n.pingSent = m.now()
	}
	if m.now()-max(n.pingSent, n.heard) <= m.settings.TimeoutMillis {
		return
	}
	if !n.is(Suspected) {
		n.set(Suspected, true)
		m.state.stale = true
	}
	m.suspects = append(m.suspects, n)
}

// continueHandshake continues a handshake, or ends it at its time limit.
func (m *Machine) continueHandshake(n *node) {
	if m.now()-n.created > max(m.settings.TimeoutMillis, minHandshakeMillis) {
		m.remove(n)
	} else if n.out == nil {
		m.dial(n)
	}
}

// check connects to a node, pings it or marks it as suspected, if necessary.
func (m *Machine) check(n *node) {
	now, timeout := m.now(), m.settings.TimeoutMillis
	if n.out == nil {
		m.dial(n)
	}
	if n.is(Failed) && n.failed == 0 {
		n.failed = now // the time of the failure is unknown, so use the time of this node's first check
	}
	unanswered := now - n.pingSent // used only if a ping is unanswered
	silent := min(unanswered, now-n.heard)
	// The link may be broken although the node works. Messages on the other
	// link, which the node has opened, may even still arrive.
	if n.pingSent != 0 && (silent > timeout/2 || unanswered > timeout) && now-n.out.since > timeout {
		m.closeLink(n.out)
	}
	switch {
	case n.pingSent == 0 && now >= m.pingDue(n):
		if n.reachable() {
			m.ping(n.out, Ping)
		} else {
			n.pingSent = now // Linked will send the ping
		}
	case n.pingSent != 0 && silent > timeout && !n.is(Suspected|Failed):
		n.set(Suspected, true)
		m.state.stale = true
	}
}

// seconds converts milliseconds to the seconds that gossip uses.
func seconds(millis int64) int64 { return millis / time.Second.Milliseconds() }
