package account

import (
	"cmp"
	"slices"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/results/assess"
)

// A held write is downtime, whoever has caused it. In an orderly failover, the primary holds all writes
// until its replica has taken over, and answers reads meanwhile. So only a probe shows the gap.

// hold is a period in which the writes of a probe to a slot were not served.
type hold struct {
	slot              slot.Slot
	from, until       int64 // on the load driver's clock
	failed            bool  // writes failed in it, and did not only wait
	unfinished        bool
	resolutionSeconds float64 // the time between two writes
}

// heldWrites returns what all probes have seen, the longest first.
func (f *filler) heldWrites() (all []hold) {
	if f.Origin.IsZero() {
		return nil
	}
	loadWasRefused := f.Measurement.Result.Totals.ErrorKinds[outage.ReadOnlyError] > 0
	for _, s := range f.Steps {
		for _, h := range s.Probe.Holds(loadWasRefused) {
			all = append(all, hold{
				slot: h.Slot, from: f.onClock(h.From), until: f.onClock(h.Until), failed: h.Failed, unfinished: h.Unfinished,
				resolutionSeconds: s.Probe.Result().ResolutionMillis / 1e3,
			})
		}
	}
	slices.SortStableFunc(all, func(a, b hold) int { return cmp.Compare(b.until-b.from, a.until-a.from) })
	return all
}

// longestHold returns the longest hold of the slots that a period has taken away, or nil.
func (f *filler) longestHold(away *watch.Period) *hold {
	from, to := f.span(away)
	own := f.partOf(away)
	return lists.Find(f.holds, func(h *hold) bool {
		return !away.OnReplica && own >= 0 && away.Parts.PartOf(h.slot) == own && h.from <= to && from <= h.until
	})
}

// extend returns what the load has seen of some slots together with a hold, if that is notably longer.
// If their server has failed, the load tells the end, since one connection may leave it later.
func (h *hold) extend(seen outage.Disruption, serverFailed bool) (both outage.Disruption, isLonger bool) {
	both = seen
	both.From = h.from
	overlaps := seen.From <= h.until && h.from <= seen.Until
	if overlaps {
		both.From = min(h.from, seen.From)
	}
	if !overlaps || (seen.Until <= h.until && !serverFailed) {
		both.Until = h.until
		both.Unfinished = h.unfinished
	}
	return both, both.Nanos() > seen.Nanos()+int64(assess.ShortestOutage)
}

// hasFailed reports whether the server of a period was dead or silent, and did not only hold writes.
func (f *filler) hasFailed(away *watch.Period) bool {
	silenced := slices.ContainsFunc(f.Steps, func(s *StepFacts) bool {
		return &s.Period == away && (s.Forced || s.Kind.Has(timeline.Silences))
	})
	return silenced || away.ProcessEnded || !away.Survey.Suspected.IsZero() || len(away.CutOff) > 0
}

// measuresHolds reports whether a step's probe has written often enough to measure held writes. s may be nil.
func measuresHolds(s *StepFacts) bool {
	if s == nil || s.Probe == nil {
		return false
	}
	probed := s.Probe.Result()
	return probed.Wrote && probed.ResolutionMillis/1e3 <= waitToleranceSeconds
}

// hasMeasured is measuresHolds for one part.
func hasMeasured(s *StepFacts, parts *outage.Division, part int) bool {
	isInPart := func(one slot.Slot) bool { return parts.PartOf(one) == part }
	return part >= 0 && measuresHolds(s) && slices.ContainsFunc(s.Probe.Slots(), isInPart)
}

// fillProgramPause gives a program's outage the pause that the same event of the run's own would have.
func (f *filler) fillProgramPause(o *watch.Outage, program *StepFacts, e *results.Event) {
	h := f.longestHold(&o.Period)
	missedIt := h == nil && lists.ValueOr(e.Unavailable, 0) > waitToleranceSeconds // as behind a proxy
	if !hasMeasured(program, o.Parts, f.partOf(&o.Period)) || missedIt || (h != nil && h.unfinished) {
		return
	}
	e.ProbedSlots = 1
	e.PauseResolution = program.Probe.Result().ResolutionMillis
	e.PauseMillis = new(e.PauseResolution)
	if h != nil { // it began at some time since the write before it
		*e.PauseMillis += float64(h.until-h.from) / 1e6
	}
}
