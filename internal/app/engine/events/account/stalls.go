package account

import (
	"cmp"
	"slices"
	"time"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

// A program may freeze a node for less than the request timeout, as docker pause or CLIENT PAUSE
// does. No request fails then, so nothing notices an outage during the load. The witness has the gap
// all the same, and this file makes an outage of it afterwards.

// stall is a gap between the successful requests to one part of the slots.
type stall struct {
	part        int // index in filler.clients
	from, until int64
	failed      bool // requests failed in it, and did not only wait
}

func (s stall) length() time.Duration { return time.Duration(s.until - s.from) }

// addStalls adds an outage for each long gap that a program may have caused, and that no other event explains.
func (f *filler) addStalls() {
	if f.Origin.IsZero() || !f.programRan() {
		return
	}
	stalls := f.longestStallsFirst()
	leastSeconds := f.usualStall(stalls).Seconds() + waitToleranceSeconds
	for _, gap := range stalls {
		began := f.Origin.Add(time.Duration(gap.from))
		program := f.causeOf(began, began.Add(watch.ErrorLead))
		if program == nil || gap.length().Seconds() <= leastSeconds || f.isMoving(program, gap) || f.isInOutage(gap) {
			continue
		}
		f.Outages = append(f.Outages, f.outageOf(gap, began))
	}
}

// longestStallsFirst returns the gaps of all parts. Clients that wait for a frozen node send nothing to
// the others, which therefore have gaps too, but shorter ones.
func (f *filler) longestStallsFirst() (all []stall) {
	for i, part := range f.Clients {
		for _, d := range part.Disruptions {
			all = append(all, stall{part: i, from: d.From, until: d.Until, failed: d.Failed > 0})
		}
	}
	slices.SortStableFunc(all, func(a, b stall) int { return cmp.Compare(b.length(), a.length()) })
	return all
}

// usualStall returns the length of the first of some gaps that ended before any step began. Blocking
// commands leave such gaps by themselves.
func (f *filler) usualStall(stalls []stall) time.Duration {
	for _, gap := range stalls {
		if !slices.ContainsFunc(f.Steps, func(s *StepFacts) bool { return s.HaveClock && s.OpenAt <= gap.until }) && !f.isInOutage(gap) {
			return gap.length()
		}
	}
	return 0
}

// isMoving reports whether slots moved during a gap, which is then a pause of that migration.
func (f *filler) isMoving(program *StepFacts, gap stall) bool {
	from, until := *f.seconds(gap.from), *f.seconds(gap.until)
	overlaps := func(at, seconds float64) bool { return at <= until && from <= at+seconds }
	byProgram := func(e effect) bool { return overlaps(e.event.AtSeconds, e.event.Seconds) }
	byRun := func(s *StepFacts) bool {
		return s.Kind.Has(timeline.MovesSlots) && s.HaveClock && overlaps(*f.seconds(s.OpenAt), s.Ended.Sub(s.Begun).Seconds())
	}
	return slices.ContainsFunc(f.effects[program], byProgram) || slices.ContainsFunc(f.Steps, byRun)
}

// isInOutage reports whether an event or a known outage has counted a gap as its own, or explains it.
func (f *filler) isInOutage(gap stall) bool {
	return slices.ContainsFunc(f.absences(), func(s *watch.Period) bool {
		if !s.HaveClock {
			return false
		}
		from, to := f.span(s)
		overlaps := gap.from <= to && from <= gap.until
		isBystander := func(o *watch.Outage) bool { return &o.Period == s && f.isBystander(o) }
		mayExplain := gap.until <= to+int64(outage.Patience) && (gap.failed || !slices.ContainsFunc(f.Outages, isBystander))
		return overlaps && (f.partOf(s) == gap.part || mayExplain)
	})
}

// outageOf returns a gap as an outage of the shard that had its slots at the time.
func (f *filler) outageOf(gap stall, began time.Time) *watch.Outage {
	s := &watch.Outage{Period: watch.Period{Unplanned: true}}
	s.Parts = f.Parts
	s.Telling = slices.Collect(slot.In(s.Parts.Slots()[gap.part]))
	s.NodeIndex = f.Clients[gap.part].Node
	isSilent := func(held slot.Slot) bool { return s.Parts.PartOf(held) == gap.part }
	for shard := range f.Slots.KnownNodes() {
		if slices.ContainsFunc(f.Slots.Held(began, began, shard), isSilent) {
			s.NodeIndex = f.Slots.PrimaryOf(shard)
			break
		}
	}
	s.Begun = began
	s.Noticed = began.Add(watch.ErrorLead)
	s.Ended = began.Add(gap.length())
	s.Window = results.NoWindow
	s.HaveClock = true
	s.FailsFrom = gap.from
	s.OpenAt = gap.from
	s.ShutAt = gap.until
	s.Stalled = true
	return s
}
