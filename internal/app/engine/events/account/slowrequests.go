package account

import (
	"math"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// Some outages stop only a part of the requests to a slot, so that only their failures and response
// times show them. But a request may also be slow by itself, as a BLPOP is.

// waitToleranceSeconds is by how much two waits may differ and still have the same cause. Redis ends
// a blocking command up to 100 ms late, and a busy machine adds a few hundred.
const waitToleranceSeconds = 0.5

// slowestSeconds returns the longest response time in a window, which may be nil.
func slowestSeconds(w *results.Window) float64 {
	if w == nil {
		return 0
	}
	return lists.ValueOr(w.MaxUS, 0) / 1e6
}

// usualSeconds returns the p99 of a window, or its longest response time if it has too few for that.
func usualSeconds(w *results.Window) float64 {
	if w.P99US == nil {
		return slowestSeconds(w)
	}
	return *w.P99US / 1e6
}

// hasNewSlowest reports whether an event had a slow request that is no repeat of the slowest before it.
func hasNewSlowest(e *results.Event) bool {
	during := slowestSeconds(e.During)
	return during > waitToleranceSeconds && math.Abs(during-slowestSeconds(e.Before)) > waitToleranceSeconds
}

// failingSpan returns when the first and the last failed request of an event were sent. If none
// failed, both are its start.
func failingSpan(e *results.Event) (from, until float64) {
	from = lists.ValueOr(e.FirstFailed, e.AtSeconds)
	return from, lists.ValueOr(e.LastFailed, from)
}

// allowLongerOutage makes the downtime of an event a lower bound, if it may have been notably longer.
func allowLongerOutage(e *results.Event, mostSeconds float64) {
	if mostSeconds > lists.ValueOr(e.Unavailable, 0)+waitToleranceSeconds {
		e.Outage.UnavailableAtMost = &mostSeconds
	}
}

// allowForShutdown makes the downtime a lower bound if a primary may have held writes from some time
// until it exited. On SIGTERM, it does so until its replicas have caught up, and answers reads meanwhile.
func allowForShutdown(e *results.Event, beganSeconds float64) {
	if e.Outage != nil && e.Outage.Served != nil && !e.Outage.Replica {
		allowLongerOutage(e, max(*e.Outage.Served-beganSeconds, lists.ValueOr(e.Outage.UnavailableAtMost, 0)))
	}
}
