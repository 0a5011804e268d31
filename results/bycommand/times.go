package bycommand

import (
	"cmp"
	"math"

	"slotbench/internal/base/hdr"
	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/combine"
)

// times holds the latencies of a command in the runs that have any.
type times struct {
	runs       []results.Latency
	histograms []string
}

func (t *times) add(l results.Latency, histogram string) {
	if l.Count > 0 {
		t.runs = append(t.runs, l)
		t.histograms = append(t.histograms, histogram)
	}
}

// combined returns the latency of all requests together, or else that of a typical run.
func (t *times) combined(pooled bool) results.Latency {
	switch len(t.runs) {
	case 0:
		return results.Latency{}
	case 1:
		return t.runs[0]
	}
	all := t.ofTypicalRun()
	all.Min = t.runs[0].Min
	for _, l := range t.runs {
		all.Count += l.Count
		all.Min = min(all.Min, l.Min)
		all.Max = max(all.Max, l.Max)
		if l.LowerBounds > 0 {
			all.LowerBounds = min(cmp.Or(all.LowerBounds, l.LowerBounds), l.LowerBounds)
		}
	}
	if pooled {
		return t.pool(all)
	}
	return all
}

func (t *times) ofTypicalRun() results.Latency {
	of := func(metric string) float64 { return combine.Typical(lists.Map(t.runs, assess.Named(metric).Of)) }
	return results.Latency{
		Mean:  of("mean"),
		P50:   of("p50"),
		P90:   of("p90"),
		P95:   of("p95"),
		P99:   of("p99"),
		P999:  of("p99.9"),
		P9999: of("p99.99"),
	}
}

// pool replaces the typical values in a latency. It is unknown if a run lacks its histogram.
func (t *times) pool(all results.Latency) results.Latency {
	longestNanos := int64(math.Round(1e3 * all.Max)) // the last bar of a histogram ends above it
	counts := map[int64]int64{}
	for _, text := range t.histograms {
		h, err := results.Histogram(text)
		if h == nil || err != nil {
			return results.Latency{}
		}
		for _, bar := range hdr.Bars(h) {
			counts[min(bar.To, longestNanos)] += bar.Count
		}
	}
	micros := lists.SumOf(t.runs, func(l results.Latency) float64 { return l.Mean * float64(l.Count) })
	pooled := results.LatencyOf(counts)
	pooled.Mean = micros / float64(all.Count)
	pooled.Min = all.Min
	pooled.Max = all.Max
	pooled.LowerBounds = all.LowerBounds
	return pooled
}
