package account

import (
	"math"
	"slices"
	"time"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/load/timeline"
	"slotbench/results/assess"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// Some outages stop only a part of the requests to a slot, so that only their failures and response
// times show them. But a request may also be slow by itself, as a BLPOP is. So a slow request is
// downtime only where no probe has measured held writes, and then mostly as an upper bound.

// waitToleranceSeconds is by how much two waits may differ and still have the same cause.
const waitToleranceSeconds = float64(assess.NotableWait) / float64(time.Second)

// boundStep makes the downtime of one of the run's own events a lower bound, if its primary may have
// held writes that no probe has measured.
func (f *filler) boundStep(s *StepFacts, e *results.Event) {
	if e.Outage == nil || s.OnReplica || hasMeasured(s, s.Parts, f.partOf(&s.Period)) {
		return
	}
	switch {
	case s.Term:
		allowForShutdown(e, e.AtSeconds)
	case s.HandsOver && !s.Forced && f.Target.IsCluster() && hasNewSlowest(e):
		allowHeldWrites(e, slowestSeconds(e.During))
	}
}

// boundOutage is boundStep for an outage, which a program may have caused. Its window has opened too
// late for held writes, so the watch of others tells whether a slow request ended with it.
func (f *filler) boundOutage(o *watch.Outage, program *StepFacts, e *results.Event) {
	if hasMeasured(program, o.Parts, f.partOf(&o.Period)) {
		return
	}
	if e.Successor != "" && !f.hasFailed(&o.Period) && f.Others != nil {
		if stall := f.Others.LongestStall(o.Begun.Add(-outage.Patience), o.Survey.Promoted.Add(outage.Patience)); stall > 0 {
			allowHeldWrites(e, stall.Seconds())
		}
	}
	if program != nil && e.FirstFailed != nil { // only a held write shows when it has sent SIGTERM
		allowForShutdown(e, *e.FirstFailed)
	}
}

// isDowntime reports whether a gap near a program is an outage. usual is the longest gap that the load leaves by itself.
func (f *filler) isDowntime(gap stall, program *StepFacts, usual time.Duration) bool {
	switch {
	case gap.seenBy == byRollCall:
		return true
	case gap.seenBy == byProbe:
		return gap.length() > assess.NotableWait
	case !gap.failed && f.probeOverrulesLoad() && hasMeasured(program, f.Parts, gap.part):
		return false // the probe was served, or has the gap too
	}
	return gap.length() > usual+assess.NotableWait
}

// probeOverrulesLoad reports whether a wait of the load is no downtime if a probe was served meanwhile. A
// single address may be a proxy with several servers, of which the probe's key reaches only one.
func (f *filler) probeOverrulesLoad() bool {
	return !f.NeedsReplicas && (f.Blocks || f.Target.IsCluster())
}

// isOwnWait reports whether the load's gap in an orderly failover may be that of commands which block. Some
// of them always wait, so that any time without a reply looks like an outage. Only the probe can tell then.
func (f *filler) isOwnWait(away *watch.Period, seen outage.Disruption) bool {
	hasProbed := func(s *StepFacts) bool {
		hasCaused := func(o *watch.Outage) bool { return &o.Period == away && o.Cause == s.Number }
		return (&s.Period == away || slices.ContainsFunc(f.Outages, hasCaused)) && hasMeasured(s, away.Parts, f.partOf(away))
	}
	return f.Blocks && seen.Failed == 0 && !away.OnReplica && !f.NeedsReplicas && !f.hasFailed(away) && slices.ContainsFunc(f.Steps, hasProbed)
}

// replicaWait returns for how long requests have certainly, and at most, waited for a replica that
// was away, from the last failure at one second until its return at another.
func replicaWait(e *results.Event, lastFailed, returned float64) (certain, most float64) {
	wait := slowestSeconds(e.During)
	frozen := e.Kind == string(timeline.Stop)
	// A frozen replica holds its requests until it returns.
	endsWithFreeze := frozen && math.Abs(lastFailed+wait-returned) <= waitToleranceSeconds
	switch {
	case wait > 2*slowestSeconds(e.Before), endsWithFreeze && wait > usualSeconds(e.Before)+waitToleranceSeconds:
		return wait, wait
	case frozen:
		return 0, min(wait, returned-lastFailed)
	case hasNewSlowest(e):
		return 0, wait
	}
	return 0, 0
}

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
