package calibratecompare

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"

	"slotbench/scripts/trials.d/trial"
)

// estimator estimates the difference between the logarithms of the results on
// side b and on side a.
type estimator struct {
	name string
	of   func(a, b, scratch []float64) float64
}

var estimators = []estimator{
	{"mean", func(a, b, _ []float64) float64 { return stat.Mean(b, nil) - stat.Mean(a, nil) }},
	{"median", func(a, b, scratch []float64) float64 {
		return sortedMedian(append(scratch[:0], b...)) - sortedMedian(append(scratch[:0], a...))
	}},
	{"hodges-lehmann", hodgesLehmann},
}

// sortedMedian sorts x, and returns its median.
func sortedMedian(x []float64) float64 {
	slices.Sort(x)
	n := len(x)
	return (x[(n-1)/2] + x[n/2]) / 2
}

// hodgesLehmann returns the median of all differences between a run of b and a
// run of a.
func hodgesLehmann(a, b, scratch []float64) float64 {
	scratch = scratch[:0]
	for _, y := range b {
		for _, x := range a {
			scratch = append(scratch, y-x)
		}
	}
	return sortedMedian(scratch)
}

// method is one way to calculate the p-value of a difference.
type method struct {
	name string
	p    func(e estimator, a, b []float64, r *rand.Rand, replicates int) float64
}

var methods = []method{
	{"percentile", func(e estimator, a, b []float64, r *rand.Rand, n int) float64 {
		return 2 * smallerShare(bootstrap(e, a, b, r, n))
	}},
	{"expanded", func(e estimator, a, b []float64, r *rand.Rand, n int) float64 {
		return expandedP(smallerShare(bootstrap(e, a, b, r, n)), len(a), len(b))
	}},
	{"BCa", bcaP},
	{"t of SE", func(e estimator, a, b []float64, r *rand.Rand, n int) float64 {
		z := bootstrap(e, a, b, r, n)
		c := math.Sqrt(harmonic(len(a), len(b)) / (harmonic(len(a), len(b)) - 1))
		t := e.of(a, b, make([]float64, len(a)*len(b))) / (stat.StdDev(z, nil) * c)
		return 2 * distuv.StudentsT{Mu: 0, Sigma: 1, Nu: float64(len(a) + len(b) - 2)}.CDF(-math.Abs(t))
	}},
	{"permutation", permutationP},
}

// harmonic returns the harmonic mean of the numbers of runs.
func harmonic(a, b int) float64 { return 2 / (1/float64(a) + 1/float64(b)) }

// bootstrap returns the estimates for n pairs of sides that were drawn with
// replacement from the runs of a and b.
func bootstrap(e estimator, a, b []float64, r *rand.Rand, n int) []float64 {
	ra, rb, scratch := make([]float64, len(a)), make([]float64, len(b)), make([]float64, len(a)*len(b))
	all := make([]float64, n)
	for i := range all {
		for j := range ra {
			ra[j] = a[r.IntN(len(a))]
		}
		for j := range rb {
			rb[j] = b[r.IntN(len(b))]
		}
		all[i] = e.of(ra, rb, scratch)
	}
	return all
}

// smallerShare returns the share of the replicates below 0 or above 0,
// whichever is smaller.
func smallerShare(z []float64) float64 {
	low := countBelow(z, 0)
	return (min(low, float64(len(z))-low) + 0.5) / float64(len(z)+1)
}

// expandedP returns the p-value of the expanded percentile interval, which
// corrects the bootstrap for small samples. q is the result of smallerShare.
func expandedP(q float64, nA, nB int) float64 {
	h := harmonic(nA, nB)
	t := distuv.UnitNormal.Quantile(q) / math.Sqrt(h/(h-1))
	return min(1, 2*distuv.StudentsT{Mu: 0, Sigma: 1, Nu: float64(nA + nB - 2)}.CDF(t))
}

// bcaP returns the p-value of the BCa interval (bias-corrected and
// accelerated).
func bcaP(e estimator, a, b []float64, r *rand.Rand, n int) float64 {
	scratch := make([]float64, len(a)*len(b))
	est := e.of(a, b, scratch)
	z := bootstrap(e, a, b, r, n)
	z0 := normalScore(z, est)
	acc := acceleration(e, a, b, scratch)
	// w is the position of 0 among the replicates, corrected for their bias. It
	// determines the level at which one end of the BCa interval is 0.
	w := normalScore(z, 0) - z0
	level := distuv.UnitNormal.CDF(w/(1+acc*w) - z0)
	return 2 * min(level, 1-level)
}

// acceleration estimates the acceleration of the BCa interval with the
// jackknife: it leaves out each run in turn and estimates the difference using
// the remaining runs.
func acceleration(e estimator, a, b, scratch []float64) float64 {
	num, den := 0.0, 0.0
	for side, s := range [][]float64{a, b} {
		var jack []float64
		for i := range s {
			left := append(slices.Clone(s[:i]), s[i+1:]...)
			if side == 0 {
				jack = append(jack, e.of(left, b, scratch))
			} else {
				jack = append(jack, e.of(a, left, scratch))
			}
		}
		m := stat.Mean(jack, nil)
		for _, j := range jack {
			d := (m - j) / float64(len(s))
			num += d * d * d
			den += d * d
		}
	}
	if den == 0 {
		return 0
	}
	return num / (6 * math.Pow(den, 1.5))
}

// permutationP divides all runs into two sides at random, many times. It
// returns the share of these splits whose sides differ at least as much as a and
// b do.
func permutationP(e estimator, a, b []float64, r *rand.Rand, n int) float64 {
	all := append(slices.Clone(a), b...)
	scratch := make([]float64, len(a)*len(b))
	est := math.Abs(e.of(a, b, scratch))
	more := 1.0
	for range n {
		r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		if math.Abs(e.of(all[:len(a)], all[len(a):], scratch)) >= est-1e-12 {
			more++
		}
	}
	return more / float64(n+1)
}

// countBelow returns the number of values below x. Values equal to x count half.
func countBelow(z []float64, x float64) (count float64) {
	for _, v := range z {
		switch {
		case v < x:
			count++
		case v == x:
			count += 0.5
		}
	}
	return count
}

// normalScore returns the quantile of the normal distribution that corresponds to
// the rank of x among the values. It is always finite.
func normalScore(z []float64, x float64) float64 {
	n := float64(len(z))
	return distuv.UnitNormal.Quantile(min(max(countBelow(z, x), 0.5), n-0.5) / n)
}

// methodReplicates is the number of bootstrap replicates. It is small, because
// there are many methods to test.
const methodReplicates = 399

// compareMethods prints how often each method shows a difference at the 5 %
// level: first between equal systems, and then between systems whose difference
// is twice the standard deviation of a run.
func compareMethods(cases int, seed uint64) {
	fmt.Printf("%d cases each, %d replicates: share with a difference at 5 %% where there is none / where b is 10 %% higher\n", cases, methodReplicates)
	header := "world    \truns\testimate      "
	for _, m := range methods {
		header += fmt.Sprintf("\t%13s", m.name)
	}
	table := trial.LiveTable(header)
	for _, n := range runCounts {
		for _, w := range worlds {
			for _, e := range estimators {
				row := make([]string, len(methods))
				var all sync.WaitGroup
				for i, m := range methods {
					all.Go(func() { row[i] = methodCell(m, e, w, n, cases, seed) })
				}
				all.Wait()
				table.Row("%s\t%d\t%s\t%s", w.name, n, e.name, strings.Join(row, "\t"))
			}
		}
	}
}

// methodCell returns how often a method shows a difference, in percent of the
// cases: first between equal systems, and then if b is 10 % higher.
func methodCell(m method, e estimator, w world, n, cases int, seed uint64) string {
	r := rand.New(rand.NewPCG(seed, uint64(n)))
	var same, planted float64
	for range cases {
		a, b := w.draw(r, n)
		if m.p(e, a, b, r, methodReplicates) <= 0.05 {
			same += 100 / float64(cases)
		}
		for i := range b {
			b[i] += math.Log(1.1)
		}
		if m.p(e, a, b, r, methodReplicates) <= 0.05 {
			planted += 100 / float64(cases)
		}
	}
	return fmt.Sprintf("%5.1f / %5.1f", same, planted)
}
