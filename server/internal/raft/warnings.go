package raft

import (
	"fmt"
	"slices"
)

// A node that answers the leader may still need an operator: its disk is full, or
// it waits for a replica. That is no decision, so it is no part of the state. The
// nodes report it in their beats, and the leader tells all in its grants.

// Warning is a problem of a node that answers the leader.
type Warning struct {
	Node string `json:"node"` // id
	Text string `json:"text"` // continues a sentence that begins with the node
}

// Warnings returns the problems of all nodes, as last reported by the leader.
func (m *Machine) Warnings() []Warning { return m.warnings }

// problems returns the texts of the warnings that a node reports about itself.
func (c *Copy) problems() []string {
	if c.Unwritable == "" {
		return c.Warnings
	}
	return append([]string{"cannot write its files, so it accepts no writes and no slots: " + c.Unwritable}, c.Warnings...)
}

// withheld returns why a restarted primary gets no lease, if that may last. It
// returns "" otherwise.
func (m *Machine) withheld(id string) string {
	c := m.compareCopies(id)
	if replica, found := m.state.Node(c.refusing); found {
		return fmt.Sprintf("has restarted without keys, and its replica %s has cluster-replica-no-failover: "+
			"send CLUSTER FAILOVER FORCE to the replica", replica.Addr())
	}
	if replica, _ := m.state.Node(c.awaited); replica.Failed {
		return fmt.Sprintf("has restarted, and waits for its replica %s, which may have newer data: "+
			"start the replica, or give it up with CLUSTER FORGET %s", replica.Addr(), replica.ID)
	}
	return ""
}

// gatherWarnings updates the leader's list of warnings. After a change, it asks all
// nodes to fetch the list.
func (m *Machine) gatherWarnings() {
	var all []Warning
	for _, n := range m.state.Nodes {
		r := m.report(n.ID)
		if !m.isHeard(r) {
			continue
		}
		for _, text := range r.problems() {
			all = append(all, Warning{n.ID, text})
		}
		if text := m.withheld(n.ID); text != "" {
			all = append(all, Warning{n.ID, text})
		}
	}
	if slices.Equal(all, m.warnings) {
		return
	}
	m.warnings = all
	m.effects.Changed = true
	m.askAll()
}

// writableReplica returns the replica that must take over from a primary that
// cannot write its files, or "". It must have caught up with the last write.
func (m *Machine) writableReplica(id string) string {
	r := m.report(id)
	if r.Unwritable == "" || r.Fresh || !m.isHeard(r) {
		return ""
	}
	for _, i := range m.state.Replicas(id) {
		n := m.state.Nodes[i]
		replica := m.report(n.ID)
		eligible := !n.Failed && m.isHeard(replica) && m.mayTakeOver(replica.Copy)
		if eligible && replica.Unwritable == "" && replica.Offset >= r.writableUntil {
			return n.ID
		}
	}
	return ""
}
