package engine

import (
	"slices"
	"time"

	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/base/host"
)

// watchQuotas notes, once for each phase, if CPU quotas throttle the servers before end
// is called. affected names the metrics that the phase measures.
func (e *engine) watchQuotas(phase string, affected ...string) (end func()) {
	began := time.Now()
	before := metrics.ReadQuotas(host.Local(), e.target.Before)
	return func() {
		for _, n := range metrics.ReadQuotas(host.Local(), e.target.Before).Throttling(before, time.Since(began), phase, affected) {
			if !slices.ContainsFunc(e.rec.Notices, n.Same) {
				e.rec.Notify(n)
			}
		}
	}
}
