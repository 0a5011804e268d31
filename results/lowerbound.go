package results

// A request that ends without a reply is recorded with the time that it had waited
// until then. Had it been answered, it would have been among the slowest. So with k
// such requests, the percentiles that fall among the k longest times are lower
// bounds, and so is the mean.

// LowerBounds is the time in microseconds from which the percentiles of a
// distribution are lower bounds. It is 0 if every request got a reply.
type LowerBounds float64

// Include reports whether a percentile with the given value is a lower bound.
func (b LowerBounds) Include(micros float64) bool { return b > 0 && micros >= float64(b) }

// Mark returns what precedes a percentile in a report: "≥" if it is a lower bound.
func (b LowerBounds) Mark(micros float64) string {
	if b.Include(micros) {
		return "≥"
	}
	return ""
}

// lowerBounds returns the LowerBounds of n samples. quantile returns nanoseconds.
func lowerBounds(unanswered, n int64, quantile func(percent float64) int64) LowerBounds {
	if unanswered <= 0 || n <= 0 {
		return 0
	}
	rank := max(0, n-unanswered) + 1
	return LowerBounds(max(1, quantile(100*float64(rank)/float64(n)))) / 1e3
}
