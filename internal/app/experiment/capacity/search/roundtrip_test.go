package search

import (
	"context"
	"testing"
	"time"

	"slotbench/results"
)

func TestOnlyARoundTripBeyondTheObjectiveEndsTheSearch(t *testing.T) {
	p := Plan{Objectives: []Objective{{Metric: "max", Limit: time.Second}, {Metric: "p99", Limit: 2 * time.Millisecond}}}
	for name, c := range map[string]struct{ atPeakUS, idleUS, wantUS float64 }{
		"far away":           {31_000, 30_000, 30_000},
		"queues at its peak": {31_000, 100, 0},
		"slow when idle":     {100, 30_000, 0},
		"an empty trial":     {31_000, 0, 0},
	} {
		var out results.Capacity
		try := func(context.Context, float64, bool) (results.CapacityTrial, error) {
			return results.CapacityTrial{Response: results.Latency{Min: c.idleUS}}, nil
		}
		err := p.checkRoundTrip(t.Context(), &out, time.Duration(1e3*c.atPeakUS), try)
		if err != nil || out.RoundTripUS != c.wantUS || (len(out.Idle.Searches) > 0) != (c.wantUS > 0) {
			t.Errorf("%s: a round trip of %g µs, searches %v, %v; want %g µs", name, out.RoundTripUS, out.Idle.Searches, err, c.wantUS)
		}
	}
}
