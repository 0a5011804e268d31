package raft

import (
	"encoding/binary"
	"math"
	"slices"
)

// A node serves clients only while it has a lease. It asks for a new lease with
// every Beat:
//
//	node    ── Beat, sent at b ──▶ leader
//	node    ◀── Grant for length g, up to decision i ── leader
//
// The lease lasts until b+g by the node's clock, and begins when the node has
// applied decision i. The leader gives the node's slots to others only when its
// own clock is at least maxDrift beyond the end of the last lease. Since b is
// earlier than the leader's answer, the node's lease has ended by then.
//
// A deposed leader may still grant leases until it notices that another node
// leads. Therefore, g is leaseNanos minus the time since a majority last
// confirmed the leader. So all leases of the old leader end at most leaseNanos
// after that confirmation. The voting nodes report to the new leader when they
// last answered the old one. The new leader takes no slots from any node before
// the old leases have ended. See followed.go.
//
// A clock is monotonic and may run faster or slower than another by maxDrift.
// It must keep running while a process or a machine is suspended.

const (
	// leasePercent is the length of a lease as a percentage of the node timeout.
	leasePercent = 75
	// leastPart limits how short a lease may be: at least 1/leastPart of
	// leaseNanos. Otherwise, the leader grants none.
	leastPart = 4
	// maxDrift limits the difference between the speeds of two clocks: at most
	// 1/maxDrift, or 1%.
	maxDrift = 100
)

// Forever is the end of a lease that does not end.
const Forever = math.MaxInt64

// lease is this node's permission to serve clients.
type lease struct {
	until    int64  // when it ends, by the node's clock; 0: the node never had one
	waiting  *Grant // a grant that begins when the node has applied decision Index; nil: there is none
	seen     int64  // the leader's clock in the last Grant
	heard    int64  // the node's clock at the last Grant
	direct   int64  // the node's clock at the last Grant that no other node has relayed, nor its Beat
	withheld string // Withheld of the last Grant
}

// leaseNanos returns the length of a lease. All nodes agree on it, because a
// new leader must know how long the leases of the previous leader may last.
func (m *Machine) leaseNanos() int64 {
	return m.state.Pace.TimeoutMillis * nanosPerMilli / 100 * leasePercent
}

// formerNanos returns the length of the longest lease that may still exist,
// after a change of the node timeout.
func (m *Machine) formerNanos() int64 {
	return m.state.Pace.FormerMillis * nanosPerMilli / 100 * leasePercent
}

// safeNanos returns the time after which a lease of the given length has ended,
// even if the clocks differ by maxDrift.
func safeNanos(length int64) int64 { return length + length/maxDrift }

// Lease returns the time, by Local.Nanos, at which this node's lease ends.
func (m *Machine) Lease() (until int64) { return m.lease.until }

// Beat reports to the leader now, without waiting for the next interval.
func (m *Machine) Beat(l Local) {
	m.step(l)
	m.beat()
}

// beat reports to the leader, or asks to join a cluster. On the leader, it asks
// the other nodes whether they still follow.
func (m *Machine) beat() {
	if m.contact != "" {
		m.askToJoin()
		return
	}
	if m.state == nil || m.refused == removed {
		return
	}
	if m.leading != nil {
		m.follows(m.leading.term)
		m.node.ReadIndex(binary.BigEndian.AppendUint64(nil, uint64(m.now)))
		return
	}
	b := &Beat{ID: m.self.ID, Nanos: m.now, Seen: m.lease.seen, Term: m.followed.term, Before: m.now - m.followed.before,
		Fresh: m.lease.until == 0, Copy: m.local.Copy,
		TimeoutMillis: m.settings.timeoutMillis(), Forgot: m.lostIndex > m.Position().Index, Replaces: m.forcedPrimary(),
		PrimaryReached: m.primaryReached, Copied: m.copiedOffsets()}
	leader := m.node.BasicStatus().Lead
	b.Sees = m.routes[leader].host
	var moved []uint64
	moved, b.Routes = m.unlisted()
	for _, number := range m.audience(leader, moved) {
		if number != 0 && number != Number(m.self.ID) {
			m.send(number, Message{Beat: b})
		}
	}
	if m.isCutOff() {
		m.askRelays(*b, leader)
	}
}

// audience returns the nodes that get this node's beat. Without a leader, these
// are all voters: one of them leads, or can report that this node was removed.
// After a node timeout without an answer, they are all members, since the voters
// may have new addresses. Any member then tells the leader where this node is.
func (m *Machine) audience(leader uint64, moved []uint64) []uint64 {
	unanswered := m.now-m.lease.heard > m.timeoutNanos()
	if leader != 0 && !unanswered {
		return []uint64{leader}
	}
	to := slices.Concat(moved, []uint64{leader}, m.members.GetVoters())
	if unanswered {
		to = append(to, m.members.GetLearners()...)
	}
	slices.Sort(to)
	return slices.Compact(to)
}

// confirmed records that a majority followed this leader at a given time.
// The argument is that time, as beat encoded it in its ReadIndex request.
func (m *Machine) confirmed(asked []byte) {
	if m.leading == nil {
		return
	}
	m.leading.confirmed = max(m.leading.confirmed, int64(binary.BigEndian.Uint64(asked)))
	m.answerBeat(Number(m.self.ID), &Beat{ID: m.self.ID, Nanos: m.now, Seen: m.now, Fresh: m.lease.until == 0, Copy: m.local.Copy}, false)
	if l := m.leading; l.ready && !l.greeted { // the leases of the previous leader may end before the next beats
		l.greeted = true
		m.askAll()
	}
}

// answerBeat answers the report of a node. The answer contains a lease if the
// node may have one. On the leader, the report may be its own. relayed means that
// it has come through a third node.
func (m *Machine) answerBeat(from uint64, b *Beat, relayed bool) {
	if m.state == nil {
		return
	}
	if m.state.WasRemoved(b.ID) {
		m.send(from, Message{Grant: &Grant{Refused: removed}})
		return
	}
	if m.state.Index(b.ID) < 0 {
		return
	}
	m.learnCopied(b.Copied, false)
	if m.leading == nil {
		if b.Relay && !relayed {
			m.relayBeat(from, b)
		}
		return
	}
	r := m.report(b.ID)
	r.heard, r.Beat = m.now, *b
	if !b.Fresh {
		r.reached = b.Offset
		m.noteCopied(b.ID, b.Offset)
	}
	if b.Unwritable == "" {
		r.writableUntil = 0
	} else if r.writableUntil == 0 {
		r.writableUntil = b.Offset
	}
	r.noteRestart(m.now)
	m.askReplicas(b.ID)
	g := &Grant{Nanos: b.Nanos, Clock: m.now, Index: m.node.BasicStatus().GetCommit(), Lease: m.leaseFor(b.ID)}
	r.leased = max(r.leased, m.now+safeNanos(g.Lease))
	r.Fresh = r.Fresh && g.Lease == 0 // with a lease, the node may write keys, and its replica may report them first
	r.noteRestart(m.now)
	for _, n := range m.state.Nodes {
		offset := int64(0) // what a restarted node has loaded is not what it had reached
		if r := m.report(n.ID); !r.Fresh {
			offset = r.Offset
		}
		g.Offsets = append(g.Offsets, offset)
	}
	g.Copied = m.copiedOffsets()
	g.Warnings = m.warnings
	g.Withheld = m.withheld(b.ID)
	g.Relayed = relayed
	g.Guard = m.reportedGuard()
	if b.ID != m.self.ID {
		if b.Forgot && m.leading.ready {
			m.resendSnapshot(from)
		}
		if !relayed {
			g.Sees = m.routes[from].host
		}
		m.learnGuard(g.Guard)
		m.send(from, Message{Grant: g})
		return
	}
	g.Sees = m.hostSeenByFollowers()
	if m.alone() && g.Lease > 0 {
		g.Lease = Forever - g.Nanos
	}
	m.granted(g)
}

// alone reports whether no other node votes. Then no other node can become the
// leader.
func (m *Machine) alone() bool {
	voters := m.members.GetVoters()
	return len(voters) == 1 && voters[0] == Number(m.self.ID) && len(m.members.GetVotersOutgoing()) == 0
}

// leaseFor returns the length of the lease that a node gets now, or 0.
func (m *Machine) leaseFor(id string) int64 {
	l := m.leading
	if r := m.report(id); !l.ready || l.concerns == id || r.Fresh && r.Loading {
		return 0
	}
	if m.compareCopies(id) != (comparison{}) {
		return 0
	}
	left := m.leaseNanos() - (m.now - l.confirmed)
	if left < m.leaseNanos()/leastPart {
		return 0
	}
	return left
}

// granted handles the leader's answer to a Beat.
func (m *Machine) granted(g *Grant) {
	switch {
	case g.Refused != "" && g.Refused != removed && m.contact == "":
		return // a late answer to a request to join; this node is a member by now
	case g.Refused != "":
		if m.refused != g.Refused {
			m.refused, m.contact, m.lease.until, m.effects.Changed = g.Refused, "", 0, true
		}
		return
	case m.state == nil:
		return
	case !g.Ask && (g.Nanos < m.started || g.Nanos > m.now):
		return // the answer to a beat of an earlier process, which may have had other data
	}
	m.lease.seen, m.lease.heard = g.Clock, m.now
	if g.Ask {
		m.beat()
		return
	}
	m.offsets, m.lease.waiting = g.Offsets, g
	if g.Withheld != m.lease.withheld || !slices.Equal(g.Warnings, m.warnings) {
		m.effects.Changed = true
	}
	m.warnings = g.Warnings
	m.lease.withheld = g.Withheld
	m.learnGuard(g.Guard)
	m.useGrant()
}

// useGrant begins the granted lease if the node has applied all decisions up to
// the grant's Index.
func (m *Machine) useGrant() {
	g := m.lease.waiting
	if g == nil || m.applied < g.Index {
		return
	}
	m.lease.waiting = nil
	m.readdress(g.Sees)
	m.notePrimaryOffset(g.Offsets)
	m.learnCopied(g.Copied, true)
	until := g.Nanos + g.Lease
	if until == Forever && !m.alone() { // other nodes have become voters since the grant
		return
	}
	if g.Lease > 0 && until > m.lease.until {
		m.lease.until, m.effects.Changed = until, true
		m.giveUpOldMoves()
	}
}

// membersChanged notes that the voting nodes have changed.
func (m *Machine) membersChanged() {
	m.effects.Changed, m.outdated, m.changedAt = true, true, m.now
	if m.lease.until == Forever && !m.alone() { // now other nodes can elect a leader without this one
		m.lease.until = m.now + m.leaseNanos()
	}
	if m.leading != nil {
		m.leading.changing, m.leading.again = false, true
	}
}

// votes reports whether the node with that number votes.
func (m *Machine) votes(number uint64) bool {
	return slices.Contains(m.members.GetVoters(), number) || slices.Contains(m.members.GetVotersOutgoing(), number)
}
