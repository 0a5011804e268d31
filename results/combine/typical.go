package combine

import (
	"cmp"
	"math"
	"slices"

	"slotbench/internal/base/lists"
)

// Typical returns the value of a typical run: the Hodges-Lehmann location on a logarithmic
// scale, or the median if a value has no logarithm.
func Typical(values []float64) float64 {
	if len(values) < 2 || slices.Min(values) <= 0 {
		return lists.Median(values)
	}
	all := Once(len(values))
	return min(math.Exp(Means(lists.Map(values, math.Log)).Median(all, all)), math.MaxFloat64)
}

// pair is run i of one side and run j of the other.
type pair struct {
	difference float64
	i, j       int32
}

// Pairs holds pairs of runs, the smallest difference first.
type Pairs []pair

// Differences returns by how much each value of b exceeds each value of a.
func Differences(a, b []float64) Pairs {
	pairs := make([]pair, 0, len(a)*len(b))
	for i, x := range a {
		for j, y := range b {
			pairs = append(pairs, pair{y - x, int32(i), int32(j)})
		}
	}
	slices.SortFunc(pairs, func(p, q pair) int { return cmp.Compare(p.difference, q.difference) })
	return pairs
}

// Means returns the means of all pairs of values, including each value with itself.
func Means(x []float64) Pairs {
	negative := lists.Map(x, func(v float64) float64 { return -v })
	pairs := Differences(negative, x) // x[j] - (-x[i]) is twice the mean of a pair
	for i := range pairs {
		pairs[i].difference /= 2
	}
	return pairs
}

// Median returns the median difference of a resample, in which run i of the
// first side occurs timesA[i] times. All resamples use the same sorted pairs.
func (pairs Pairs) Median(timesA, timesB []int) float64 {
	all := lists.Sum(timesA) * lists.Sum(timesB)
	seen := 0
	for k, p := range pairs {
		seen += timesA[p.i] * timesB[p.j]
		if 2*seen > all {
			return p.difference
		}
		if 2*seen == all {
			for _, next := range pairs[k+1:] {
				if timesA[next.i]*timesB[next.j] > 0 {
					return (p.difference + next.difference) / 2
				}
			}
		}
	}
	return pairs[len(pairs)-1].difference
}
