package search

import (
	"context"
	"math"

	"slotbench/internal/app/engine"
	"slotbench/results"
)

// HoldTrials is the default length of a hold, in trials.
const HoldTrials = 10

// A short trial flatters a target. A queue that grows slowly has no time to break
// the objective, and a stall that comes every few seconds misses some trials. All
// searches share this error, so their interval does not show it. Their result is
// therefore held for longer, and lowered until a hold meets the objective.

// hold tries the rate of a finding with long loads. If the target does not hold
// it, hold replaces the finding by the highest rate that it does hold, and the
// interval by the range from there to the lowest rate that failed.
func hold(ctx context.Context, f *results.CapacityFinding, resolution float64, holds func(context.Context, float64) (bool, error)) (err error) {
	if f.PerSec == 0 {
		return nil
	}
	s := newSearch(f.PerSec, 1+resolution, resolution)
	for rate, ok := s.next(); ok; rate, ok = s.next() {
		var passed bool
		if passed, err = holds(ctx, rate); (err != nil || passed) && math.IsInf(s.failed, 1) {
			return err
		} else if err != nil {
			break
		}
		s.tell(rate, passed)
		s.factor *= s.factor // holds take long, so the steps grow
	}
	f.BriefPerSec = f.PerSec
	f.PerSec = s.passed
	f.Low = s.passed
	f.High = s.failed
	f.Confidence = 0
	if err != nil && s.passed == 0 { // the searches are refuted, and no rate is known
		*f = results.CapacityFinding{Searches: []float64{}}
	}
	return err
}

// holdAll holds the findings of all searches, and adds the holds to the trials.
func (p *Plan) holdAll(ctx context.Context, s *engine.Session, out *results.Capacity) error {
	long := *p
	long.Trial = p.Hold
	for _, f := range []*results.CapacityFinding{&out.Idle, out.During} {
		if f == nil {
			continue
		}
		err := hold(ctx, f, p.Resolution, func(ctx context.Context, rate float64) (bool, error) {
			trial, err := long.trial(ctx, s, rate, f == out.During)
			if err != nil {
				return false, err
			}
			trial.Search = p.Searches
			trial.Hold = true
			p.add(out, trial)
			return trial.Passed, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
