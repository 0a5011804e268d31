package gossip

import "cmp"

const (
	// A message carries news of 1/rumourShare of all nodes, and of at least
	// minRumours nodes. Any two nodes exchange about eight messages within two node
	// timeouts. So most reports of an unreachable node reach a majority in time.
	rumourShare = 10
	minRumours  = 3
	// drawsPerRumour limits the random draws for each rumour. A draw fails if
	// the message already names the drawn node.
	drawsPerRumour = 3
	// With each message, the estimated difference between two clocks is multiplied
	// by aheadKept/16. Otherwise an old estimate would remain after somebody has
	// corrected a clock.
	aheadKept = 15
)

// gossip returns the news for a message. It is about some random nodes, and
// about all nodes that this node suspects. So a majority soon agrees on a
// failure.
func (m *Machine) gossip() []Rumour {
	m.rumourRound++
	others := len(m.nodes) - 2 // without this node and the receiver
	wanted := min(max(len(m.nodes)/rumourShare, minRumours), others)
	if wanted <= 0 && len(m.suspects) == 0 {
		return nil
	}
	rumours := make([]Rumour, 0, max(wanted, 0)+len(m.suspects))
	for draws := wanted * drawsPerRumour; draws > 0 && others > 0 && len(rumours) < wanted; draws-- {
		n := m.nodes[m.random.IntN(len(m.nodes))]
		if n == m.self || n.is(Suspected) || n.rumourRound == m.rumourRound {
			continue
		}
		others--
		if !announceable(n) || n.out == nil && n.owned == 0 {
			continue
		}
		n.rumourRound = m.rumourRound
		rumours = append(rumours, n.rumour())
	}
	for _, n := range m.suspects {
		if n.is(Suspected) && !n.is(Handshake) {
			rumours = append(rumours, n.rumour())
		}
	}
	return rumours
}

func announceable(n *node) bool { return !n.is(Handshake | NoAddress | Myself) }

func (n *node) rumour() Rumour {
	return Rumour{
		ID: n.id, Host: n.host, Port: n.port, TLSPort: n.tlsPort, BusPort: n.busPort, Flags: n.flags,
		PingSentUnix: seconds(n.pingSent), PongUnix: seconds(n.ponged),
	}
}

// applyGossip applies a message's gossip. sender is nil if the message comes
// from a node that is not a member yet, but asks to join.
func (m *Machine) applyGossip(sender *node, rumours []Rumour) {
	if sender != nil {
		m.compareClocks(sender, rumours)
	}
	for i := range rumours {
		r := &rumours[i]
		n := m.byID[r.ID]
		switch {
		case n == m.self:
		case n != nil:
			m.applyRumour(sender, n, r)
		case sender != nil && !r.is(NoAddress) && r.Host != "" && IsID(r.ID) && !m.isBanned(r.ID):
			m.addFromRumour(r)
		}
	}
}

// compareClocks estimates how far the sender's clock is ahead of this node's.
// The sender reports when it received its last pongs. If such a timestamp is in
// the future, the sender's clock is ahead. Without this correction, a node that
// the sender cannot reach would seem alive for longer.
func (m *Machine) compareClocks(sender *node, rumours []Rumour) {
	sender.ahead = sender.ahead * aheadKept / 16
	for i := range rumours {
		sender.ahead = max(sender.ahead, rumours[i].PongUnix*1000-m.now())
	}
}

func (r *Rumour) is(f Flags) bool { return r.Flags&f != 0 }

// addFromRumour adds a node that a member's gossip names. It needs no handshake,
// since the node's id is known. If a different node answers at that address,
// its id reveals the mismatch.
func (m *Machine) addFromRumour(r *Rumour) {
	role := cmp.Or(r.Flags&Replica, Primary|r.Flags&MigratesTo)
	n := newNode(r.ID, role|r.Flags&(Suspected|Failed|NoFailover), m.now())
	n.address = address{r.Host, r.Port, r.TLSPort, r.BusPort}
	m.add(n)
	m.topologyChanged()
}

// applyRumour applies the sender's news of n, a node that is already in the
// records.
func (m *Machine) applyRumour(sender, n *node, r *Rumour) {
	broken := r.is(Suspected | Failed)
	if sender != nil && sender.is(Primary) {
		if broken {
			m.report(n, sender)
		} else {
			n.withdraw(sender)
		}
	}
	if broken {
		return
	}
	// A failed node counts as alive again only when it answers this node's own
	// ping.
	if sender != nil && n.pingSent == 0 && !n.is(Failed) && m.countReports(n) == 0 {
		n.ponged = max(n.ponged, r.PongUnix*1000-sender.ahead) // n has answered another node, so this node can ping it later
	}
	if n.is(Suspected|Failed|NoAddress) && !r.is(NoAddress) && r.Host != "" &&
		(n.host != r.Host || n.port != r.Port || n.busPort != r.BusPort) {
		if n.out != nil {
			m.closeLink(n.out)
		}
		n.address = address{r.Host, r.Port, r.TLSPort, r.BusPort}
		n.set(NoAddress, false)
		m.topologyChanged()
	}
}
