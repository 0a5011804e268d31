package sim

import (
	"strings"
	"testing"

	"slotbench/server/internal/raft"
)

// TestRaftSnapshot checks that a node that has missed many decisions receives a
// snapshot of the state. It also checks that the log on disk does not grow
// without limit.
func TestRaftSnapshot(t *testing.T) {
	const (
		decisions = 2500
		mostKept  = 1000 // maximum number of entries after the last snapshot
	)
	r := RunRaft(Options{Seed: 1, Nodes: 3, Record: true, faults: func(w *raftWorld) {
		first, away := w.processes[0], w.processes[2]
		away.kill()
		w.events = nil // ignore the snapshot that the node got when it joined
		for i := range decisions {
			first.propose(&raft.Command{Rename: &raft.Rename{Name: strings.Repeat("x", i%10)}})
			w.pass(w.latency*4, nil)
		}
		for _, p := range w.processes[:2] {
			if kept := len(p.disk.Entries); kept > mostKept {
				w.fail("%s has %d entries on disk, more than compaction should leave", p, kept)
			}
		}
		w.settle()
	}})
	if r.Violation != nil {
		t.Fatal(r.Violation.Text)
	}
	if r.Decisions < decisions || !strings.Contains(r.Transcript, "n2   has the state of the cluster up to decision") {
		t.Errorf("too few decisions (got %d), or n2 received no snapshot", r.Decisions)
	}
}
