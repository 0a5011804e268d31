package workloads

import (
	"math"

	"slotbench/internal/lists"
)

// fitZipf estimates the exponent of Zipf's law from draws among n ranks, and
// returns 1.96 standard errors as the margin. The mean logarithm of the ranks
// is all that the estimate needs. If the estimate is below 0, fitZipf returns
// 0.
func fitZipf(n int64, meanLog float64, draws int64) (exponent, margin float64) {
	tooSmall := func(exponent float64) bool {
		expected, _ := logRank(n, exponent)
		return expected > meanLog
	}
	if tooSmall(0) {
		exponent = bisect(0, MaxExponent, 60, tooSmall)
	}
	_, variance := logRank(n, exponent)
	if variance <= 0 || draws == 0 {
		return exponent, 0
	}
	const standardErrors = 1.96 // of a 95 % confidence interval
	return exponent, standardErrors / math.Sqrt(variance*float64(draws))
}

// bisect returns the number between low and high at which tooSmall changes from
// true to false. It halves the interval the given number of times.
func bisect(low, high float64, times int, tooSmall func(float64) bool) float64 {
	for range times {
		if middle := (low + high) / 2; tooSmall(middle) {
			low = middle
		} else {
			high = middle
		}
	}
	return (low + high) / 2
}

// exactRanks is the number of ranks that a sum adds one by one. An integral
// replaces the sum over all further ranks, with an error below 1e-9.
const exactRanks = 4096

// logRank returns the mean and variance of the logarithm of a rank.
func logRank(n int64, exponent float64) (mean, variance float64) {
	var sum, first, second float64
	for rank := int64(1); rank <= min(n, exactRanks); rank++ {
		log := math.Log(float64(rank))
		weight := math.Exp(-exponent * log)
		sum, first, second = sum+weight, first+weight*log, second+weight*log*log
	}
	if n > exactRanks { // integrate over the logarithm of the rank by Simpson's rule
		const pieces = 512
		from, to := math.Log(exactRanks+0.5), math.Log(float64(n)+0.5)
		step := (to - from) / pieces
		for i := range pieces + 1 {
			factor := 2.0
			switch {
			case i == 0 || i == pieces:
				factor = 1
			case i%2 == 1:
				factor = 4
			}
			log := from + float64(i)*step
			weight := factor * step / 3 * math.Exp((1-exponent)*log)
			sum, first, second = sum+weight, first+weight*log, second+weight*log*log
		}
	}
	mean = first / sum
	return mean, second/sum - mean*mean
}

// Distance returns the total variation distance between counts and shares: the
// share of the counts that would have to move to match the shares. byChance is
// the mean distance if the counts are drawn at random according to the shares.
// Each draw adds atOnce counts (1 if every count is drawn independently). There
// must be at least as many shares as counts.
func Distance(counts []int64, shares []float64, atOnce float64) (apart, byChance float64) {
	total := lists.SumOf(counts, func(c int64) float64 { return float64(c) })
	if total == 0 {
		return 0, 0
	}
	for i, c := range counts {
		apart += math.Abs(float64(c)/total - shares[i])
		byChance += poissonDeviation(shares[i]*total/atOnce) * atOnce / total
	}
	return apart / 2, byChance / 2
}

// poissonDeviation returns the mean absolute deviation from the mean for a
// number with a Poisson distribution (Crow, Annals of Mathematical Statistics
// 29, 1958).
func poissonDeviation(mean float64) float64 {
	if mean <= 0 {
		return 0
	}
	whole := math.Floor(mean)
	logGamma, _ := math.Lgamma(whole + 1)
	return 2 * math.Exp((whole+1)*math.Log(mean)-mean-logGamma)
}
