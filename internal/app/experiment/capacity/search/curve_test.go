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
	if rates := curveRates(0, DefaultCurvePoints, 1); rates != nil {
		t.Errorf("no capacity gives the rates %v", rates)
	}
}

// Every rate of the curve has been held, so it needs no session.
func TestCurveShowsTheHold(t *testing.T) {
	c := &results.Capacity{Idle: results.CapacityFinding{PerSec: 1234.5}}
	for _, rate := range curveRates(1234.5, 3, 0) {
		c.Trials = append(c.Trials,
			results.CapacityTrial{RatePerSec: rate, Passed: true},
			results.CapacityTrial{RatePerSec: rate, Passed: true, Hold: true, During: true},
			results.CapacityTrial{RatePerSec: rate, Passed: true, Hold: true})
	}
	points := Curve(t.Context(), nil, Plan{CurvePoints: 3}, c)
	if len(points) != 3 || slices.ContainsFunc(points, func(p results.CapacityTrial) bool { return !p.Hold || p.During || p.Search != ForCurve }) {
		t.Errorf("got %+v, want the holds without migration", points)
	}
}
