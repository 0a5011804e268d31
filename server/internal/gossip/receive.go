package gossip

import "cmp"

// Receive handles a message from a link. Call it for every message.
func (m *Machine) Receive(l Local, number Link, msg *Message) {
	m.begin(l)
	defer m.end()
	on := m.links[number]
	if on == nil || int(msg.Type) >= len(m.stats.Received) {
		return
	}
	m.stats.Received[msg.Type]++
	sender := m.identify(on, msg)
	if sender != nil {
		m.applyHeader(sender, msg)
	}
	switch msg.Type {
	case Ping, Pong, Meet:
		m.answerPing(on, sender, msg)
		return
	}
	if sender == nil {
		return // other messages are accepted only from members
	}
	switch msg.Type {
	case Fail:
		if n := m.byID[msg.Failed]; n != nil && !n.is(Failed|Myself) {
			m.note("Node %s has failed, says node %s.", n.id, sender.id)
			m.fail(n)
		}
	case Publish, PublishShard:
		m.effects.Delivered = append(m.effects.Delivered, Delivery{msg.Channel, msg.Payload, msg.Type == PublishShard})
	case AuthRequest:
		m.vote(sender, msg)
	case AuthAck:
		m.countVote(sender, msg)
	case Update:
		m.applyUpdate(msg.Claim)
	case PauseStart:
		m.pause(sender)
	}
}

// applyHeader updates the records of a message's sender with the state that the
// message describes.
func (m *Machine) applyHeader(sender *node, msg *Message) {
	sender.heard = m.now()
	sender.extends = sender.extends || msg.Extends
	if sender.is(Handshake) || sender == m.self {
		return
	}
	if sender.out == nil {
		m.due[sender.seat] = 0
	}
	m.observeEpoch(msg.CurrentEpoch)
	if msg.Of != "" && sender.is(Primary) {
		// The sender has become a replica of the node that took over its slots.
		// Its message also describes that node's claim. Apply the claim now:
		// the new owner's own message may arrive later, and until then the
		// slots would have no owner.
		m.applyUpdate(&Claim{msg.Of, msg.ConfigEpoch, msg.Slots})
	}
	if msg.ConfigEpoch > sender.epoch {
		sender.epoch = msg.ConfigEpoch
		m.save()
		m.mapChanged()
	}
	sender.offset = msg.Offset
	if msg.Paused && sender == m.self.of {
		m.learnFinalOffset(msg.Offset)
	}
}

// answerPing handles a Ping, Pong or Meet, and answers it.
func (m *Machine) answerPing(on *link, sender *node, msg *Message) {
	if msg.Type != Pong {
		m.learnOwnHost(on, msg.Type)
		if sender == nil && msg.Type == Meet {
			m.acceptMeet(on, msg)
		}
		m.ping(on, Pong)
	}
	if !on.inbound && !m.checkIdentity(on, sender, msg) {
		return
	}
	if !on.inbound && sender == nil { // this message has completed the handshake
		sender = on.node
		m.applyHeader(sender, msg)
	}
	if !on.inbound && msg.Type == Pong {
		m.answered(on.node)
	}
	if sender == nil || sender == m.self {
		return
	}
	sender.set(NoFailover, msg.Flags&NoFailover != 0)
	if msg.Type == Ping && !sender.is(Handshake) {
		m.updateAddress(sender, on, msg)
	}
	if m.isOvertaken(sender, msg) {
		return
	}
	m.learnRole(sender, msg)
	m.applyClaim(sender, msg)
	if !on.inbound && msg.Type == Pong {
		m.countDenial(sender, msg)
	}
	m.separateEpochs(sender, msg.ConfigEpoch)
	m.applyGossip(sender, msg.Gossip)
	m.applyExtensions(sender, msg)
}

// isOvertaken reports whether the sender wrote a message before it replaced its
// failed primary. The news of that may have come first, on the other link. Its
// replicas would otherwise return to the failed node, and stay if it never does.
func (m *Machine) isOvertaken(sender *node, msg *Message) bool {
	former := m.byID[msg.Of]
	return former != nil && former.is(Failed) && former.owned == 0 && sender.owned > 0 && msg.ConfigEpoch < sender.epoch
}

// learnOwnHost records the address at which another node has reached this one.
func (m *Machine) learnOwnHost(on *link, t Type) {
	if m.settings.AnnounceHost != "" || on.localHost == "" || on.localHost == m.self.host {
		return
	}
	if t == Meet || m.self.host == "" {
		m.self.host = on.localHost
		m.note("This node is reached at %s.", on.localHost)
		m.topologyChanged()
	}
}

// acceptMeet begins a handshake with a node that asks to join this node's cluster.
// Its gossip can be trusted, since the message results from an operator's
// CLUSTER MEET.
func (m *Machine) acceptMeet(on *link, msg *Message) {
	n := newNode(m.newID(), Handshake, m.now())
	n.address = address{cmp.Or(msg.Host, on.remoteHost), msg.Port, msg.TLSPort, msg.BusPort}
	m.add(n)
	m.applyGossip(nil, msg.Gossip)
}

// checkIdentity checks the identity of the node that answers on a link that this
// node has opened. It reports whether the message can be used and the link is
// still open.
func (m *Machine) checkIdentity(on *link, sender *node, msg *Message) bool {
	n := on.node
	switch {
	case n.is(Handshake) && sender != nil:
		m.updateAddress(sender, on, msg)
		m.remove(n) // the node is already known by its real id
		return false
	case n.is(Handshake) && !IsID(msg.Sender):
		m.remove(n)
		return false
	case n.is(Handshake):
		m.rename(n, msg.Sender)
		n.set(Handshake|MeetFirst, false)
		m.topologyChanged()
	case n.id != msg.Sender:
		// Another node uses the address now.
		n.set(NoAddress, true)
		n.address = address{}
		m.closeLink(on)
		m.due[n.seat] = 0
		m.topologyChanged()
		return false
	}
	return true
}

// learnRole updates a node's role and, for a replica, its primary.
func (m *Machine) learnRole(n *node, msg *Message) {
	of := msg.Of
	if of == "" {
		if n.is(Replica) { // until now, its recorded epoch was its primary's
			n.epoch = msg.ConfigEpoch
		}
		m.promote(n)
		return
	}
	if n.is(Primary) || !n.is(Replica) {
		m.removeSlots(n)
		n.flags = n.flags&^(Primary|MigratesTo) | Replica
		m.topologyChanged()
	}
	if primary := m.byID[of]; primary != nil && primary != n && primary != n.of {
		m.join(n, primary)
		m.save()
		m.mapChanged()
	}
}
