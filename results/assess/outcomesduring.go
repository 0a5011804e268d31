package assess

import (
	"slices"

	"slotbench/results"
)

// This file finds the outcomes of the replies around the migrations of a run.

// OutcomesInMigration returns the outcomes in each migration of a run, one list after the other.
func OutcomesInMigration(rec *results.Record) (all []results.OutcomeCount) {
	for _, e := range movingEvents(rec) {
		all = append(all, e.During.Outcomes...)
	}
	return all
}

// OutcomesBeforeMigration returns the outcomes before the first migration of a run.
func OutcomesBeforeMigration(rec *results.Record) []results.OutcomeCount {
	events := movingEvents(rec)
	if len(events) == 0 || events[0].Before == nil {
		return nil
	}
	return events[0].Before.Outcomes
}

// movingEvents returns the events that have moved slots, in their order. A migration that the run has only
// observed has no outcomes, so the program that caused it stands for it. If one has no such program, the
// others would give only a part of the truth, and the result is nil.
func movingEvents(rec *results.Record) (moving []results.Event) {
	var seen []int
	for i, e := range rec.Events {
		if rec.MigrationOf(e) == nil || e.During == nil {
			continue
		}
		if e.CausedBy > 0 && e.CausedBy <= len(rec.Events) {
			i = e.CausedBy - 1
			e = rec.Events[i]
		}
		if e.During == nil || e.During.Outcomes == nil {
			return nil
		}
		if !slices.Contains(seen, i) {
			seen = append(seen, i)
			moving = append(moving, e)
		}
	}
	return moving
}

// whyNoOutcomeDuring says why a run has no share of an outcome in its migrations.
func whyNoOutcomeDuring(rec *results.Record, is func(results.OutcomeCount) bool) string {
	switch {
	case !slices.ContainsFunc(rec.Totals.Outcomes, is):
		return "the workload has no such outcome"
	case !migrated(rec):
		return "no slot migrated"
	case movingEvents(rec) == nil:
		return "it is recorded only for the migrations of the run's own events"
	}
	return "no such request was answered in the migration" + longerMoves(rec)
}
