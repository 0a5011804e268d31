package engine

import (
	"context"

	"slotbench/internal/app/engine/counters"
	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/load/traffic"
)

// countForTrial returns the servers' counters, or nil if they are unknown or the traffic imitates nothing.
func (e *engine) countForTrial(ctx context.Context) *traffic.Cost {
	if e.traffic.traits().original == nil || e.target.About.Unseen != "" {
		return nil
	}
	stats, err := e.Cluster.Stats(ctx)
	if err != nil {
		return nil
	}
	sum := new(traffic.Cost)
	for _, node := range stats {
		traffic.AddCost(sum, traffic.Cost{Commands: node.Commands, Hits: node.Hits, Misses: node.Misses})
	}
	return sum
}

// Accept takes the latest trial for the one that confirms the session's result, and compares it with the recorded
// traffic that it imitates. Close adds the differences to the record. No slots must have moved in the trial.
func (s *Session) Accept(ctx context.Context, t Trial) {
	e := s.e
	traits := e.traffic.traits()
	if traits.original == nil {
		return
	}
	cost := metrics.CostOf(metrics.Counts{Driver: e.Plan.Driver, Totals: t.Totals, HadOthers: true}, &metrics.Measurement{Tally: t.tally})
	cost.BytesIn = -1 // the keys of copies have longer names
	// Only the servers see the reads in scripts.
	if before, after := e.beforeTrial, e.countForTrial(ctx); before != nil && after != nil {
		counted := traffic.Cost{Requests: cost.Requests, Commands: int64(t.share * float64(after.Commands-before.Commands))}
		if !e.target.Attached() || !counters.MayIncludeOthers(nil, *traits.original, counted) {
			cost.Hits = after.Hits - before.Hits
			cost.Misses = after.Misses - before.Misses
		}
	}
	_, s.differences = metrics.Imitation(*traits.original, cost, metrics.OfTrial())
}
