package compare

import (
	"math"

	"gonum.org/v1/gonum/stat/distuv"
)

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

func (s shift) student() distuv.StudentsT {
	return distuv.StudentsT{Mu: 0, Sigma: 1, Nu: s.freedom}
}

// standardError returns the standard error, computed from the interval's width.
// Few runs usually scatter less than many would; the median of χ² corrects
// that.
func (s shift) standardError() float64 {
	middle := distuv.ChiSquared{K: s.freedom}.Quantile(0.5)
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
