package account

import (
	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/results"
	"slotbench/results/assess"
)

// In an orderly failover, the primary holds all writes until its replica has taken over, or the
// attempt has timed out. It answers reads meanwhile, so the witness of outages sees no gap.

// fillHeldWrites raises the downtime of the run's own failover to the time for which writes were held.
func (f *filler) fillHeldWrites(s *StepFacts, event *results.Event) {
	if !s.Kind.Has(timeline.AsksReplica) || event.Outage == nil || !f.Target.IsCluster() {
		return
	}
	switch {
	case s.Forced: // the primary was down, and the probe may have been slower than the load to leave it
	case s.Probe != nil && s.Probe.Result().Wrote:
		addHeldWrites(event)
	case hasNewSlowest(event): // nothing tells whether the slowest request was a held write
		allowHeldWrites(event, slowestSeconds(event.During))
	}
	if s.Err == nil && s.Survey.Promoted.IsZero() && s.Ended.After(f.loadEnded(s)) {
		event.Outage.Unfinished = true
		event.Outage.Served = nil
	}
}

// addHeldWrites counts the pause that the probe has measured, without the time between two of its
// requests. Within that resolution, the load's slowest request tells more.
func addHeldWrites(e *results.Event) {
	pause := assess.Pause(lists.ValueOr(e.PauseMillis, 0), e.PauseResolution)
	least, most := pause.Low/1e3, pause.High/1e3
	if least <= max(lists.ValueOr(e.Unavailable, 0), assess.ShortestOutage.Seconds()) {
		// A sparse probe cannot measure a short pause, of which a slow request may still be a sign.
		if most-e.PauseResolution/1e3 > waitToleranceSeconds || hasNewSlowest(e) {
			allowLongerOutage(e, most)
		}
		return
	}
	held := min(max(least, slowestSeconds(e.During)), most)
	e.Unavailable = &held
	e.Outage.Resolution = max(held-least, most-held) / 2 // it counts once at each end
	e.Outage.WritesHeld = true
}

// boundHeldWrites is fillHeldWrites for an orderly failover that somebody else has started. It has
// no probe, so a slow request that ended with it only makes the downtime a lower bound.
func (f *filler) boundHeldWrites(s *watch.Outage, event *results.Event) {
	orderly := event.Successor != "" && s.Survey.Suspected.IsZero() && !s.ProcessEnded
	if !orderly || f.Others == nil {
		return
	}
	stall := f.Others.LongestStall(s.Begun.Add(-outage.Patience), s.Survey.Promoted.Add(outage.Patience))
	if stall > 0 {
		allowHeldWrites(event, stall.Seconds())
	}
}

// attemptSeconds is the time after which a primary gives up an orderly failover, and releases its writes.
const attemptSeconds = 5

// allowHeldWrites makes the downtime a lower bound if it does not explain a slow request. A load
// with few writes meets the hold late, so that may have lasted for a whole attempt.
func allowHeldWrites(e *results.Event, waitSeconds float64) {
	from, until := failingSpan(e)
	allowLongerOutage(e, until-from+waitSeconds)
	if most := e.Outage.UnavailableAtMost; most != nil {
		*most = max(*most, attemptSeconds)
	}
}
