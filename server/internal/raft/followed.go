package raft

import (
	"math"
	"slices"
)

// followed holds the times at which this node last answered leaders. They
// matter because a leader may grant leases only while a majority answers it.
type followed struct {
	term   uint64
	at     int64 // when this node last answered the leader of that term
	before int64 // the latest time at which this node may have answered the leader of an earlier term
}

// follows records that this node now answers the leader of a term. That leader
// may be this node.
func (m *Machine) follows(term uint64) {
	f := &m.followed
	if term < f.term {
		return // the message was outdated
	}
	if term > f.term {
		f.before, f.term = max(f.before, f.at), term
	}
	f.at = m.now
}

// oldLeases returns the time by which all leases of earlier leaders have ended.
// An earlier leader granted leases only while a majority answered it. Any two
// majorities share a node. So the last grant was no later than the last answer
// from any majority.
func (m *Machine) oldLeases() int64 {
	length := safeNanos(m.formerNanos())
	end := m.leading.since + length
	if m.now-m.changedAt <= length {
		return end // an earlier leader may have needed the answers of other nodes
	}
	var answers []int64
	voters := m.members.GetVoters()
	for _, n := range m.state.Nodes {
		if !slices.Contains(voters, Number(n.ID)) {
			continue
		}
		switch r := m.report(n.ID); {
		case n.ID == m.self.ID:
			answers = append(answers, m.followed.before)
		case r.Term == m.leading.term:
			answers = append(answers, r.heard-r.Before+r.Before/maxDrift)
		default:
			answers = append(answers, math.MaxInt64)
		}
	}
	slices.Sort(answers)
	if majority := len(voters) / 2; majority < len(answers) && answers[majority] < end-length {
		return answers[majority] + length
	}
	return end
}
