package gossip

import "cmp"

const (
	// A replica begins its election after the sum of the following delays.
	// During the first one, the news of the failure reaches all voters.
	electionDelayMillis = 500
	// A random delay of up to electionSpreadMillis makes it unlikely that two
	// replicas begin together.
	electionSpreadMillis = 500
	// rankMillis is added for each replica with more data. So the replica with
	// the most data begins first.
	rankMillis = 1000
	// queueMillis is added for each failed primary that is to be replaced
	// earlier. This separates the elections, since a voter has only one vote in
	// each epoch.
	queueMillis = 500
	// An election lasts for electionTimeouts node timeouts, and for at least
	// minElectionMillis. If the replica is not elected, it waits equally long
	// again, and then plans the next election.
	electionTimeouts  = 2
	minElectionMillis = 2000
)

// election is this replica's attempt to replace its failed primary.
//
//	        primary failed              delay is over            majority
//	(none) ----------------> planned ------------------> asked ----------> primary
//	           ^                                           |
//	           +--- not elected: a new one is planned <----+
type election struct {
	at         int64 // start time
	asked      bool
	epoch      uint64
	votes      int
	turn       int64 // result of electionDelay; already included in the start time
	progressed bool  // a vote has arrived since the last check
}

// runElection plans, begins or completes this replica's election. An election is
// needed if the replica's primary has failed, or if an operator has requested a
// manual failover. With a majority of the votes, the replica takes over.
func (m *Machine) runElection() {
	self, e, now := m.self, &m.election, m.now()
	ordered := m.handover.until != 0 && m.handover.ready
	if !self.is(Replica) || self.of == nil || self.of.owned == 0 || !ordered && (!self.of.is(Failed) || m.settings.NoFailover) {
		return
	}
	if !ordered && m.dataTooOld() {
		return
	}
	timeout := max(electionTimeouts*m.settings.TimeoutMillis, minElectionMillis)
	if over := now - e.at; over > 2*timeout || ordered && over > timeout {
		m.planElection()
		return
	}
	if !e.asked && m.handover.until == 0 {
		turn := m.electionDelay()
		e.at += turn - e.turn
		e.turn = turn
	}
	switch {
	case now < e.at, now-e.at > timeout:
	case !e.asked:
		m.requestVotes()
	case e.votes >= m.quorum():
		m.note("This replica is elected for epoch %d.", e.epoch)
		self.epoch = max(self.epoch, e.epoch)
		m.takeOver()
	}
}

// dataTooOld reports whether this replica's data are too old for an election.
func (m *Machine) dataTooOld() bool {
	timeout := m.settings.TimeoutMillis
	age := m.local.AgeMillis
	if age > timeout {
		age -= timeout // a primary must be silent for this long before it counts as failed
	}
	factor := int64(m.settings.ValidityFactor)
	return factor > 0 && age > m.settings.PrimaryPingMillis+factor*timeout
}

// planElection sets the start time of the next election.
func (m *Machine) planElection() {
	e := &m.election
	*e = election{turn: m.electionDelay()}
	e.at = m.now() + electionDelayMillis + m.random.Int64N(electionSpreadMillis) + e.turn
	if m.handover.until != 0 {
		*e = election{at: m.now(), progressed: true}
	}
	m.note("An election begins in %d ms, at offset %d and rank %d.", e.at-m.now(), m.local.Offset, m.rank())
	// The other replicas compare their offsets with this one's: see rank.
	m.announceTo(func(n *node) bool { return n.is(Replica) && n.of == m.self.of })
}

// electionDelay returns the delay that lets other replicas begin their elections
// first.
func (m *Machine) electionDelay() int64 {
	return int64(m.rank())*rankMillis + int64(m.failedPrimariesAhead())*queueMillis
}

// failedPrimariesAhead returns the number of other failed primaries that are to
// be replaced before this replica's primary. If the elections for all failed
// primaries began together, the votes might be split, and the elections would be
// repeated much later. The primaries are replaced in the order of their shard
// ids, as in Valkey 9. Redis has no such order.
func (m *Machine) failedPrimariesAhead() int {
	before := 0
	for _, n := range m.nodes {
		if n != m.self.of && n.is(Failed) && n.is(Primary) && n.owned > 0 && n.working(Suspected|Failed|NoFailover) > 0 &&
			cmp.Or(cmp.Compare(n.shardID, m.self.of.shardID), cmp.Compare(n.id, m.self.of.id)) < 0 {
			before++
		}
	}
	return before
}

// rank returns the number of replicas of the same primary that begin their
// elections before this one. They have more data or, with equal data, a smaller
// id. Redis 7.0 does not compare the ids. In a slow network, replicas with
// equal data may therefore split the votes again and again.
func (m *Machine) rank() int {
	rank := 0
	for _, n := range m.self.of.replicas {
		if n != m.self && !n.is(NoFailover|Suspected|Failed) &&
			(n.offset > m.local.Offset || n.offset == m.local.Offset && n.id < m.self.id) {
			rank++
		}
	}
	return rank
}

// requestVotes requests votes from all nodes. Only primaries with slots can vote.
func (m *Machine) requestVotes() {
	m.currentEpoch++
	m.election.epoch, m.election.asked = m.currentEpoch, true
	m.save()
	m.mapChanged()
	m.note("The election for epoch %d begins.", m.currentEpoch)
	msg := m.header(AuthRequest)
	msg.Forced = m.handover.until != 0
	m.broadcast(msg)
}

// countVote adds a node's vote for this replica, if it belongs to the current
// election.
func (m *Machine) countVote(voter *node, msg *Message) {
	if m.election.asked && voter.is(Primary) && voter.owned > 0 && msg.CurrentEpoch >= m.election.epoch {
		m.election.votes++
		m.election.progressed = true
	}
}

// takeOver makes this replica a primary, and gives it all slots of its old
// primary. The caller has set its new epoch.
func (m *Machine) takeOver() {
	old := m.self.of
	m.election = election{} // the votes cannot be used again
	m.promote(m.self)
	m.reassignSlots(old, m.self)
	m.deleteDeparted()
	m.effects.Follow = &Follow{}
	m.following = false
	m.topologyChanged()
	m.updateState()
	m.announce()
	m.abandonHandover()
}
