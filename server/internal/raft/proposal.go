package raft

import (
	"slices"
)

// proposal is a command that this node has proposed and that has no answer yet.
type proposal struct {
	command *Command
	data    []byte
	dueAt   int64 // when to propose it again
	until   int64 // when to forget it
	sent    bool  // it was proposed at least once
}

const (
	// proposalTicks is the interval, in ticks, at which an unanswered command
	// is proposed again.
	proposalTicks = 10
	// joinTimeouts is how long the machine keeps proposing a command that adds
	// a node; after that, the node must ask again. The unit is the node timeout.
	joinTimeouts = 4
)

// newID returns an id for a command that the machine itself proposes. The id is
// not random, so that a simulated run can be repeated.
func (m *Machine) newID() uint64 {
	m.serial++
	id := Number(m.self.ID)
	for _, part := range []uint64{m.node.BasicStatus().GetTerm(), uint64(m.now), m.serial} {
		id = (id ^ part) * 0x9e3779b97f4a7c15
		id ^= id >> 32
	}
	return id
}

// Propose proposes a command, which must have a new ID. When this node has
// carried out the command, the answer is in Effects.Answers. If the command
// gets lost, the machine proposes it again until Forget is called.
func (m *Machine) Propose(l Local, c *Command) {
	m.step(l)
	m.propose(c, Forever)
}

func (m *Machine) propose(c *Command, until int64) {
	c.AtMillis = m.local.NowMillis
	if m.state != nil {
		c.Since = m.state.Decisions
	}
	m.proposals = append(m.proposals, proposal{command: c, data: c.Encode(), dueAt: m.now, until: until})
	m.repeatProposals()
}

// Forget stops retrying the command or the Read with that id. The
// command may still be carried out.
func (m *Machine) Forget(id uint64) {
	m.reads = slices.DeleteFunc(m.reads, func(r read) bool { return r.id == id })
	m.proposals = slices.DeleteFunc(m.proposals, func(p proposal) bool { return p.command.ID == id })
}

// proposes reports whether this node has an unanswered command that satisfies
// the given predicate.
func (m *Machine) proposes(is func(c *Command) bool) bool {
	return slices.ContainsFunc(m.proposals, func(p proposal) bool { return is(p.command) })
}

// repeatProposals proposes again the commands that are due.
func (m *Machine) repeatProposals() {
	m.proposals = slices.DeleteFunc(m.proposals, func(p proposal) bool { return m.now >= p.until })
	for i := range m.proposals {
		p := &m.proposals[i]
		switch {
		case m.now < p.dueAt:
		case p.command.isOrder() && m.Exposed() && !p.sent:
			p.until = m.now
			m.effects.Answers = append(m.effects.Answers, Answer{Command: p.command.ID, Refusal: refuse(Conflict, NoPassword)})
		case p.command.isOrder() && m.guard == guardUnknown && !m.local.Password: // wait for the leader's word
		case m.node.BasicStatus().Lead != 0:
			_ = m.node.Propose(p.data) // an error means that there is no leader yet
			p.dueAt, p.sent = m.now+proposalTicks*m.tickNanos(), true
		}
	}
}

// answered removes the proposal of a command that has been carried out.
func (m *Machine) answered(c *Command, a Answer) {
	if c.Join != nil && a.Refusal != nil && m.proposes(func(own *Command) bool { return own.ID == c.ID }) {
		m.send(Number(c.Join.ID), Message{Grant: &Grant{Refused: a.Refusal.Text}})
	}
	m.Forget(c.ID)
	if m.leading != nil && m.leading.command == c.ID {
		m.leading.command, m.leading.concerns = 0, ""
		if c.Pace != nil {
			m.leading.paced = m.now
		}
		if a.Refusal != nil { // after a refusal, the next tick may propose the command again
			m.note("a decision was refused: %v", a.Refusal)
		} else {
			m.leading.again = true
		}
	}
}
