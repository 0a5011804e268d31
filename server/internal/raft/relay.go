package raft

// One broken link to the leader must not cost a node its lease, since a failed
// primary stops the whole cluster. So a node whose beats get no answer also gives
// them to other members, which pass them on:
//
//	node ── Beat{Relay} ──▶ member ── Relayed{Beat} ──▶ leader
//	node ◀── Relayed{…} ─── member ◀── Relayed{…} ───── leader
//
// While such beats and their grants arrive, the two ends send each other every
// message twice: directly, and through that member. Leases are as safe as before,
// because they count from the beat, however it travels. Elections are not relayed.

const (
	// cutOffTicks is how long a node waits for a direct answer before it asks others.
	cutOffTicks = beatTicks + beatTicks/2
	// detourTicks is how long a detour is used after its last beat or grant.
	detourTicks = 3 * beatTicks
	// maxRelays is the number of members that are asked to pass on one beat.
	maxRelays = 3
)

// detour is a way to a node through another member.
type detour struct {
	via   uint64 // number of that member
	until int64
}

// isCutOff reports whether this node's last beats have had no direct answer.
func (m *Machine) isCutOff() bool { return m.now-m.lease.direct > cutOffTicks*m.tickNanos() }

// askRelays asks some members to pass a beat on to the leader. They take turns.
func (m *Machine) askRelays(b Beat, leader uint64) {
	b.Relay = true
	asked := 0
	for range m.state.Nodes {
		m.relayTurn = (m.relayTurn + 1) % len(m.state.Nodes)
		n := m.state.Nodes[m.relayTurn]
		if n.Failed || n.ID == m.self.ID || Number(n.ID) == leader {
			continue
		}
		m.send(Number(n.ID), Message{Beat: &b})
		asked++
		if asked == maxRelays {
			return
		}
	}
}

// relayBeat passes another node's beat on, if this node reaches the leader.
func (m *Machine) relayBeat(from uint64, b *Beat) {
	leader := m.node.BasicStatus().Lead
	if leader != 0 && leader != from && !m.isCutOff() {
		m.send(leader, Message{Relayed: &Message{From: from, For: leader, Beat: b}})
	}
}

// receiveRelayed passes on the message inside another one, or handles it if it is
// meant for this node.
func (m *Machine) receiveRelayed(outer *Message) {
	inner := *outer.Relayed
	if inner.Relayed != nil || inner.Join != nil || !m.Knows(inner.From) || !m.Knows(inner.For) {
		return
	}
	if inner.For != Number(m.self.ID) {
		if inner.From == outer.From {
			m.effects.Send = append(m.effects.Send, m.letter(inner.For, Message{Relayed: &inner}))
		}
		return
	}
	if inner.Beat != nil || inner.Grant != nil {
		m.detours[inner.From] = detour{via: outer.From, until: m.now + detourTicks*m.tickNanos()}
	}
	inner.Cluster = outer.Cluster
	inner.Origin = Origin{}
	m.receive(inner, true)
}

// appendLetters appends the letters that take a message to a node: the direct one,
// and another if there is a detour. Beats find their own way, or a detour would
// keep itself in use.
func (m *Machine) appendLetters(letters []Letter, to uint64, msg Message) []Letter {
	direct := m.letter(to, msg)
	letters = append(letters, direct)
	if d, found := m.detours[to]; found && m.now >= d.until {
		delete(m.detours, to)
	} else if found && (msg.Raft != nil || msg.Grant != nil) {
		letters = append(letters, m.letter(d.via, Message{Relayed: &direct.Message}))
	}
	return letters
}
