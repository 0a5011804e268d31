package search

import (
	"math"
	"slices"
	"testing"

	"slotbench/results"
)

func TestCurveRates(t *testing.T) {
	rates := curveRates(1000, DefaultCurvePoints, 1)
	sorted := slices.Sorted(slices.Values(rates))
	if math.Abs(sorted[0]-100) > 1e-6 || sorted[7] != 1000 || math.Abs(rates[8]-1100) > 1e-6 || slices.IsSorted(rates) {
		t.Errorf("%v: want 100 to 1000 in a random order, and then 1100", rates)
	}
	if rates := curveRates(1000, 2, 1); rates[0] != 1000 {
		t.Errorf("%v: want the capacity first", rates)
	}
	if rates := curveRates(0, DefaultCurvePoints, 1); rates != nil {
		t.Errorf("no capacity gives the rates %v", rates)
	}
}

// Every rate of the curve has been held, so it needs no session.
func TestCurveShowsTheHolds(t *testing.T) {
	rates := curveRates(1234.5, 3, 0)
	for brief, last := range map[float64]float64{0: rates[2], 2000: 1300} {
		c := &results.Capacity{Idle: results.CapacityFinding{PerSec: 1234.5, High: 1300, BriefPerSec: brief}}
		for _, rate := range append(rates, 1300) {
			c.Trials = append(c.Trials,
				results.CapacityTrial{RatePerSec: rate},
				results.CapacityTrial{RatePerSec: rate, Hold: true, During: true},
				results.CapacityTrial{RatePerSec: rate, Hold: true})
		}
		points := Curve(t.Context(), nil, Plan{CurvePoints: 3}, c)
		isWrong := func(p results.CapacityTrial) bool { return !p.Hold || p.During || p.Search != ForCurve }
		if len(points) != 3 || slices.ContainsFunc(points, isWrong) || points[2].RatePerSec != last {
			t.Errorf("got %+v, want the holds without migration, and the last at %g", points, last)
		}
	}
}
