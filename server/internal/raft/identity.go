package raft

import (
	"cmp"
	"fmt"
)

// A node is its id. An address only says where the node was last found, and
// another node may have it by now. So every message names its cluster and its
// receiver, and the machine ignores the messages that are meant for others.
//
// Such a message still matters to a node that has never had company. The
// sender's cluster sends clients to this address, so this node has probably
// lost its files, and what it acknowledges would be lost to that cluster. The
// node is claimed: it stops serving until an operator says what it shall be.

// claim records that another cluster expects one of its members at this node's
// address.
type claim struct {
	by    string // host of a node of that cluster; "": there is no claim
	first int64  // when its first message arrived
	last  int64  // when its last message arrived
}

// Cluster returns the id of this node's cluster, or "" if it is not known yet.
func (m *Machine) Cluster() string {
	if m.state != nil {
		return m.state.ID
	}
	return m.admittedBy
}

// isAddressee reports whether a message is meant for this node in its cluster.
func (m *Machine) isAddressee(msg *Message) bool {
	self := Number(m.self.ID)
	if msg.For != 0 && msg.For != self || msg.Raft != nil && msg.Raft.GetTo() != self {
		m.claimedBy(msg)
		return false
	}
	if msg.Raft != nil && m.Cluster() == "" {
		m.admittedBy = msg.Cluster // a second cluster that has admitted this node must not mix in its log
	}
	return msg.Cluster == "" || m.Cluster() == "" || msg.Cluster == m.Cluster()
}

// claimedBy handles a message for a node that used to have this address. A
// cluster that has ever had a second node ignores it: otherwise the remains of
// one cluster could stop another.
func (m *Machine) claimedBy(msg *Message) {
	if m.state == nil || len(m.state.Nodes) > 1 || len(m.state.Removed) > 0 {
		return
	}
	if m.claim.by == "" {
		m.claim = claim{by: cmp.Or(msg.Origin.Host, "another host"), first: m.now}
		m.note("%s", m.claim.fault())
		m.effects.Changed = true
	}
	m.claim.last = m.now
}

// yieldToClaim gives up the slots of a claimed node, so that it does not serve
// them after a restart either. A node with keys keeps its slots, because it
// would delete the keys with them. The node first waits for a tick, in which the
// last commands end.
func (m *Machine) yieldToClaim() {
	if m.claim.by == "" || m.now-m.claim.first < m.tickNanos() {
		return
	}
	slots := m.state.SlotsOf(m.self.ID)
	switch {
	case len(slots) == 0 && m.now-m.claim.last > m.timeoutNanos():
		m.claim = claim{}
		m.effects.Changed = true
	case len(slots) > 0 && !m.local.Keys && !m.local.Loading && len(m.proposals) == 0:
		m.propose(&Command{ID: m.newID(), Own: &Own{Ranges: slots, By: m.self.ID}}, Forever)
	}
}

// fault returns the reason why a claimed node serves no clients.
func (c claim) fault() string {
	return fmt.Sprintf("the cluster of a node at %s expects a member at this address, so this new node serves no keys: "+
		"CLUSTER MEET with a node of that cluster joins it", c.by)
}
