//go:build linux

package bench

import (
	"slices"
	"testing"
)

func TestRatioFollowsFromThePrintedTimes(t *testing.T) {
	ours := []float64{10_000, 20_000, 40_000}
	slow := []float64{5_000, 5_000, 5_000}
	fast := []float64{50_000, 10_000, 40_000} // the median of the rounds' ratios is 1
	got := costRow(largeLoads()[0], [][]float64{ours, slow, fast})[1:]
	if want := []string{"50.0", "200.0", "25.0", "2.00"}; !slices.Equal(got, want) {
		t.Errorf("got the times and the ratio %q, want %q", got, want)
	}
}
