package raft

import (
	"strings"
	"testing"
)

// firstNode returns the only node of a new cluster, and what its disk holds.
func firstNode(t *testing.T) (*Machine, Disk) {
	t.Helper()
	self := member(1)
	self.ID = strings.Repeat("1", len(self.ID))
	disk := Begin("cluster", 1024, Settings{}, self)
	m, err := New(self, Settings{}, disk)
	if err != nil {
		t.Fatal(err)
	}
	return m, disk
}

// TestCompactAfterSnapshot elects a node that has just received the leader's
// snapshot. The members changed before that, but the snapshot lists them.
func TestCompactAfterSnapshot(t *testing.T) {
	m, disk := firstNode(t)
	m.membersChanged()
	received := disk.Snapshot
	received.Metadata.Index = new(uint64(9))
	if err := m.load(received); err != nil {
		t.Fatal(err)
	}
	m.leading = &leading{}
	if s := m.Compact(); s != nil {
		t.Errorf("Compact returned a second snapshot at index %d, want nil", s.GetMetadata().GetIndex())
	}
}

// TestCommitIndexIsStoredWithEntries checks that each log entry is stored with
// a commit index that covers the previous entry. Otherwise, a restarted node
// could campaign among former members.
func TestCommitIndexIsStoredWithEntries(t *testing.T) {
	m, _ := firstNode(t)
	m.Start(Local{})
	for id := range uint64(5) {
		m.Propose(Local{}, &Command{ID: id + 1, Rename: &Rename{}})
		for {
			d, _, more := m.Take()
			if !more {
				break
			}
			if n := len(d.Entries); n > 0 && id > 0 && d.Hard.GetCommit() != d.Entries[0].GetIndex()-1 {
				t.Errorf("entry %d is stored with commit index %d, want the previous entry's index", d.Entries[0].GetIndex(), d.Hard.GetCommit())
			}
			m.Done()
		}
	}
}
