package raft

import "slices"

// A node that joins has no state, so it admits nobody. If nodes ask each other
// in a circle, all would wait for ever. Therefore each passes on the numbers of
// the nodes that wait for it, as far as they are lower than its own. Only the
// lowest node of a circle gets its own number back, and it founds the cluster.

// Join makes a node without a cluster join the cluster of another node. contact
// is the address of that node's cluster bus.
func (m *Machine) Join(contact string) {
	if m.state == nil || m.state.Index(m.self.ID) < 0 { // a member that went on asking would send no beats
		m.contact, m.refused = contact, ""
	}
}

// MayJoin reports whether the node can drop its state to join a cluster: no
// other node is in its cluster, or about to be.
func (m *Machine) MayJoin() bool {
	return m.state == nil || len(m.state.Nodes) == 1 && m.state.Index(m.self.ID) == 0 &&
		!m.proposes(func(c *Command) bool { return c.Join != nil })
}

// askToJoin sends the request to join.
func (m *Machine) askToJoin() {
	self := m.self
	request := Message{From: Number(self.ID), Join: &self, Behind: slices.Clone(m.behind)}
	m.effects.Send = append(m.effects.Send, Letter{Addr: m.contact, Message: request})
}

// keepWaiting handles a request to join at a node that is joining itself.
func (m *Machine) keepWaiting(msg *Message) {
	self, known := Number(m.self.ID), len(m.behind)
	if m.state != nil || m.contact == "" {
		return
	}
	if slices.Contains(msg.Behind, self) {
		m.contact, m.effects.Found = "", true
		return
	}
	for _, number := range append([]uint64{msg.From}, msg.Behind...) {
		if number < self && !slices.Contains(m.behind, number) && len(m.behind) < MaxNodes {
			m.behind = append(m.behind, number)
		}
	}
	if len(m.behind) > known {
		m.askToJoin()
	}
}

// admit proposes to add a node that has asked to join.
func (m *Machine) admit(msg *Message) {
	n := *msg.Join
	if n.Host == "" {
		n.Host = msg.Origin.Host
	}
	refusal := ""
	switch {
	case m.refused == removed:
		refusal = "node " + m.self.ID + " has left its cluster: join another of its nodes"
	case m.state == nil || m.state.Index(m.self.ID) < 0:
		m.keepWaiting(msg)
	case m.claim.by != "":
		refusal = "node " + m.self.ID + " has the address of a member of another cluster, and admits nobody: join that cluster"
	case m.state.WasRemoved(n.ID):
		refusal = removed
	case m.Exposed():
		refusal = "node " + m.self.ID + " lacks the password of its cluster: join another of its nodes"
	case m.state.Index(n.ID) < 0 && !m.proposes(func(c *Command) bool { return c.Join != nil && c.Join.ID == n.ID }):
		if me, _ := m.state.Node(m.self.ID); me.Host == "" || IsLocal(me.Host) {
			m.readdress(msg.Origin.At)
		}
		m.propose(&Command{ID: m.newID(), Join: &n}, m.now+joinTimeouts*m.timeoutNanos())
	}
	if refusal != "" {
		m.send(msg.From, Message{Grant: &Grant{Refused: refusal}})
	}
}
