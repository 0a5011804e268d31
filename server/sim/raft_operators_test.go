package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// playRaft runs faults on a settled cluster, and fails the test if they break an
// invariant.
func playRaft(t *testing.T, nodes int, faults func(w *raftWorld)) {
	t.Helper()
	if r := RunRaft(Options{Seed: 1, Nodes: nodes, Record: true, faults: faults}); r.Violation != nil {
		t.Error(r.Transcript)
	}
}

// TestRaftOnlyLearnerKeepsAddress moves all nodes but one that has no vote. The
// others must find each other through it.
func TestRaftOnlyLearnerKeepsAddress(t *testing.T) {
	playRaft(t, 7, func(w *raftWorld) {
		_, learners := w.processes[0].machine.Members()
		moved := slices.DeleteFunc(w.members(), func(p *raftProcess) bool { return p.id() == learners[0] })
		for _, p := range moved {
			p.kill()
			p.moveTo(fmt.Sprintf("10.1.0.%d", p.index+1))
		}
		for _, p := range moved {
			p.start()
		}
		guide := w.byID(learners[0])
		for _, p := range moved {
			guide.step(guide.life, func() { guide.machine.Locate(guide.local(), p.id(), p.bus()) })
		}
		w.settle()
	})
}

// TestRaftMoveToDeadNodeEnds moves slots to a node that has just died. The move
// must end when the node counts as failed, so that the node can be removed.
func TestRaftMoveToDeadNodeEnds(t *testing.T) {
	playRaft(t, 3, func(w *raftWorld) {
		owner, dead := w.processes[0], w.processes[2]
		dead.kill()
		owner.propose(&raft.Command{Allocate: &raft.Allocate{Wanted: []raft.Allocation{{Node: dead.id(), Slots: slot.Range{Last: 9}}}}})
		w.await("the move has not begun", func() bool { return len(owner.machine.State().Moves) > 0 })
		w.pass(takeoverBound(w.timeout()), nil)
		owner.propose(&raft.Command{Remove: &raft.Remove{Node: dead.id()}})
		w.await("a dead node is still a member", func() bool { return owner.machine.State().WasRemoved(dead.id()) })
		if got := len(owner.written()); got != int(slots) {
			w.fail("the source takes writes to %d slots, want all %d", got, slots)
		}
	})
}

// TestRaftPrimaryWithAppendOnlyFile restarts a primary at once, from a file without
// a position. It must give way to its replica, unless that has fallen behind.
func TestRaftPrimaryWithAppendOnlyFile(t *testing.T) {
	for _, c := range []struct {
		name        string
		nodes       int
		leads, lags bool
	}{
		{"a follower", 3, false, false},
		{"a follower whose replica lags", 3, false, true},
		{"the leader", 3, true, false},
		{"the leader whose replica lags", 3, true, true},
		{"the only voter", 2, true, false},
		{"the only voter whose replica lags", 2, true, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			playRaft(t, c.nodes, func(w *raftWorld) {
				primary, replica := w.processes[1], w.processes[c.nodes-1]
				if c.leads {
					primary = w.processes[0]
				}
				primary.data.appendOnly = true
				primary.data.anonymous = true
				w.giveAllSlots(primary)
				replica.propose(&raft.Command{Replicate: &raft.Replicate{Node: replica.id(), Of: primary.id()}})
				w.settle()
				want := replica
				if c.lags {
					want = primary
					replica.data.stalled = true
				}
				w.pass(w.timeout()/2, nil)
				replica.catchUp()
				primary.kill()
				primary.start()
				if w.settle() && len(want.written()) != int(slots) {
					w.fail("%s is not the primary", want)
				}
			})
		})
	}
}

// TestRaftRestartedPrimary restarts a primary, which leads or not, in every way.
func TestRaftRestartedPrimary(t *testing.T) {
	for _, r := range []restart{{}, {lag: true}, {freeze: true}, {reboot: true}, {lag: true, reboot: true}} {
		for r.folder = range folders {
			for owner := range 2 {
				playRaft(t, 3, func(w *raftWorld) {
					primary, replica := w.processes[owner], w.processes[2]
					primary.data.appendOnly = true
					w.giveAllSlots(primary)
					replica.propose(&raft.Command{Replicate: &raft.Replicate{Node: replica.id(), Of: primary.id()}})
					w.settle()
					w.restartPrimary(primary, []*raftProcess{replica}, r)
					if r.folder == intactFolder && len(primary.written()) == 0 {
						w.fail("%s has lost its role, although its folder is intact", primary)
					}
				})
			}
		}
	}
}

// TestRaftEmptyPrimaryWithDeadReplica restarts a primary without keys. It must say
// that it waits for its replica, and serve when that is too old to take over.
func TestRaftEmptyPrimaryWithDeadReplica(t *testing.T) {
	playRaft(t, 5, func(w *raftWorld) {
		primary, replica := w.processes[0], w.processes[2]
		replica.propose(&raft.Command{Replicate: &raft.Replicate{Node: replica.id(), Of: primary.id()}})
		w.settle()
		replica.kill()
		primary.kill()
		primary.startWith(true)
		w.pass(time.Duration(w.settings.ValidityFactor)*w.timeout(), nil)
		if fault := primary.machine.Fault(); !strings.Contains(fault, "CLUSTER FORGET "+replica.id()) {
			w.fail("the primary's fault is %q", fault)
		}
		w.await("the primary does not serve", primary.serves)
	})
}

// TestRaftCutLinkToLeader cuts the link of a voter and of a learner. Each must also
// learn of new decisions meanwhile.
func TestRaftCutLinkToLeader(t *testing.T) {
	for cut := 1; cut < 4; cut++ {
		playRaft(t, 4, func(w *raftWorld) {
			p := w.processes[cut]
			w.cutLeaderLink(p)
			p.propose(&raft.Command{Rename: &raft.Rename{Name: "later"}})
			w.checkCalm("a node without a link to the leader proposes a command")
		})
	}
}
