package raft

import (
	"fmt"
	"maps"
	"slices"

	consensus "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// Effects holds the results of a step. The node carries them out after it has
// stored the step's data on disk.
type Effects struct {
	Notes   []string // for the log
	Send    []Letter
	Changed bool     // the state, the leader or the lease has changed
	Answers []Answer // answers to commands proposed by any node
	Found   bool     // the nodes wait for each other to join, so this one must begin a cluster
	Fatal   error    // the node must stop
}

func (m *Machine) note(format string, args ...any) {
	if len(m.effects.Notes) < maxNotesPerStep {
		m.effects.Notes = append(m.effects.Notes, fmt.Sprintf(format, args...))
	}
}

// Take returns the data that must be on disk before the step's effects are
// carried out. The caller stores them and calls Done, and repeats both until
// more is false. While it stores the data, it sends the letters in early, so
// that other nodes store the decisions at the same time.
//
// If only the commit index has advanced, nothing is written. The index is
// stored with the next log entries: after a restart, a node that has those
// entries must also know that earlier membership changes are committed.
// Otherwise former members could elect it while the current members have
// another leader. It is also stored with a new address, which a restarted node
// needs to find a leader.
func (m *Machine) Take() (d Disk, early []Letter, more bool) {
	if !m.node.HasReady() {
		e := &m.effects
		return Disk{}, nil, len(e.Notes)+len(e.Send)+len(e.Answers) > 0 || e.Changed || e.Found || e.Fatal != nil
	}
	ready := m.node.Ready()
	m.ready = &ready
	if !consensus.IsEmptySnap(ready.Snapshot) {
		d.Snapshot = ready.Snapshot
	}
	if !consensus.IsEmptyHardState(ready.HardState) {
		m.hard = ready.HardState
	}
	// In all other cases, only the commit index has advanced.
	if ready.MustSync || d.Snapshot != nil || slices.ContainsFunc(ready.CommittedEntries, isReaddress) {
		d.Hard, m.hard = m.hard, nil
	}
	d.Entries = ready.Entries
	// A leader that is the only voter gains nothing from early letters. If it lost
	// the entries in them, a learner that it has just made a voter would have the
	// longer log, and neither could be elected.
	if m.leading != nil && !m.alone() {
		ready.Messages = slices.DeleteFunc(slices.Clone(ready.Messages), func(msg *pb.Message) bool {
			if msg.GetType() != pb.MsgApp && msg.GetType() != pb.MsgHeartbeat {
				return false
			}
			early = m.appendLetters(early, msg.GetTo(), Message{Raft: msg})
			return true
		})
	}
	return d, early, true
}

// Done records that the data from the last Take are on disk, and returns the
// step's effects.
func (m *Machine) Done() Effects {
	if r := m.ready; r != nil {
		m.ready = nil
		m.carryOut(r)
		m.node.Advance(*r)
		m.checkLeader()
		if l := m.leading; l != nil && l.again {
			l.again = false
			m.lead()
		}
	}
	e := m.effects
	m.effects = Effects{}
	return e
}

func (m *Machine) carryOut(r *consensus.Ready) {
	if !consensus.IsEmptySnap(r.Snapshot) {
		if err := m.load(r.Snapshot); err != nil {
			m.effects.Fatal = err
			return
		}
		m.note("has the state of the cluster up to decision %d", m.state.Decisions)
		if m.lease.until == Forever { // another node has recovered the cluster
			m.lease.until = m.now
		}
		m.stateChanged()
	}
	if !consensus.IsEmptyHardState(r.HardState) {
		_ = m.storage.SetHardState(r.HardState) // never fails
	}
	_ = m.storage.Append(r.Entries) // never fails
	for _, msg := range r.Messages {
		m.send(msg.GetTo(), Message{Raft: msg})
	}
	for _, read := range r.ReadStates {
		if len(read.RequestCtx) == stampBytes {
			m.confirmed(read.RequestCtx)
		} else {
			m.readable(read)
		}
	}
	for _, e := range r.CommittedEntries {
		m.apply(e)
		if m.effects.Fatal != nil {
			return
		}
	}
	m.finishReads()
	m.useGrant()
	if r.SoftState != nil {
		m.leaderChanged()
	}
	if l := m.leading; l != nil && !l.ready && m.term == l.term {
		l.ready = true
		clear(l.reports) // the reports are older than the latest decisions
		m.beat()
	}
}

func (m *Machine) leaderChanged() {
	m.effects.Changed = true
	for i := range m.proposals {
		m.proposals[i].dueAt = m.now // the last leader may have lost the proposals
	}
	if m.leading == nil {
		m.beat()
	}
}

// apply carries out a decision of the cluster.
func (m *Machine) apply(e *pb.Entry) {
	m.applied, m.term = e.GetIndex(), e.GetTerm()
	var change pb.ConfChangeI
	switch e.GetType() {
	case pb.EntryNormal:
		if len(e.GetData()) == 0 {
			return // the entry with which a leader begins its term
		}
		c, err := DecodeCommand(e.GetData())
		if err != nil {
			m.effects.Fatal = err
			return
		}
		next, answer := m.state.Apply(c)
		m.state = next
		m.effects.Answers = append(m.effects.Answers, answer)
		m.answered(c, answer)
		m.stateChanged()
		return
	case pb.EntryConfChange:
		change = new(pb.ConfChange)
	case pb.EntryConfChangeV2:
		change = new(pb.ConfChangeV2)
	}
	if err := unmarshal(e.GetData(), change); err != nil {
		m.effects.Fatal = err
		return
	}
	m.members = m.node.ApplyConfChange(change)
	m.membersChanged()
}

func (m *Machine) stateChanged() {
	m.effects.Changed = true
	m.keepPace()
	if len(m.copied) > len(m.state.Nodes) {
		maps.DeleteFunc(m.copied, func(id string, _ int64) bool { return m.state.Index(id) < 0 })
	}
	switch {
	case m.state.Index(m.self.ID) >= 0:
		m.contact, m.refused = "", ""
	case m.state.WasRemoved(m.self.ID):
		m.refused = removed
	}
}
