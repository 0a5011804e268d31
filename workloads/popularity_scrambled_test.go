package workloads

import (
	"math"
	"slices"
	"testing"

	"slotbench/internal/base/lists"
)

// The numbers were counted from 50 million draws of YCSB's ScrambledZipfianGenerator.
func TestScrambledIsYCSBs(t *testing.T) {
	p := newPopularity(Popularity{Kind: ScrambledZipf}, 10_000, 1, 0)
	shares := p.probabilities()
	if hottest := slices.Index(shares, slices.Max(shares)); hottest != 7211 {
		t.Errorf("the hottest key is %d, want 7211", hottest)
	}
	slices.Sort(shares)
	for keys, want := range map[int]float64{1: 0.0378, 100: 0.2147, 1000: 0.3658} {
		if got := lists.Sum(shares[len(shares)-keys:]); math.Abs(got/want-1) > 0.01 {
			t.Errorf("the hottest %d keys get %.4f of the requests, want %.4f", keys, got, want)
		}
	}
}
