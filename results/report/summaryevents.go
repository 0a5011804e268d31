package report

import (
	"slices"

	"slotbench/internal/text/human"
	"slotbench/internal/text/tablefit"
	"slotbench/results"
)

// outageSection shows the load before, during and after the worst outage. A period without
// requests has no row.
func outageSection(rec *results.Record) human.Section {
	e := worstOutage(rec)
	if e == nil {
		return human.Section{}
	}
	if unloaded(e) {
		return human.Section{Lead: human.Say(upperFirst(outageAct(rec, e)) + ": " + noLoad)}
	}
	t := human.NewTable("outage", "ops/s", "p50", "p99", "max", "errors")
	for i, w := range []*results.Window{e.Before, e.During, e.After} {
		if w == nil || w.Requests == 0 {
			continue
		}
		latency := func(us *float64) string {
			return human.Optional(us, func(us float64) string { return boundedText(w.LowerBounds, us) })
		}
		t.Add([]string{"before", "during", "after"}[i], windowRate(w), latency(w.P50US), latency(w.P99US), latency(w.MaxUS), human.Count(w.Errors))
	}
	return human.Section{Role: human.Detail, Gap: true, Table: t}
}

// summaryEventsSection lists the events, unless the headline describes the only one.
func summaryEventsSection(rec *results.Record, width int) human.Section {
	t := human.NewTable("event", "at", "took", "p99", "errors", "pause", "lost")
	s := human.Section{Title: "Events"}
	worst, worstRow := worstOutage(rec), 0
	for _, step := range stepsOf(rec) {
		e := step.merged(rec)
		name := step.title(rec)
		if slices.Contains(step.events(), worst) {
			worstRow = len(t.Rows)
		}
		switch {
		case len(rec.Events) == 1 && (worst != nil || (e.Error == "" && rec.MigrationOf(e) != nil)):
		case e.Outcome == results.EventNotReached && e.Detail != "": // it was skipped, as a warning says
		case e.Outcome == results.EventNotReached:
			s.Notes = append(s.Notes, human.Item(name+": not reached before the run ended"))
		case e.Interrupted:
			s.Notes = append(s.Notes, human.Item(name+": "+e.Error))
		case e.Error != "":
			s.Notes = append(s.Notes, human.Item(name+" FAILED: "+withoutScript(e.Error)).As(human.Bad))
		default:
			t.Add(name, human.Seconds(e.AtSeconds), tookText(rec, e), windowP99(e.During), windowErrors(e.During), eventPause(e), step.lostText(rec))
		}
	}
	s.Notes = append(s.Notes, more(summaryEvents, len(t.Rows), "event")...)
	if worstRow >= summaryEvents { // the headline names it
		t.Rows[summaryEvents-1] = t.Rows[worstRow]
	}
	s.Table = withBrokenNames(firstRows(summaryEvents, t), width)
	return s
}

// withBrokenNames continues the first cells of a table in further rows, as far as a width requires.
func withBrokenNames(t *human.Table, width int) *human.Table {
	narrow := *t
	for room := width; room >= tablefit.LeastRoom && !narrow.Fits(width); room-- {
		narrow.Rows = nil
		for _, row := range t.Rows {
			names := human.Wrap(row[0], room)
			narrow.Add(append([]string{names[0]}, row[1:]...)...)
			for _, rest := range names[1:] {
				narrow.Add(append([]string{"  " + rest}, make([]string, len(row)-1)...)...)
			}
		}
	}
	return &narrow
}

// sharedLossText returns the most that an outage has lost, if another may have a part in its count.
func sharedLossText(o *results.Outage) string {
	if o.LostWritesAtLeast {
		return human.None
	}
	return "≤" + human.Count(orZero(o.LostWrites)+o.FurtherLost+o.UnsureIncrements)
}

// summaryEvents is the number of rows that a screen has left for events.
const summaryEvents = 6
