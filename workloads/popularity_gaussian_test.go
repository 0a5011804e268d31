package workloads

import (
	"math"
	"slices"
	"testing"

	"gonum.org/v1/gonum/stat/distuv"

	"slotbench/internal/base/lists"
)

// TestGaussianProbabilities compares the probabilities of keys with the normal
// distribution.
func TestGaussianProbabilities(t *testing.T) {
	const keys = 1000
	for _, p := range []Popularity{
		{Kind: Gaussian}, {Kind: Gaussian, Mean: new(0.0), Deviation: new(0.01)}, {Kind: Gaussian, Mean: new(1.0), Deviation: new(1.0)}, {Kind: Gaussian, Mean: new(0.3007), Deviation: new(0.3)},
	} {
		c := newPopularity(p, keys, 1, 0)
		g := c.distribution.(*gaussian)
		normal := distuv.Normal{Mu: lists.ValueOr(p.Mean, 0.5) * keys, Sigma: lists.ValueOr(p.Deviation, 1.0/6) * keys}
		all := normal.CDF(keys) - normal.CDF(0)
		probabilities := c.probabilities()
		for n, probability := range probabilities {
			if want := (normal.CDF(float64(n+1)) - normal.CDF(float64(n))) / all; math.Abs(probability-want) > 1e-12 {
				t.Fatalf("%+v: key %d has probability %g, want %g", p, n, probability, want)
			}
		}
		// Sorted by rank, the probabilities must be the keys' probabilities in
		// descending order.
		byRank := make([]float64, keys)
		for n, probability := range probabilities {
			byRank[g.rankOf(int64(n))] += probability
		}
		sorted := slices.Clone(probabilities)
		slices.Sort(sorted)
		slices.Reverse(sorted)
		hottest := 0.0
		for rank := range byRank {
			if math.Abs(byRank[rank]-sorted[rank]) > 1e-12 {
				t.Fatalf("%+v: rank %d has probability %g, want %g", p, rank, byRank[rank], sorted[rank])
			}
			hottest += sorted[rank]
			if got := g.hottest(uint64(rank+1)) / all; math.Abs(got-hottest) > 1e-9 {
				t.Fatalf("%+v: the first %d ranks have a total probability of %g, want %g", p, rank+1, got, hottest)
			}
		}
	}
}
