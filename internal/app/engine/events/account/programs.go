package account

import (
	"cmp"
	"slices"
	"time"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/load/timeline"
	"slotbench/results"
)

// The outages and migrations that a program has caused are events of their own in the record, so that
// each has its own times. They follow the program's event, and name it as their cause.

// causeOf returns the program that explains something which began at one time and was noticed at
// another, or nil. That is the latest program that had been started, unless the cluster had become calm after it.
func (h *History) causeOf(began, noticed time.Time) (cause *StepFacts) {
	for _, s := range h.Steps {
		if s.Kind != timeline.Exec || s.Log == "" || s.Begun.After(noticed) {
			continue
		}
		if (s.Calmed.IsZero() || began.Before(s.Calmed)) && (cause == nil || s.Begun.After(cause.Begun)) {
			cause = s
		}
	}
	return cause
}

// effect is an outage or a migration that the run has only observed.
type effect struct {
	event     results.Event
	outage    *watch.Outage
	migration *results.Migration
}

// fillEffects records what a program has caused. Call it when the program's own event has been added.
func (f *filler) fillEffects(program *StepFacts) {
	effects := f.effects[program]
	slices.SortStableFunc(effects, func(a, b effect) int { return cmp.Compare(a.event.AtSeconds, b.event.AtSeconds) })
	for _, e := range effects {
		e.event.CausedBy = program.InRecord
		if e.outage != nil {
			f.addEvent(&e.outage.Period, asCaused(e.event))
			continue
		}
		e.event.Name = timeline.Migrate.Description().Title
		f.out.Events = append(f.out.Events, e.event)
		f.out.Migrations = append(f.out.Migrations, *e.migration)
	}
}

// asCaused makes the failures in a program's outage expected ones, provided that its slots were served again.
func asCaused(outage results.Event) results.Event {
	outage.Observed = true
	outage.ToBeExpected = !outage.Outage.Unfinished
	if outage.Successor != "" {
		outage.Name = timeline.Failover.Description().Title
	}
	return outage
}
