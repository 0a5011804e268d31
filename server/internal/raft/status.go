package raft

import (
	"slices"
)

// State returns the current state, or nil if the node has not joined its
// cluster yet. The returned State never changes.
func (m *Machine) State() *State { return m.state }

// Alone reports whether this node is the only voter. It then needs no other node
// to serve clients.
func (m *Machine) Alone() bool { return m.alone() }

// Offsets returns the replication offsets of the state's nodes, as last
// reported by the leader. The result may be shorter than the list of nodes.
func (m *Machine) Offsets() []int64 { return m.offsets }

// Members returns the ids of the nodes that vote, and of the nodes that do not.
func (m *Machine) Members() (voters, learners []string) {
	if m.state == nil {
		return nil, nil
	}
	for _, n := range m.state.Nodes {
		switch number := Number(n.ID); {
		case slices.Contains(m.members.GetVoters(), number):
			voters = append(voters, n.ID)
		case slices.Contains(m.members.GetLearners(), number):
			learners = append(learners, n.ID)
		}
	}
	return voters, learners
}

// Leader returns the id of the current leader, or "" if none is known, and the
// current term.
func (m *Machine) Leader() (id string, term uint64) {
	status := m.node.BasicStatus()
	if m.state != nil {
		for _, n := range m.state.Nodes {
			if Number(n.ID) == status.Lead {
				id = n.ID
			}
		}
	}
	return id, status.GetTerm()
}
