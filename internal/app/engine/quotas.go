package engine

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/base/host"
	"slotbench/internal/base/notice"
	"slotbench/results"
)

// The phases with a closed loop, as notices name them.
const (
	inSearch      = "the search for the peak"
	inMeasurement = "the measurement"
)

// limitUnderQuota corrects the limit of a phase's closed loop. A throttled server works
// in bursts, so its latencies may show no queue. Those of a throttled client may feign one.
func (e *engine) limitUnderQuota(phase, limit string) string {
	unproven := []string{results.LimitedByConnections, results.LimitedByEither, results.LimitedByServerOrClient}
	if slices.Contains(unproven, limit) && metrics.Throttled(e.rec.Notices, phase) {
		return results.LimitedByServer
	}
	if limit != "" && e.quotaUsedUp && e.coordinator == nil {
		return results.LimitedByClient
	}
	return limit
}

// observeQuotas watches the CPU quotas. It has no part, since the limit of a closed loop
// needs its notices first.
func observeQuotas(_ context.Context, e *engine, _ *measurement) (observer, error) {
	var end func()
	start := func() { end = e.watchQuotas(inMeasurement, append([]string{"throughput"}, notice.Latency...)...) }
	stop := func() part {
		end()
		return nil
	}
	return observer{start: start, stop: stop}, nil
}

// watchQuotas notes, once for each phase, if CPU quotas throttle the servers before end
// is called. affected names the metrics that the phase measures.
func (e *engine) watchQuotas(phase string, affected ...string) (end func()) {
	if e.Hooks.WatchNoise == nil { // as in fillUsage
		return func() {}
	}
	began := time.Now()
	before := metrics.ReadQuotas(host.Local(), e.target.Before)
	own := metrics.ReadClientQuotas(host.Local(), e.target.Before)
	return func() {
		e.quotaUsedUp = metrics.ReadClientQuotas(host.Local(), e.target.Before).UsedUp(own, time.Since(began))
		for _, n := range metrics.ReadQuotas(host.Local(), e.target.Before).Throttling(before, time.Since(began), phase, affected) {
			if !slices.ContainsFunc(e.rec.Notices, n.Same) {
				e.rec.Notify(n)
			}
		}
	}
}
