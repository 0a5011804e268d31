package search

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/results"
)

// The default and the limit of Plan.CurvePoints.
const (
	DefaultCurvePoints = 9
	MaxCurvePoints     = 100
)

// ForCurve is the number of the search in trials that belong to none.
const ForCurve = -1

// The ends of a curve, as shares of the capacity.
const (
	curveFrom = 0.1
	curveTo   = 1.1
)

// Curve makes trials from a low rate to just beyond each finding, since those of
// the searches crowd around it. If a trial breaks off, c.Partial says why.
func Curve(ctx context.Context, s *engine.Session, p Plan, c *results.Capacity) (trials []results.CapacityTrial) {
	defer func() { c.Seconds = time.Since(c.Started).Seconds() }()
	for _, f := range []*results.CapacityFinding{&c.Idle, c.During} {
		if f == nil {
			continue
		}
		rates := curveRates(cmp.Or(f.PerSec, engine.ProbeShare*c.ProbePerSec), p.CurvePoints, c.Config.Seed)
		if len(rates) > 0 && f.PerSec > 0 && f.BriefPerSec > 0 { // short trials pass beyond it, so end at the hold that failed
			rates[len(rates)-1] = f.High
		}
		for _, rate := range rates {
			if held, ok := heldAt(c.Trials, rate, f == c.During); ok {
				held.Search = ForCurve
				trials = append(trials, held)
				continue
			}
			trial, err := p.trial(ctx, s, rate, f == c.During)
			if err != nil {
				c.Partial = "the curve is not complete: " + err.Error()
				return trials
			}
			trial.Search = ForCurve
			trials = append(trials, trial)
			if p.Tell != nil {
				p.Tell(trial)
			}
		}
	}
	return trials
}

// heldAt returns the hold at a rate, which says more than another short trial. At the capacity,
// that would fail about every second time, since the searches end where that is so.
func heldAt(trials []results.CapacityTrial, rate float64, during bool) (held results.CapacityTrial, ok bool) {
	for _, t := range trials {
		if t.Hold && t.RatePerSec == rate && t.During == during {
			return t, true
		}
	}
	return held, false
}

// curveRates returns the rates of a curve. They lie closer together near the
// capacity, where latency turns up. Their order is random, so that drift does not
// become a slope; only the overload comes last, so that no trial meets its backlog.
func curveRates(capacity float64, points int, seed uint64) []float64 {
	if points < 2 || capacity <= 0 {
		return nil
	}
	rates := make([]float64, points)
	for i := range points - 1 {
		left := float64(points-2-i) / float64(max(1, points-2))
		rates[i] = capacity * (1 - (1-curveFrom)*left*(1+left)/2)
	}
	rates[points-1] = min(capacity*curveTo, engine.MaxRate)
	rand.New(rand.NewPCG(seed, 0)).Shuffle(points-1, func(i, j int) { rates[i], rates[j] = rates[j], rates[i] })
	return rates
}
