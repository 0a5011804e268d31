package raft

import (
	"encoding/binary"
	"slices"

	consensus "go.etcd.io/raft/v3"
)

// read is a Read request that has no answer yet.
type read struct {
	id    uint64
	index uint64 // the state must include the log entry with this index; 0: not known yet
	dueAt int64  // when to ask the leader again
}

// go.etcd.io/raft answers a request for the latest index with the context that
// the request contained. The leader also sends such requests to check whether
// it still leads. Their context is the leader's clock, and is stampBytes long.
// The context of a Read request is readBytes long.
const (
	stampBytes   = 8
	readBytes    = 9
	readingTicks = 10
)

// Read requests a state that includes all decisions that the cluster has made
// so far. When this node has that state, Effects.Answers contains an answer
// with the given id.
func (m *Machine) Read(l Local, id uint64) {
	m.step(l)
	m.reads = append(m.reads, read{id: id})
	m.repeatReads()
}

// repeatReads asks the leader for the index of the latest decision.
func (m *Machine) repeatReads() {
	for i := range m.reads {
		if r := &m.reads[i]; r.index == 0 && m.now >= r.dueAt && m.node.BasicStatus().Lead != 0 {
			m.node.ReadIndex(append(binary.BigEndian.AppendUint64(make([]byte, 0, readBytes), r.id), 0))
			r.dueAt = m.now + readingTicks*m.tickNanos()
		}
	}
}

// readable stores the index that the state must include for a request.
func (m *Machine) readable(s consensus.ReadState) {
	for i := range m.reads {
		if m.reads[i].id == binary.BigEndian.Uint64(s.RequestCtx) {
			m.reads[i].index = s.Index
		}
	}
}

// finishReads answers the requests whose index the state now includes.
func (m *Machine) finishReads() {
	m.reads = slices.DeleteFunc(m.reads, func(r read) bool {
		if r.index == 0 || m.applied < r.index {
			return false
		}
		m.effects.Answers = append(m.effects.Answers, Answer{Command: r.id})
		return true
	})
}
