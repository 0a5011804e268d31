package account

import (
	"slices"
	"time"

	"slotbench/internal/app/engine/foreignmoves"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// creditObserved gives each program the migrations that it has made, and returns those of others.
func (f *filler) creditObserved() (unexplained []effect) {
	if f.Others == nil || f.Origin.IsZero() {
		return nil
	}
	origin := f.Origin.Add(time.Duration(f.Measurement.Tally.Origin))
	for _, m := range f.Others.Migrations() {
		event, migration := m.Record(origin, f.Measurement.Result.Slots)
		fillP99(&migration, &event)
		migration.Nodes = f.nodesOfObserved(m)
		if f.Measurement.Result.Totals.Redirects == nil { // the driver hides them
			migration.Redirects = nil
		}
		if why := migration.Observed.WhyLonger(); why != "" && !f.notices.Has(migrationPartlySeen) {
			f.notices.Addf(migrationPartlySeen, "the migration time is a lower bound: %s", why)
		}
		seen := effect{event: event, migration: &migration}
		if program := f.causeOf(m.FirstSign(), m.FirstSign()); program != nil {
			migration.Observed.Program = program.Program()
			f.effects[program] = append(f.effects[program], seen)
		} else {
			unexplained = append(unexplained, seen)
		}
	}
	return unexplained
}

// fillObserved records the migrations that somebody else has made, and what all observed ones mean for the totals.
func (f *filler) fillObserved(unexplained []effect) {
	if f.Others == nil || f.Origin.IsZero() {
		return
	}
	if all := f.Others.Migrations(); len(all) > 0 {
		f.out.Outside = nil
		f.out.Throughputs = nil
		if !slices.ContainsFunc(f.out.Migrations, func(m results.Migration) bool { return m.Observed == nil }) {
			f.out.Outside = new(foreignmoves.Outside(all))
			// The watch does not see the requests of agents.
			if t := foreignmoves.Throughputs(all); t.Outside.Requests+t.During.Requests > 0 {
				f.out.Throughputs = t
			}
		}
	}
	var others []results.Migration
	for _, e := range unexplained {
		f.out.Events = append(f.out.Events, e.event)
		others = append(others, *e.migration)
	}
	f.out.Migrations = append(f.out.Migrations, others...)
	who := "somebody else"
	if f.programRan() {
		who = "a program"
	}
	if open := f.Others.LeftOpen(); len(open) > 0 {
		f.notices.Addf(slotsLeftOpen, "%s had %s open when the load ended (%s): a migration is under way, which the totals include, or was left unfinished",
			who, human.Counted(len(open), "slot"), slot.Text(slot.Ranges(open)))
		if len(f.out.Migrations) == 0 {
			f.out.Outside = &results.Latency{} // no request is known to be outside it
		}
	}
	if n := f.Others.Aborted(); n > 0 {
		f.notices.Addf(migrationAborted, "%s by %s failed or ended with a cancellation: the totals include that time, the migration time does not",
			human.Counted(n, "atomic migration"), who)
	}
	if n := len(ObservedSlots(others...)); n > 0 {
		f.notices.Addf(migrationObserved, "somebody else moved %s during the measurement, which the totals include", human.Counted(n, "slot"))
	}
}

// ObservedSlots returns the slots that somebody else has moved, in ascending order.
func ObservedSlots(migrations ...results.Migration) (slots []slot.Slot) {
	for _, m := range migrations {
		if m.Observed == nil {
			continue
		}
		for _, r := range m.Observed.Ranges {
			for s := r[0]; s <= r[1]; s++ {
				slots = append(slots, slot.Slot(s))
			}
		}
	}
	slices.Sort(slots)
	return slices.Compact(slots)
}
