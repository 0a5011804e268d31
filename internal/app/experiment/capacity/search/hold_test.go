package search

import (
	"context"
	"errors"
	"testing"

	"slotbench/results"
)

func TestHoldLowersARateThatDoesNotLast(t *testing.T) {
	const (
		found      = 100_000
		resolution = 0.05
		mostHolds  = 14
	)
	for _, limit := range []float64{0, 60, 7000, 80_000, 99_000, found, 2 * found} {
		f := results.CapacityFinding{PerSec: found, Low: found, High: found, Confidence: 0.9}
		holds := 0
		err := hold(t.Context(), &f, resolution, func(_ context.Context, rate float64) (bool, error) {
			holds++
			return rate <= limit, nil
		})
		switch {
		case err != nil || holds > mostHolds:
			t.Errorf("limit %g: %d holds, %v", limit, holds, err)
		case limit >= found:
			if f.PerSec != found || f.BriefPerSec != 0 || f.Confidence != 0.9 || holds != 1 {
				t.Errorf("limit %g: %+v after %d holds; want it unchanged after one", limit, f, holds)
			}
		case f.PerSec > limit || f.PerSec < limit/(1+resolution) || f.High <= limit || f.BriefPerSec != found:
			t.Errorf("limit %g: %+v", limit, f)
		}
	}
}

func TestHoldReturnsItsError(t *testing.T) {
	f := results.CapacityFinding{PerSec: 1000}
	err := hold(t.Context(), &f, 0.05, func(context.Context, float64) (bool, error) { return false, errPlanned })
	if !errors.Is(err, errPlanned) {
		t.Errorf("%v, %+v", err, f)
	}
}

func TestAnInterruptionKeepsNoRateThatHasFailed(t *testing.T) {
	for _, outcomes := range [][]bool{{false}, {false, false, true}} {
		f, held := results.CapacityFinding{PerSec: 1000, Searches: []float64{1000}}, 0.0
		err := hold(t.Context(), &f, 0.05, func(_ context.Context, rate float64) (passed bool, _ error) {
			if len(outcomes) == 0 {
				return false, errPlanned
			}
			if passed, outcomes = outcomes[0], outcomes[1:]; passed {
				held = rate
			}
			return passed, nil
		})
		if !errors.Is(err, errPlanned) || f.PerSec != held || (len(f.Searches) > 0) != (held > 0) {
			t.Errorf("%g was held: %v, %+v", held, err, f)
		}
	}
}
