package combine

import (
	"cmp"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// MeanLatency pools the mean of some latencies, in microseconds.
func MeanLatency(runs []Times) Pool {
	means := lists.Map(runs, func(t Times) float64 { return t.Mean })
	return Mean(means, lists.Map(runs, func(t Times) float64 { return float64(t.Count) }))
}

// Latency returns the latency of all requests together. If a run lacks its histogram,
// the mean and the percentiles are those of a typical run.
func Latency(runs []Times) (all results.Latency) {
	runs = lists.Where(runs, func(t Times) bool { return t.Count > 0 })
	switch {
	case len(runs) == 0:
		return results.Latency{}
	case len(runs) == 1:
		return runs[0].Latency
	}
	if h, err := NewHistograms(runs); err == nil {
		all = ofAllRequests(runs, h)
	} else {
		all = ofTypicalRun(runs)
	}
	all.Min = runs[0].Min
	for _, run := range runs {
		all.Count += run.Count
		all.Min = min(all.Min, run.Min)
		all.Max = max(all.Max, run.Max)
		if run.LowerBounds > 0 {
			all.LowerBounds = min(cmp.Or(all.LowerBounds, run.LowerBounds), run.LowerBounds)
		}
	}
	return all
}

func ofAllRequests(runs []Times, h *Histograms) results.Latency {
	all := Once(len(runs))
	return results.Latency{
		Mean:  MeanLatency(runs)(all),
		P50:   h.Quantile(0.5)(all),
		P90:   h.Quantile(0.9)(all),
		P95:   h.Quantile(0.95)(all),
		P99:   h.Quantile(0.99)(all),
		P999:  h.Quantile(0.999)(all),
		P9999: h.Quantile(0.9999)(all),
	}
}

func ofTypicalRun(runs []Times) results.Latency {
	of := func(value func(Times) float64) float64 { return Typical(lists.Map(runs, value)) }
	return results.Latency{
		Mean:  of(func(t Times) float64 { return t.Mean }),
		P50:   of(func(t Times) float64 { return t.P50 }),
		P90:   of(func(t Times) float64 { return t.P90 }),
		P95:   of(func(t Times) float64 { return t.P95 }),
		P99:   of(func(t Times) float64 { return t.P99 }),
		P999:  of(func(t Times) float64 { return t.P999 }),
		P9999: of(func(t Times) float64 { return t.P9999 }),
	}
}
