package account

import (
	"cmp"
	"slices"
	"time"

	"slotbench/internal/base/lists"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

// A program may freeze a node for less than the request timeout, hold its writes, or restart it at
// once. Nothing notices an outage during the load then. Its probe, the load's own requests or the next
// roll call show it all the same, and this file makes an outage of it afterwards.

// stall is a period in which one part of the slots may not have been served.
type stall struct {
	part        int // index in Facts.Clients
	from, until int64
	failed      bool // requests failed in it, and did not only wait
	seenBy      source
}

// source says who has seen a stall.
type source int

const (
	byLoad source = iota
	byProbe
	byRollCall // the stall then only encloses the restart of a primary
)

func (s stall) length() time.Duration { return time.Duration(s.until - s.from) }

// addStalls adds an outage for each stall that a program may have caused, and that no other event explains.
func (f *filler) addStalls() {
	if f.Origin.IsZero() || !f.programRan() {
		return
	}
	f.Outages = lists.Where(f.Outages, func(o *watch.Outage) bool { return !f.joinEarlier(o) })
	held := lists.Map(f.holds, func(h hold) stall {
		return stall{part: f.Parts.PartOf(h.slot), from: h.from, until: h.until, failed: h.failed, seenBy: byProbe}
	})
	gaps := f.longestStallsFirst()
	usual := f.usualStall(gaps)
	for _, gap := range slices.Concat(held, gaps, f.restarts()) {
		began := f.Origin.Add(time.Duration(gap.from))
		program := f.causeOf(began, began.Add(watch.ErrorLead))
		if program == nil || gap.part < 0 || f.isMoving(program, gap) || f.isInOutage(gap) {
			continue
		}
		if restart := f.restartAfter(gap, program); restart != nil {
			restart.Begun = began
			restart.FailsFrom = gap.from
		} else if f.isDowntime(gap, program, usual) {
			f.Outages = append(f.Outages, f.outageOf(gap, began))
		}
	}
}

// joinEarlier reports whether an outage is only the late discovery that a process has ended in an earlier
// one of the same program. It then notes that in the earlier one.
func (f *filler) joinEarlier(late *watch.Outage) bool {
	program := f.causeOf(late.Begun, late.Noticed)
	part := f.partOf(&late.Period)
	if !late.ProcessEnded || !late.HaveClock || program == nil || part < 0 || late.Survey.Successor != "" {
		return false
	}
	if seen, _ := f.Clients[part].Within(f.span(&late.Period)); seen.Failed > 0 {
		return false
	}
	for _, o := range f.Outages {
		if o.NodeIndex == late.NodeIndex && !o.ProcessEnded && o.Begun.Before(late.Begun) && f.causeOf(o.Begun, o.Noticed) == program {
			o.ProcessEnded = true
			return true
		}
	}
	return false
}

// restartAfter returns the outage of which a gap with failed requests was the beginning, or nil. The run
// may notice only later that a program has ended a process.
func (f *filler) restartAfter(gap stall, program *StepFacts) *watch.Outage {
	seen, _ := f.Clients[gap.part].Within(gap.from, gap.until)
	if !gap.failed && seen.Failed == 0 {
		return nil
	}
	for _, o := range f.Outages {
		if o.ProcessEnded && o.HaveClock && o.FailsFrom > gap.from && f.partOf(&o.Period) == gap.part && f.causeOf(o.Begun, o.Noticed) == program {
			return o
		}
	}
	return nil
}

// restarts returns the time from a program to the next roll call, for each primary that has got another
// process in it. That may have been too quick for any request, and still have lost all keys.
func (f *filler) restarts() (all []stall) {
	for _, s := range f.Steps {
		if s.Log == "" || !s.HaveClock {
			continue
		}
		after := f.rollCallAfter(s)
		for node, known := range f.Slots.KnownNodes() {
			if !after.Restarted(known.Addr(), s.RollCall) {
				continue
			}
			if owned := f.Slots.Held(after.At, after.At, node); len(owned) > 0 {
				all = append(all, stall{part: f.Parts.PartOf(owned[len(owned)/2]), from: s.OpenAt, until: f.onClock(after.At), seenBy: byRollCall})
			}
		}
	}
	return all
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
	if gap.seenBy == byRollCall {
		return false
	}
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
		// Another node's outage can make any request fail, but only those of the load wait for it.
		mayBeVictim := gap.seenBy == byLoad || gap.failed
		return overlaps && (f.partOf(s) == gap.part || (mayBeVictim && mayExplain))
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
	s.ProcessEnded = gap.seenBy == byRollCall
	return s
}
