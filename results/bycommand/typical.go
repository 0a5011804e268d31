package bycommand

import (
	"math"
	"slices"

	"slotbench/internal/base/lists"
)

// typical returns the value that a comparison shows for separate runs, so that the tables agree: the
// Hodges-Lehmann location on a logarithmic scale, or the median if a value has no logarithm.
func typical(values []float64) float64 {
	if len(values) < 2 || slices.Min(values) <= 0 {
		return lists.Median(values)
	}
	var means []float64
	for _, a := range values {
		for _, b := range values {
			means = append(means, (math.Log(a)+math.Log(b))/2)
		}
	}
	return math.Exp(lists.Median(means))
}
