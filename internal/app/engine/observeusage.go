package engine

import (
	"context"

	"slotbench/internal/app/engine/machine"
	"slotbench/results"
)

// observeUsage measures the CPU time of this machine, and of those who send the load.
func observeUsage(_ context.Context, e *engine, m *measurement) (observer, error) {
	start := func() { m.Before.Host = machine.ReadUsage() }
	stop := func() part {
		m.After.Host = machine.ReadUsage()
		return func(rec *results.Record) {
			e.fillUsage(rec, m.Before.Host, m.After.Host)
			if e.coordinator != nil {
				var cpuSeconds float64
				rec.Agents, cpuSeconds = e.coordinator.Agents()
				fillClientCPU(rec, cpuSeconds)
			}
		}
	}
	return observer{start: start, stop: stop}, nil
}

// fillUsage records how much CPU time the machine and this process used between
// two readings. A plan that watches no noise, as on a simulated clock, ignores the machine.
func (e *engine) fillUsage(rec *results.Record, before, after machine.Usage) {
	if e.Hooks.WatchNoise != nil {
		rec.Environment.StealShare = after.StealSince(before)
		if share, known := after.PressureSince(before); known {
			rec.Environment.PressureShare = max(rec.Environment.PressureShare, share) // a Watch may have found more
		}
		rec.Environment.ThrottledSeconds = after.ThrottledSince(before).Seconds()
	}
	own := after.ProcessSince(before)
	fillClientCPU(rec, own.CPU.Seconds())
	rec.Client.RSSBytes = own.RSSBytes
	rec.Client.GCCycles = own.GCCycles
	rec.Client.GCPauseMaxUS = float64(own.GCPauseMax) / 1e3
}

// fillClientCPU records the CPU time of those who sent the load. The record must have
// its totals.
func fillClientCPU(rec *results.Record, seconds float64) {
	rec.Client.CPUSeconds = seconds
	if seconds > 0 {
		rec.Client.RequestsPerCPUSecond = float64(rec.Totals.Requests) / seconds
	}
}
