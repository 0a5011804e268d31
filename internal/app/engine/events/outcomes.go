package events

import (
	"time"

	"slotbench/internal/app/engine/events/account"
	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/base/notice"
)

// Outcomes returns the outcomes of all events and outages. Call it once, after Finish.
// addrs holds the addresses of the nodes.
func (r *Runner) Outcomes(m *metrics.Measurement, addrs []string, driverFailed bool) (out account.Outcomes, notices notice.List) {
	for _, s := range r.timeline.steps {
		if s.learning != nil {
			s.Learnt, _ = s.learning.count()
		}
	}
	facts := account.Facts{
		History: *r.timeline.History(), Planned: r.timeline.Plan, LastCall: r.timeline.lastCall, Timeout: r.setup.Timeout, Measurement: m, Addrs: addrs,
		Parts: r.Witness.Division(), Others: r.Others, Levels: r.setup.Levels,
		NeedsReplicas: r.setup.NeedsReplicas, Blocks: r.setup.Blocks, OwnTimes: r.setup.OwnTimes, OtherMover: r.setup.Mover != nil,
		Disturbed: r.nodes.Disturbed(), DriverFailed: driverFailed,
	}
	now := time.Now()
	if elapsed, known := r.Clock.At(now); known {
		facts.Origin = now.Add(-time.Duration(elapsed))
	}
	if r.Witness != nil {
		facts.Clients = r.Witness.Parts(m.Tally.End)
	}
	r.nodes.ReviseOutages(func(outages []*watch.Outage) []*watch.Outage {
		facts.Outages = outages
		out, notices = account.Settle(&facts)
		return facts.Outages
	})
	r.timeline.FillMovedBytes(out.Migrations)
	return out, notices
}
