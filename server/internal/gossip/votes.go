package gossip

// voteInterval is how long, in node timeouts, this node waits before it votes
// again for a replica of the same primary. It gives the winner time to announce
// itself.
const voteInterval = 2

// vote votes for a replica unless there is an objection. A node has one vote in
// each epoch.
func (m *Machine) vote(candidate *node, msg *Message) {
	if !m.self.is(Primary) || m.self.owned == 0 {
		return
	}
	if why := m.objection(candidate, msg); why != "" {
		m.note("No vote for node %s in epoch %d: %s.", candidate.id, msg.CurrentEpoch, why)
		return
	}
	m.lastVoteEpoch = m.currentEpoch
	candidate.of.voted = m.now()
	m.save()
	m.send(candidate.out, m.header(AuthAck))
	m.note("Node %s has this node's vote in epoch %d.", candidate.id, m.currentEpoch)
}

// objection returns the reason for not voting for a candidate, or "" if there
// is none.
func (m *Machine) objection(candidate *node, msg *Message) string {
	primary := candidate.of
	switch {
	case msg.CurrentEpoch < m.currentEpoch:
		return "the epoch is over"
	case m.lastVoteEpoch == m.currentEpoch:
		return "this node has already voted in that epoch"
	case candidate.is(Primary):
		return "it is a primary"
	case primary == nil:
		return "its primary is not known"
	case !primary.is(Failed) && !msg.Forced:
		return "its primary has not failed"
	case primary.voted != 0 && m.now()-primary.voted < voteInterval*m.settings.TimeoutMillis:
		return "this node has just voted for another replica of its primary"
	case msg.Slots != nil && m.supersedes(msg.Slots, msg.ConfigEpoch):
		return "another node has a newer claim to its slots"
	}
	return ""
}

// supersedes reports whether one of the claimed slots has an owner with a
// higher epoch.
func (m *Machine) supersedes(claimed *Slots, epoch uint64) bool {
	for s := range each(claimed) {
		if owner := m.owner(s); owner != nil && !m.unclaimed.Has(s) && owner.epoch > epoch {
			return true
		}
	}
	return false
}
