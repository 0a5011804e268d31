// Package overtime draws the charts over time that several reports share: what each node did,
// and what the clients of several systems saw around an event. It judges nothing.
package overtime

import (
	"slices"
	"strconv"

	"slotbench/results"
)

// minCovered is the share of the last interval that must have been under load
// for it to be drawn. A shorter part would hold only a handful of requests.
const minCovered = 0.5

// Intervals returns the record's intervals, with the last one cut off where the
// load ended.
func Intervals(rec *results.Record) []results.Interval {
	end := End(rec)
	all := slices.Clone(rec.Intervals)
	if n := len(all); n > 0 && end > 0 {
		last := &all[n-1]
		switch covered := end - last.AtSeconds; {
		case n > 1 && covered < minCovered*last.Seconds:
			all = all[:n-1]
		case covered < last.Seconds:
			last.Seconds = covered
		}
	}
	return all
}

// End returns the second of a run's time axis at which its load ended.
func End(rec *results.Record) float64 {
	if n := len(rec.Phases); n > 0 { // Totals.Seconds leaves out the time between phases
		return rec.Phases[n-1].EndSeconds
	}
	return rec.Totals.Seconds
}

// EventEnd returns the second at which an event ended. Several moves back and forth end with the last.
func EventEnd(rec *results.Record, e results.Event) float64 {
	if m := rec.MigrationOf(e); m != nil && m.Legs == 0 && m.Error == "" && rec.Methods.Outdated(results.MethodMoveEnd) {
		return e.AtSeconds + m.Seconds
	}
	return e.AtSeconds + e.Seconds
}

// TickSeconds formats a second of a time axis as the label of a tick.
func TickSeconds(s float64) string { return strconv.FormatFloat(s, 'g', 6, 64) + " s" }
