// Package dist holds the probability distributions that confidence intervals need.
// It uses only gonum's special functions: gonum's own distributions import its linear
// algebra, which takes longer to compile than any package of slotbench.
package dist

import (
	"math"

	"gonum.org/v1/gonum/mathext"
)

// Normal95 is half the width of a 95 % confidence interval, in standard deviations.
const Normal95 = 1.96

// NormalCDF returns the probability that a standard normal variable is at most z.
func NormalCDF(z float64) float64 { return math.Erfc(-z/math.Sqrt2) / 2 }

// NormalQuantile is the inverse of NormalCDF.
func NormalQuantile(p float64) float64 { return mathext.NormalQuantile(p) }

// ChiSquaredQuantile returns a quantile of the chi-squared distribution.
func ChiSquaredQuantile(freedom, p float64) float64 { return 2 * mathext.GammaIncRegInv(freedom/2, p) }

// Student is Student's t distribution with this many degrees of freedom.
type Student float64

// CDF returns the probability of a value of at most t.
func (s Student) CDF(t float64) float64 {
	freedom := float64(s)
	tail := mathext.RegIncBeta(freedom/2, 0.5, freedom/(freedom+t*t)) / 2
	if t > 0 {
		return 1 - tail
	}
	return tail
}

// Quantile is the inverse of CDF.
func (s Student) Quantile(p float64) float64 {
	freedom := float64(s)
	x := mathext.InvRegIncBeta(freedom/2, 0.5, 2*min(p, 1-p))
	return math.Copysign(math.Sqrt(freedom*(1-x)/x), p-0.5)
}

// StdDev returns the standard deviation of a population, as estimated from a sample.
func StdDev(sample []float64) float64 {
	n := float64(len(sample))
	var mean, squares float64
	for _, x := range sample {
		mean += x
	}
	mean /= n
	for _, x := range sample {
		squares += (x - mean) * (x - mean)
	}
	return math.Sqrt(squares / (n - 1))
}
