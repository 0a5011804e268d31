package rebalance

import (
	"math"
	"sort"
)

// tailOutside is the probability of each tail: below the band, and above it.
const tailOutside = 0.025

// band returns a range that contains the ratio of the largest count to the mean
// with a probability of at least 95%, assuming that the draws fall at random
// into equally likely places, such as nodes or slots.
// The range is called the Poisson band, but it is computed from binomial
// counts, which stay exact even if a place has a large share.
//
// The counts X₁…X_N are multinomial, so each of them is binomial, and they are
// negatively associated (Joag-Dev and Proschan, Annals of Statistics 11, 1983).
// That gives two bounds for the largest count, without assuming independence:
//
//	P(max > m) ≤ Σ P(Xᵢ > m)    (Bonferroni)
//	P(max ≤ m) ≤ Π P(Xᵢ ≤ m)    (negative association; equality if independent)
//
// The band ends where each bound reaches 2.5 %. A maximum is never below the
// mean, so with few places the band starts at 1.
func band(places int, draws int64) (low, high float64) {
	if draws <= 0 {
		return 0, 0
	}
	n := float64(places)
	mean := float64(draws) / n
	highest := sort.Search(int(draws), func(m int) bool { return n*upperTail(draws, 1/n, int64(m)) <= tailOutside })
	// The lower end is the smallest m for which P(max ≤ m) is above
	// tailOutside. The probability of a maximum below m is therefore at
	// most tailOutside.
	lowest := sort.Search(int(draws), func(m int) bool {
		logBelow := n * math.Log1p(-min(1, upperTail(draws, 1/n, int64(m))))
		return math.Exp(logBelow) > tailOutside
	})
	leastMaximum := math.Ceil(mean)
	return max(float64(lowest), leastMaximum) / mean, max(float64(highest), leastMaximum) / mean
}

// normalVariance is the largest variance for which the probabilities in a
// binomial tail are added one by one. Above it, the tail is approximated by a
// normal distribution with a skewness correction.
const normalVariance = 1e5

// upperTail returns P(X > m) for the binomial number X of successes in draws
// trials with probability p.
func upperTail(draws int64, p float64, m int64) float64 {
	n := float64(draws)
	switch {
	case m >= draws || p <= 0:
		return 0
	case p >= 1:
		return 1
	}
	mean, variance := n*p, n*p*(1-p)
	if variance > normalVariance {
		return normalTail((float64(m)+0.5-mean)/math.Sqrt(variance), (1-2*p)/math.Sqrt(variance))
	}
	if float64(m) < mean { // add the terms from m downwards, which are fewer
		return max(0, 1-sumTerms(n, p, float64(m), -1))
	}
	return min(1, sumTerms(n, p, float64(m)+1, +1))
}

// normalTail returns P(Z > z) for a standardised sum with the given skewness, by
// the first term of the Edgeworth expansion.
func normalTail(z, skewness float64) float64 {
	density := math.Exp(-z*z/2) / math.Sqrt(2*math.Pi)
	tail := math.Erfc(z/math.Sqrt2)/2 + density*skewness*(z*z-1)/6
	return min(1, max(0, tail))
}

// sumTerms returns the sum of the binomial probabilities of k, k+step,
// k+2·step, … The terms must decrease. sumTerms stops as soon as the next term
// is too small to change the sum.
func sumTerms(n, p, k float64, step int) float64 {
	whole, _ := math.Lgamma(n + 1)
	taken, _ := math.Lgamma(k + 1)
	left, _ := math.Lgamma(n - k + 1)
	term := math.Exp(whole - taken - left + k*math.Log(p) + (n-k)*math.Log1p(-p))
	sum := 0.0
	for k >= 0 && k <= n && term > sum*1e-17 {
		sum += term
		if step > 0 {
			term *= (n - k) / (k + 1) * p / (1 - p)
			k++
		} else {
			term *= k / (n - k + 1) * (1 - p) / p
			k--
		}
	}
	return sum
}
