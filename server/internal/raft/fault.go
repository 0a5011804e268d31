package raft

import (
	"slices"
)

// The reasons why a node serves no clients.
const (
	NoLease     = "this node reaches no leader that a majority of the voting nodes follows, and takes no commands until it does"
	joining     = "this node is about to join a cluster"
	endingMoves = "this node is aborting the slot moves that were under way when it stopped"
	outside     = "this node was removed from its cluster: after CLUSTER RESET, it can join a cluster with CLUSTER MEET"
)

// removed is the Grant.Refused for a node that was removed. Nodes of all versions
// recognise it by its text, so the text must stay.
const removed = "this node was removed from its cluster: CLUSTER RESET HARD makes it a cluster of its own"

// Refused reports whether the cluster has removed this node, or has refused to
// admit it.
func (m *Machine) Refused() bool { return m.refused != "" }

// Fault returns the reason why this node must serve no clients, or "".
func (m *Machine) Fault() string {
	switch {
	case m.refused == removed:
		return outside
	case m.refused != "":
		return m.refused
	case m.claim.by != "":
		return m.claim.fault()
	case m.state == nil || m.state.Index(m.self.ID) < 0:
		return joining
	case m.lease.until <= m.now && m.lease.withheld != "":
		return "this node " + m.lease.withheld
	case m.lease.until <= m.now:
		return NoLease
	case m.hasOldMoves():
		return endingMoves
	}
	return ""
}

// giveUpOldMoves aborts the outgoing moves that began before this node started.
// A move's target may take the slots at any time, and the restarted node no
// longer knows which writes to hold back. giveUpOldMoves is called when the
// first lease begins, because the state is up to date then.
func (m *Machine) giveUpOldMoves() {
	if m.oldMoves != nil {
		return
	}
	m.oldMoves = map[string]bool{}
	for i := range m.state.Moves {
		if move := &m.state.Moves[i]; move.Source == m.self.ID {
			m.oldMoves[move.Name()] = true
			m.propose(&Command{ID: m.newID(), GiveUp: &GiveUp{Move: move.Name(), Why: "the source has restarted"}}, Forever)
		}
	}
}

// hasOldMoves reports whether the state still contains a move that giveUpOldMoves
// is aborting.
func (m *Machine) hasOldMoves() bool {
	return len(m.oldMoves) > 0 && slices.ContainsFunc(m.state.Moves, func(move Move) bool { return m.oldMoves[move.Name()] })
}
