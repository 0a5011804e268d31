package template

import (
	"math"

	"slotbench/internal/base/dist"
)

// errorOfEstimated is BytesError for Stats with Estimated keys. The first releases gave a key that they had not measured
// no variance, so the error comes from the spread of the measured keys. It cannot be converted when the part is read,
// since that spread is known only when all parts and templates have been merged.
func (s *Stats) errorOfEstimated() float64 {
	n, all := s.measured, s.measured+float64(s.Estimated)
	if n < 2 {
		return -1
	}
	spread := max(0, s.measuredSquares-s.measuredBytes*s.measuredBytes/n) / (n - 1)
	return dist.Normal95 * math.Sqrt(all*float64(s.Estimated)/n*spread+s.variance)
}
