package sim

import (
	"runtime"
	"sync"
	"testing"

	"slotbench/internal/testkit"
)

// seedsTested is the number of seeds to run, which takes about five seconds of
// processor time.
const seedsTested = 300

// TestInvariants runs many seeds; scripts/trials simulate runs more. The runs must contain
// enough failovers and lost writes to test the invariants.
func TestInvariants(t *testing.T) {
	testkit.Long(t)
	results := make([]Result, seedsTested) // results[i] belongs to seed i+1
	var running sync.WaitGroup
	workers := runtime.GOMAXPROCS(0)
	for first := range workers {
		running.Go(func() {
			for i := first; i < len(results); i += workers {
				results[i] = Run(Options{Seed: uint64(i + 1)})
			}
		})
	}
	running.Wait()
	var promotions, votes, takeovers int
	var lost int64
	for i, r := range results {
		if r.Violation != nil {
			t.Fatalf("scripts/trials simulate -seed %d\n%s", i+1, Run(Options{Seed: uint64(i + 1), Record: true}).Transcript)
		}
		promotions += r.Promotions
		votes += r.Votes
		takeovers += len(r.Takeovers)
		lost += r.Lost
	}
	if n := len(results); promotions < n/2 || votes < 2*promotions || takeovers < n/4 || lost == 0 {
		t.Errorf("%d promotions, %d votes, %d takeovers and %d lost writes are too few to test anything", promotions, votes, takeovers, lost)
	}
}

// TestManualFailoverOutlastsAgreement runs seeds in which a replica loses a manual
// election, and wins the next one after the views have agreed for a while.
func TestManualFailoverOutlastsAgreement(t *testing.T) {
	for _, seed := range []uint64{3903, 4881} {
		if r := Run(Options{Seed: seed, Record: true}); r.Violation != nil {
			t.Errorf("scripts/trials simulate -seed %d\n%s", seed, r.Transcript)
		}
	}
}

// TestReplay checks that the same seed gives the same run, and that different
// seeds give different runs.
func TestReplay(t *testing.T) {
	testkit.Long(t)
	seen := map[string]uint64{}
	for seed := range uint64(8) {
		first, second := Run(Options{Seed: seed, Record: true}), Run(Options{Seed: seed, Record: true})
		if first.Transcript != second.Transcript || first.Messages != second.Messages {
			t.Errorf("two runs with seed %d differ; first:\n%s\nsecond:\n%s", seed, first.Transcript, second.Transcript)
		}
		if unseen := Run(Options{Seed: seed}); unseen.Messages != first.Messages || unseen.Length != first.Length {
			t.Errorf("seed %d runs differently when it is recorded", seed)
		}
		if other, known := seen[first.Transcript]; known {
			t.Errorf("seeds %d and %d produced the same transcript", seed, other)
		}
		seen[first.Transcript] = seed
	}
}
