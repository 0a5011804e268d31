package plane

import (
	"bufio"
	"bytes"
	"path/filepath"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

func entries(term uint64, indices ...uint64) (all []*pb.Entry) {
	for _, i := range indices {
		all = append(all, &pb.Entry{Index: new(i), Term: new(term), Data: []byte("x")})
	}
	return all
}

// TestFile checks the data that a node reads from its file after a restart. It
// also checks that a second node cannot use the file.
func TestFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "raft.db")
	f, err := OpenFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if slots, err := f.Slots(); slots != 0 || err != nil {
		t.Errorf("Slots() of a new file = %d, %v; want 0, nil", slots, err)
	}
	if _, err := OpenFile(path); err == nil {
		t.Error("OpenFile succeeded although the file is locked; want an error")
	}
	self := raft.Node{ID: slot.NewID(), Port: 1}
	first := raft.Begin(slot.NewID(), 2048, raft.Settings{}, self)
	for _, step := range []func() error{
		func() error { return f.Begin(self.ID, first) },
		func() error { return f.Store(raft.Disk{Entries: entries(2, 2, 3, 4, 5)}) },
		func() error { return f.Store(raft.Disk{Entries: entries(3, 4)}) }, // from a new leader, which never had entry 5
		func() error {
			s := first.Snapshot
			return f.Compact(&pb.Snapshot{Data: s.Data, Metadata: &pb.SnapshotMetadata{Index: new(uint64(2)), Term: new(uint64(2)), ConfState: s.Metadata.ConfState}})
		},
		f.Close,
	} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
	if f, err = OpenFile(path); err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	id, d, err := f.Load()
	if err != nil || id != self.ID || len(d.Entries) != 2 || d.Entries[0].GetIndex() != 3 || d.Entries[1].GetTerm() != 3 {
		t.Errorf("Load returned id %s, entries %v, error %v; want the stored id, entry 3, and entry 4 from term 3", id, d.Entries, err)
	}
	if slots, err := f.Slots(); slots != slot.Count(2048) || err != nil {
		t.Errorf("Slots() = %d, %v; want 2048, nil", slots, err)
	}
}

// FuzzFrame checks that no frame from another node causes a panic.
func FuzzFrame(f *testing.F) {
	f.Add(encodeMessage(raft.Message{Beat: &raft.Beat{ID: "a"}}))
	f.Add(encodeMessage(raft.Message{Raft: &pb.Message{Entries: entries(1, 1)}}))
	f.Add(newFrame(publishFrame, appendPublished([]byte("channel"), []byte("message"))))
	f.Fuzz(func(t *testing.T, data []byte) {
		from := bufio.NewReader(bytes.NewReader(data))
		for {
			kind, content, err := readFrame(from)
			if err != nil {
				return
			}
			if kind == helloFrame {
				_, _ = parseHello(content)
			} else if kind == publishFrame || kind == shardFrame {
				_, _, _ = parsePublished(content)
			} else if m, err := decodeMessage(raft.Message{From: 1}, kind, content); err == nil && m.Raft == nil && m.Beat == nil && m.Grant == nil && m.Join == nil {
				t.Errorf("%q was decoded as an empty message without an error", data)
			}
		}
	})
}
