package engine

import (
	"slotbench/results/tables"
	"slotbench/workloads"
)

// startNow describes the start of a measurement that begins now.
func (g *generated) startNow() workloads.Start {
	return workloads.Start{
		PreloadPerSec:  g.preloadedRate,
		Warmup:         g.sentFor,
		WarmupRequests: g.sent + g.warmedBy,
	}
}

// noteUnsettled adds a note if the measured load was still losing keys of the preload.
func (g *generated) noteUnsettled(m *measurement) {
	totals := &g.rec.Totals
	if totals.HitRatio == nil || totals.Hits == 0 {
		return
	}
	start := g.start
	if m.slices != nil { // the first slices were the warm-up
		start.Warmup += m.slices.Warmup
		start.WarmupRequests += int64(m.slices.Warmup.Seconds() * totals.OpsPerSec)
	}
	if why := g.workload.WhyUnsettled(start, totals.OpsPerSec); why != "" {
		g.rec.Notify(tables.HitsUnsettled.New("the hit ratio has not settled: " + why))
	}
}
