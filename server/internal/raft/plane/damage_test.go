package plane

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// TestDamagedFile cuts a file short at each page, and overwrites each page. The
// file must then be read, or be refused with its name.
func TestDamagedFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "raft.db")
	f, err := OpenFile(path)
	if err != nil {
		t.Fatal(err)
	}
	self := raft.Node{ID: slot.NewID(), Port: 1}
	if err := f.Begin(self.ID, raft.Begin(slot.NewID(), 1024, raft.Settings{}, self)); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	const pageBytes = 4096
	refused := 0
	for at := 0; at < len(whole); at += pageBytes {
		overwritten := slices.Concat(whole[:at], bytes.Repeat([]byte{0x55}, pageBytes), whole[at+pageBytes:])
		for _, content := range [][]byte{whole[:at], overwritten} {
			path := filepath.Join(t.TempDir(), "raft.db")
			if err := os.WriteFile(path, content, 0o600); err != nil {
				t.Fatal(err)
			}
			f, err := OpenFile(path)
			if err == nil {
				_, err = f.Slots()
				_ = f.Close()
			}
			if err == nil {
				continue
			}
			refused++
			if !strings.Contains(err.Error(), path+" cannot be used") {
				t.Errorf("damage at byte %d: %v; want the file's name and the way out", at, err)
			}
		}
	}
	if refused < 4 {
		t.Errorf("%d files were refused, want at least those without their first pages", refused)
	}
}

// TestJudgeRecovery checks who may recover a cluster of three voters.
func TestJudgeRecovery(t *testing.T) {
	nodes := []raft.Node{{ID: "a", Port: 1}, {ID: "b", Port: 2}, {ID: "c", Port: 3}, {ID: "learner", Port: 4}}
	own := raft.Position{Term: 2, Index: 9}
	same := &Contact{Position: own}
	for want, found := range map[string][]*Contact{
		":2, :3":              {same, nil, nil, same},
		"2 of 3 voting nodes": {same, same, nil, nil},
		"has a leader, :2":    {same, {Leader: "b"}, nil, nil},
		":4 knows later":      {same, nil, nil, {Position: raft.Position{Term: 3, Index: 8}}},
	} {
		got, err := judgeRecovery(nodes, []string{"a", "b", "c"}, found, own)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("judgeRecovery = %q, want %q", got, want)
		}
	}
}
