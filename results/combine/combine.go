// Package combine makes one value of the values of several runs: that of a typical run, or that of
// all their requests together. Comparisons, sweeps and their rows by command all use it, so that they
// agree. It computes no intervals, but takes the resamples from which package compare does.
package combine

import "slices"

// Pool returns a value of all requests in a sample of runs, in which run i occurs times[i] times.
type Pool func(times []int) float64

// Once returns the sample in which each run occurs once.
func Once(runs int) []int { return slices.Repeat([]int{1}, runs) }

// Mean pools a quotient, such as a rate or a mean latency. The weights are its denominators.
// The result is NaN if they are all 0.
func Mean(values, weights []float64) Pool {
	return func(times []int) float64 {
		var sum, weight float64
		for i, n := range times {
			sum += float64(n) * weights[i] * values[i]
			weight += float64(n) * weights[i]
		}
		return sum / weight
	}
}
