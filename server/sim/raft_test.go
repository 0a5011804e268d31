package sim

import (
	"testing"

	"slotbench/internal/testkit"
)

// raftSeedsTested is the number of seeds to run, which takes a few seconds of
// processor time.
const raftSeedsTested = 60

// raftSeedsBroken holds seeds that exposed bugs, which have since been fixed.
var raftSeedsBroken = []uint64{208, 333, 1064, 1469, 1737, 2053, 2340, 2359, 4698, 9070, 9509, 9724}

// TestRaftInvariants runs many seeds. scripts/trials simulate -control raft runs more.
func TestRaftInvariants(t *testing.T) {
	testkit.Long(t)
	seeds := uint64(raftSeedsTested)
	var takeovers, decisions, elections int
	for i := range seeds + uint64(len(raftSeedsBroken)) {
		seed := i
		if i >= seeds {
			seed = raftSeedsBroken[i-seeds]
		}
		r := RunRaft(Options{Seed: seed})
		if r.Violation != nil {
			t.Fatalf("scripts/trials simulate -control raft -seed %d\n%s", seed, RunRaft(Options{Seed: seed, Record: true}).Transcript)
		}
		takeovers, decisions, elections = takeovers+r.Promotions, decisions+r.Decisions, elections+r.Elections
	}
	if n := int(seeds); takeovers < n/2 || decisions < 5*n || elections < 2*n {
		t.Errorf("%d takeovers, %d decisions and %d elections in %d runs are too few to test anything", takeovers, decisions, elections, n)
	}
}
