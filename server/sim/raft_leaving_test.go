package sim

import (
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// TestRaftLeaderLeavesWhileVoterIsDead removes the leader from the cluster just
// after another voter has died. The leader must find a successor that is alive.
func TestRaftLeaderLeavesWhileVoterIsDead(t *testing.T) {
	const nodes = 5
	for dead := 1; dead < nodes; dead++ { // one of these nodes is the first choice as the successor
		r := RunRaft(Options{Seed: 1, Nodes: nodes, Record: true, faults: func(w *raftWorld) {
			leader, owner := w.processes[0], w.processes[1+dead%(nodes-1)]
			w.giveAllSlots(owner)
			w.processes[dead].kill()
			leader.propose(&raft.Command{Remove: &raft.Remove{Node: leader.id()}})
			if !w.pass(takeoverBound(w.timeout()), func() bool { return owner.machine.State().WasRemoved(leader.id()) }) {
				w.fail("the leader has not left after %v", takeoverBound(w.timeout()))
			}
		}})
		if r.Violation != nil {
			t.Errorf("invariant violated after n%d was killed:\n%s", dead, r.Transcript)
		}
	}
}

// TestRaftReplicaLeavesWhilePrimaryIsDead removes a replica from the cluster
// just after its primary has died. The replica has the only copy of the keys,
// so it must replace the primary instead of leaving.
func TestRaftReplicaLeavesWhilePrimaryIsDead(t *testing.T) {
	r := RunRaft(Options{Seed: 1, Nodes: 4, Record: true, faults: func(w *raftWorld) {
		other, primary, replica := w.processes[0], w.processes[1], w.processes[2]
		w.giveAllSlots(primary)
		replica.propose(&raft.Command{Replicate: &raft.Replicate{Node: replica.id(), Of: primary.id()}})
		if !w.settle() {
			return
		}
		replica.catchUp()
		primary.kill()
		other.propose(&raft.Command{Remove: &raft.Remove{Node: replica.id()}})
		if !w.pass(takeoverBound(w.timeout()), func() bool { return replica.serves() && len(replica.written()) == int(slots) }) {
			w.fail("the replica has not taken over after %v", takeoverBound(w.timeout()))
		}
	}})
	if r.Violation != nil {
		t.Error(r.Transcript)
	}
}

// giveAllSlots moves all slots to the given process.
func (w *raftWorld) giveAllSlots(to *raftProcess) {
	all := slot.Range{Last: slot.Slot(slots - 1)}
	to.propose(&raft.Command{Allocate: &raft.Allocate{Wanted: []raft.Allocation{{Node: to.id(), Slots: all}}}})
	w.settle()
}
