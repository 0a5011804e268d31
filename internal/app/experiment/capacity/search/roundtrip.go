package search

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// checkRoundTrip completes out with a capacity of 0 if no request or iteration at all ends within an
// objective. fastest is the fastest reply at the peak throughput. That one may have waited in a
// queue, so a trial at the lowest rate must confirm it.
func (p *Plan) checkRoundTrip(ctx context.Context, out *results.Capacity, fastest time.Duration, try trialFunc) error {
	if !p.exceededBy(fastest, time.Duration(p.MostSteps)*fastest) {
		return nil
	}
	trial, err := try(ctx, minSearchRate, false)
	fastest = min(fastest, time.Duration(1e3*trial.Response.Min))
	quickest := time.Duration(1e3 * lists.ValueOr(trial.Iterations, results.Latency{}).Min)
	if err != nil || !p.exceededBy(fastest, quickest) {
		return err
	}
	trial.Disturbed = "" // it would have failed on any machine
	p.add(out, trial)
	out.RoundTripUS = float64(fastest) / 1e3
	out.Idle = sumUp([]float64{0})
	if p.Migrate > 0 {
		out.During = new(out.Idle)
	}
	return nil
}

// ExceededBy reports whether a latency is above the limit of any objective.
func (p *Plan) ExceededBy(latency time.Duration) bool { return p.exceededBy(latency, latency) }

func (p *Plan) exceededBy(request, iteration time.Duration) bool {
	return slices.ContainsFunc(p.Objectives, func(o Objective) bool {
		return request > o.Limit || (o.IsOfIterations() && iteration > o.Limit)
	})
}
