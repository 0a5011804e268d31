package raft

import (
	"errors"
	"fmt"
	"math"

	pb "go.etcd.io/raft/v3/raftpb"
)

// Raft assumes that disks keep what they were given, and that a majority comes
// back. This file handles the cases in which operators find otherwise.

// ErrOldLog means that a node's log lacks decisions that the node itself has
// made, as after a restore from a backup.
var ErrOldLog = errors.New("the log is older than the cluster, which has made decisions since")

// check returns an error if the parts of a Disk do not fit together.
func (d Disk) check() error {
	last := d.Snapshot.GetMetadata().GetIndex()
	for _, e := range d.Entries {
		if e.GetIndex() > last+1 {
			return fmt.Errorf("the log lacks the entries %d to %d", last+1, e.GetIndex()-1)
		}
		last = max(last, e.GetIndex())
	}
	if d.Hard.GetCommit() > last {
		return fmt.Errorf("the log ends with entry %d, but had %d", last, d.Hard.GetCommit())
	}
	return nil
}

// Position is the end of a log.
type Position struct{ Term, Index uint64 }

// After reports whether a log that ends at p is newer than one that ends at q.
func (p Position) After(q Position) bool {
	return p.Term > q.Term || (p.Term == q.Term && p.Index > q.Index)
}

// Position returns the end of this node's log.
func (m *Machine) Position() (p Position) {
	p.Index, _ = m.storage.LastIndex()  // never fails
	p.Term, _ = m.storage.Term(p.Index) // the last term is always known
	return p
}

// detectLostEntries looks for proof in a message that this node has lost log
// entries. A follower then asks for the leader's state. A leader must stop, because
// it would decide differently a second time. The result says whether the message
// may be handled.
func (m *Machine) detectLostEntries(msg *Message) (mayHandle bool) {
	r := msg.Raft
	switch {
	case m.leading != nil && (m.isUnknownMember(msg) || m.acknowledgesBeyondLog(r)):
		m.effects.Fatal = ErrOldLog
		return false
	case r.GetType() == pb.MsgHeartbeat && r.GetCommit() > m.Position().Index:
		if m.lostIndex == 0 {
			m.note("the log of this node is older than it was, as after a restore from a backup: asks the leader for the cluster's state")
		}
		m.lostIndex = r.GetCommit()
		r.Commit = new(uint64(0))
	}
	return true
}

// acknowledgesBeyondLog reports whether a follower confirms an entry of this
// leader's term that the leader's own log lacks.
func (m *Machine) acknowledgesBeyondLog(r *pb.Message) bool {
	acknowledges := r.GetType() == pb.MsgAppResp && !r.GetReject()
	return acknowledges && r.GetTerm() == m.leading.term && r.GetIndex() > m.Position().Index
}

// isUnknownMember reports whether the sender is a member of this cluster of which
// its only voter has never heard. After a recovery, that is to be expected.
func (m *Machine) isUnknownMember(msg *Message) bool {
	if !m.alone() || !m.leading.ready || msg.Cluster != m.state.ID {
		return false
	}
	recovered := m.term >= minRecoveredTerm
	mayHaveDroppedRemovals := len(m.state.Removed) == maxRemoved
	if recovered || mayHaveDroppedRemovals {
		return false
	}
	if m.Knows(msg.From) {
		return false
	}
	for _, id := range m.state.Removed {
		if Number(id) == msg.From {
			return false
		}
	}
	return true
}

// resendSnapshot sends the state to a follower that has lost entries.
// go.etcd.io/raft never sends again what a node has acknowledged.
func (m *Machine) resendSnapshot(to uint64) {
	m.send(to, Message{Raft: &pb.Message{
		Type: pb.MsgSnap.Enum(), To: new(to), From: new(Number(m.self.ID)), Term: new(m.leading.term),
		Snapshot: newSnapshot(m.state, m.members, Position{m.term, m.applied}),
	}})
}

func newSnapshot(s *State, members *pb.ConfState, at Position) *pb.Snapshot {
	return &pb.Snapshot{Data: s.Encode(), Metadata: &pb.SnapshotMetadata{ConfState: members, Index: new(at.Index), Term: new(at.Term)}}
}

// minRecoveredTerm is the lowest term after a recovery. Elections never count that
// far.
const minRecoveredTerm = 1 << 40

// Recover returns a Disk with which this node is the only voter of its cluster.
// It is the way out when a majority of the voters is lost for good. It is not
// safe while they run: they would serve the same slots.
//
// The state includes the whole log, because the lost nodes may have carried out
// entries whose commitment this node has not heard of. Term and index jump far
// beyond those of any other node. So each member that the node reaches, now or
// later, follows it and takes its state, with the same id and keys. They derive
// from the clock, so that of two recoveries the later one prevails.
func (m *Machine) Recover(l Local) (Disk, error) {
	m.step(l)
	if m.state == nil || m.refused != "" {
		return Disk{}, errors.New("this node is not a member of a cluster")
	}
	s, end := m.state, m.Position()
	var entries []*pb.Entry
	if end.Index > m.applied {
		entries, _ = m.storage.Entries(m.applied+1, end.Index+1, math.MaxUint64) // entries stay until they are applied
	}
	for _, e := range entries {
		if e.GetType() != pb.EntryNormal || len(e.GetData()) == 0 {
			continue
		}
		c, err := DecodeCommand(e.GetData())
		if err != nil {
			return Disk{}, err
		}
		s, _ = s.Apply(c)
	}
	if s.Index(m.self.ID) < 0 {
		return Disk{}, errors.New("this node is not a member of its cluster any more")
	}
	self := Number(m.self.ID)
	members := &pb.ConfState{Voters: []uint64{self}}
	for _, n := range s.Nodes {
		if n.ID != m.self.ID {
			members.Learners = append(members.Learners, Number(n.ID))
		}
	}
	start := recoveredStart(l.NowMillis, max(end.Index, m.node.BasicStatus().GetTerm()), self)
	return Disk{
		Hard:     &pb.HardState{Term: new(start), Vote: new(uint64(0)), Commit: new(start)},
		Snapshot: newSnapshot(s, members, Position{Term: start, Index: start}),
	}, nil
}

// recoveredStart returns the term and index with which the log begins after a
// recovery. highest is the larger of the node's term and last index.
func recoveredStart(nowMillis int64, highest, node uint64) uint64 {
	const perMilli = 1000 // more than the entries of a millisecond
	byClock := minRecoveredTerm + uint64(nowMillis)*perMilli
	tieBreak := node % perMilli // separates two recoveries at the same time
	return max(byClock, highest+perMilli) + tieBreak
}

// forcedFailoverTimeouts is how long an order of Force stands. The unit is the
// node timeout; the leader needs less than one to find that a primary has failed.
const forcedFailoverTimeouts = 2

// forcedFailover is an operator's order to replace a primary.
type forcedFailover struct {
	primary string
	until   int64 // when the order lapses, on the clock of Machine.now
}

// Force asks the leader to replace this replica's primary with this node as soon
// as the primary has failed, however old or incomplete this node's keys are.
func (m *Machine) Force(l Local) {
	m.step(l)
	if m.state == nil || m.Exposed() {
		return
	}
	me, _ := m.state.Node(m.self.ID)
	m.forced = forcedFailover{primary: me.Of, until: m.now + forcedFailoverTimeouts*m.timeoutNanos()}
	m.beat()
}

// forcedPrimary returns the primary that this node was ordered to replace, or "".
func (m *Machine) forcedPrimary() string {
	if m.now < m.forced.until {
		return m.forced.primary
	}
	return ""
}
