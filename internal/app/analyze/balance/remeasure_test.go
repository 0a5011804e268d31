package balance

import (
	"testing"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/keys/rebalance"
)

func TestAWorseResultIsAnError(t *testing.T) {
	around := func(skew float64) rebalance.Interval {
		return rebalance.Interval{Estimate: skew, Low: skew - 0.05, High: skew + 0.05}
	}
	for after, fails := range map[float64]bool{1.05: false, 1.33: false, 1.8: true} {
		r := &Report{Report: &plan.Report{OpsSample: &plan.OpsSample{Before: around(1.28)}}, Applied: &Applied{OpsMeasured: new(around(after))}}
		if err := r.worseError(); (err != nil) != fails {
			t.Errorf("from 1.28 to %g: %v; want an error: %t", after, err, fails)
		}
	}
}
