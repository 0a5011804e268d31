package compare

import (
	"math"
	"math/rand/v2"
	"slices"
	"sort"

	"gonum.org/v1/gonum/stat/combin"

	"slotbench/internal/base/dist"
	"slotbench/internal/text/gate"
	"slotbench/results/combine"
)

// The parameters of intervals.
const (
	// Confidence is the probability that an interval contains the true value.
	Confidence = 0.95
	// Power is the probability of detecting the minimum detectable difference.
	Power = 0.80
	// MinRuns is the number of runs that each side needs for a conclusion.
	MinRuns = 5
	// MaxRuns limits the number of runs per side, since every run of one side is
	// compared with every run of the other.
	MaxRuns = 300

	replicates = 10_000 // number of bootstrap resamples
	// minTail is the number of bootstrap estimates that must lie in the tail beyond 0 for
	// p to be computed from their count. If there are fewer, p is computed from
	// the standard error.
	minTail = 25
)

// shift is a bootstrap's estimate of a location, or of the difference between
// two locations. The values are natural logarithms.
type shift struct {
	estimate float64
	interval gate.Interval
	p        float64 // two-sided p value
	half     float64 // half width of the interval
	freedom  float64 // degrees of freedom
}

// distance returns by how much the runs b exceed the runs a. The estimate is
// the median of all differences (Hodges and Lehmann); one bad run in five
// hardly changes it.
//
// The interval is the expanded percentile bootstrap interval (Hesterberg, "What
// Teachers Should Know about the Bootstrap", 2015). It is wider than the plain
// percentile interval by two factors: Student's t over the normal distribution,
// and √(n/(n-1)).
//
// With so few runs, the plain percentile and BCa intervals are too narrow: at
// five runs per side their false positive rate is 10 %
// (scripts/trials calibrate-compare -methods). That of a permutation test is 13 % if
// the sides scatter differently. That of this interval is 3 to 5 %, or 6.5 % if
// a side with five runs scatters far more than the other.
func distance(a, b []float64, seed uint64) shift { return distanceIn(replicates, a, b, seed) }

func distanceIn(replicates int, a, b []float64, seed uint64) shift {
	// Use the size of the smaller side: with 5 runs against 50, nearly all
	// uncertainty comes from the 5.
	n := float64(min(len(a), len(b)))
	freedom := 2 * (n - 1)
	pairs := combine.Differences(a, b)
	random := rand.New(rand.NewPCG(seed, 0))
	timesA, timesB := make([]int, len(a)), make([]int, len(b))
	estimates := make([]float64, replicates)
	for i := range estimates {
		draw(timesA, random)
		draw(timesB, random)
		estimates[i] = pairs.Median(timesA, timesB)
	}
	s := expanded(pairs.Median(combine.Once(len(a)), combine.Once(len(b))), estimates, n, freedom)
	if s.half == 0 && s.estimate != 0 {
		s.p = leastP(len(a), len(b))
	}
	return s
}

// leastP returns the p value for two sides whose values do not overlap: 2
// divided by the number of ways to split the runs into the two sides. It is used
// if the values do not scatter.
func leastP(a, b int) float64 {
	return min(1, 2/combin.GeneralizedBinomial(float64(a+b), float64(a)))
}

// location returns the location of the runs x: the median of the means of all
// pairs, with an interval as in distance.
func location(x []float64, seed uint64) shift {
	pairs := combine.Means(x)
	random := rand.New(rand.NewPCG(seed, 1))
	times := make([]int, len(x))
	estimates := make([]float64, replicates)
	for i := range estimates {
		draw(times, random)
		estimates[i] = pairs.Median(times, times)
	}
	all := combine.Once(len(x))
	return expanded(pairs.Median(all, all), estimates, float64(len(x)), float64(len(x)-1))
}

// draw chooses len(times) runs at random with replacement, and counts in times
// how often each was chosen.
func draw(times []int, random *rand.Rand) {
	clear(times)
	for range times {
		times[random.IntN(len(times))]++
	}
}

// expanded computes the interval and p value from bootstrap estimates; n is the
// effective number of runs. It sorts the estimates.
func expanded(estimate float64, estimates []float64, n, freedom float64) shift {
	slices.Sort(estimates)
	t := dist.Student(freedom)
	factor := math.Sqrt(n / (n - 1))
	q := dist.NormalCDF(factor * t.Quantile((1-Confidence)/2))
	at := int(q * float64(len(estimates)))
	s := shift{estimate: estimate, freedom: freedom}
	s.interval = gate.Interval{Low: estimates[at], High: estimates[len(estimates)-1-at]}
	s.half = (s.interval.High - s.interval.Low) / 2
	s.p = min(1, 2*t.CDF(tailZ(estimate, estimates)/factor))
	return s
}

// tailZ returns the distance of 0 from the middle of the sorted bootstrap
// estimates, in normal standard deviations and as a negative number.
func tailZ(estimate float64, estimates []float64) float64 {
	below, _ := slices.BinarySearch(estimates, 0)
	notAbove := sort.Search(len(estimates), func(i int) bool { return estimates[i] > 0 })
	zeros, above := notAbove-below, len(estimates)-notAbove
	tail := float64(min(below, above)) + float64(zeros)/2
	spread := dist.StdDev(estimates)
	switch {
	case estimate == 0:
		return 0
	case tail >= minTail:
		return min(0, dist.NormalQuantile(tail/float64(len(estimates))))
	}
	atLeast := dist.NormalQuantile(minTail / float64(len(estimates)))
	if spread == 0 {
		return atLeast
	}
	return min(atLeast, -math.Abs(estimate)/spread)
}

// detectable returns the smallest difference (of logarithms) that runs like
// these show with probability Power. A difference is shown if its estimate is
// farther from 0 than half the width of the interval. The result is therefore
// the standard error times a sum: Student's t for the confidence plus Student's
// t for the power.
func (s shift) detectable() float64 {
	t := s.student()
	return s.standardError() * (t.Quantile((1+Confidence)/2) + t.Quantile(Power))
}

// power returns the probability that runs like these show a given difference (of
// logarithms).
func (s shift) power(difference float64) float64 {
	e := s.standardError()
	if e == 0 {
		return 1
	}
	t := s.student()
	confident, distance := t.Quantile((1+Confidence)/2), math.Abs(difference)/e
	return t.CDF(distance-confident) + t.CDF(-distance-confident)
}

func (s shift) student() dist.Student {
	return dist.Student(s.freedom)
}

// standardError returns the standard error, computed from the interval's width.
// A small sample usually underestimates the scatter; the median of χ² corrects
// for that.
func (s shift) standardError() float64 {
	middle := dist.ChiSquaredQuantile(s.freedom, 0.5)
	return s.half / s.student().Quantile((1+Confidence)/2) * math.Sqrt(s.freedom/middle)
}

// runsFor returns how many runs on each side would show a difference (of
// logarithms, not 0) with probability Power, at most MaxRuns. It assumes that the
// scatter stays the same. The error of the estimate falls with the square root
// of the number of runs.
func (s shift) runsFor(difference float64, runs int) int {
	times := s.detectable() / math.Abs(difference)
	return max(MinRuns, int(min(MaxRuns, math.Ceil(float64(runs)*times*times))))
}
