package raft

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"slotbench/internal/redis/slot"
)

// Disk holds the data that a node stores on disk, and reads at its next start.
type Disk struct {
	Hard     *pb.HardState
	Snapshot *pb.Snapshot // with the State at its index
	Entries  []*pb.Entry  // the log entries after the snapshot
}

// Begin returns the initial Disk of a new single-node cluster.
func Begin(clusterID string, slots slot.Count, s Settings, self Node) Disk {
	return firstDisk(NewState(clusterID, slots, s.timeoutMillis(), self))
}

// BeginOutside is like Begin, but the node owns no slots. So it serves no keys
// until an operator gives it slots, or makes it join a cluster.
func BeginOutside(clusterID string, slots slot.Count, s Settings, self Node) Disk {
	first := NewState(clusterID, slots, s.timeoutMillis(), self)
	first.Owners = slices.Repeat(Owners{slot.NoOwner}, int(slots))
	return firstDisk(first)
}

func firstDisk(first *State) Disk {
	members := &pb.ConfState{Voters: []uint64{Number(first.Nodes[0].ID)}}
	return Disk{
		Hard:     &pb.HardState{Term: new(uint64(firstTerm)), Vote: new(uint64(0)), Commit: new(uint64(firstIndex))},
		Snapshot: newSnapshot(first, members, Position{firstTerm, firstIndex}),
	}
}

// load replaces the state with the state in a snapshot.
func (m *Machine) load(s *pb.Snapshot) error {
	next, err := Decode(s.GetData())
	if err != nil {
		return err
	}
	if err := m.storage.ApplySnapshot(s); err != nil {
		return err
	}
	m.state, m.members = next, s.GetMetadata().GetConfState()
	m.applied, m.term = s.GetMetadata().GetIndex(), s.GetMetadata().GetTerm()
	m.snapshot, m.outdated = m.applied, false
	return nil
}

// Compact replaces applied log entries with a snapshot if there are many, or if
// new nodes could not use the last snapshot. It returns the new snapshot, or
// nil. The caller must store it, but not necessarily before the next step.
func (m *Machine) Compact() *pb.Snapshot {
	useless := m.outdated && m.leading != nil // only a leader sends snapshots to other nodes
	if m.state == nil || m.applied-m.snapshot < snapshotEntries && !useless {
		return nil
	}
	s, err := m.storage.CreateSnapshot(m.applied, m.members, m.state.Encode())
	if err != nil {
		panic(err) // cannot happen: the snapshot is newer than the last one
	}
	m.snapshot, m.outdated = m.applied, false
	if m.applied > keptEntries {
		_ = m.storage.Compact(m.applied - keptEntries) // an error means that the entries are gone already
	}
	return s
}
