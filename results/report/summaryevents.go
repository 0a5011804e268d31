package report

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// outageSection describes the worst outage of a run for its summary.
func outageSection(rec *results.Record) human.Section {
	e := worstOutage(rec)
	if e == nil {
		return human.Section{}
	}
	s := windowsSection(e.Before, e.During, e.After)
	s.Title = outageAnswer(e)
	if text := takeoverText(rec, e); text != "" {
		s.Lead = append(s.Lead, human.Remark(text))
	}
	if lostText(e) == "" || len(s.Lead) == 0 { // a title alone is not shown
		s.Lead = append(s.Lead, human.Remark(writesText(e)))
	}
	return s
}

// takeoverText says which node took over in an outage, and what delayed that.
func takeoverText(rec *results.Record, e *results.Event) string {
	var parts []string
	if e.Outage.Unfinished {
		parts = append(parts, "the run ended before the slots were served again")
	}
	timeout := nodeTimeoutText(rec, e)
	switch {
	case e.Outage.NameChanged != nil:
		parts = append(parts, fmt.Sprintf("%s took over; the name changed at %s", e.Successor, human.Seconds(*e.Outage.NameChanged)))
	case e.Successor != "" && timeout != "":
		parts = append(parts, fmt.Sprintf("%s took over after %s and an election", e.Successor, timeout))
	case e.Successor != "":
		parts = append(parts, e.Successor+" took over")
	case timeout != "":
		parts = append(parts, "no failover was seen; a replica takes over only after "+timeout)
	}
	if late := e.Outage.Late; late != nil && *late > e.Outage.StagesBy {
		parts = append(parts, fmt.Sprintf("the client needed another %s to switch", human.Seconds(*late)))
	}
	return clauses(parts...)
}

// nodeTimeoutText returns the setting that a cluster waits for before it replaces a
// node. It returns "" if the setting is unknown or had no part in the outage, as in a
// manual failover, or in one that was over sooner.
func nodeTimeoutText(rec *results.Record, e *results.Event) string {
	const setting = "cluster-node-timeout"
	millis, err := strconv.ParseFloat(rec.Target.Settings[setting], 64)
	if err != nil || rec.Target.Mode != "cluster" || e.Unavailable == nil || timeline.Kind(e.Kind).Has(timeline.AsksReplica) {
		return ""
	}
	if e.Successor != "" && *e.Unavailable < millis/1e3 {
		return ""
	}
	return fmt.Sprintf("%s (%s)", setting, human.Millis(millis))
}

// writesText says whether an outage has lost acknowledged writes.
func writesText(e *results.Event) string {
	if e.Outage.LostWrites == nil {
		return cmp.Or(lostText(e), "not all acknowledged writes could be checked")
	}
	return cmp.Or(lostText(e), "no key lost its last acknowledged write")
}

// migrationSection describes the worst migration of a run for its summary.
func migrationSection(rec *results.Record) human.Section {
	if len(rec.Migrations) == 0 {
		if n := rec.Config.MigrateSlots; n > 0 {
			return human.Section{Title: "Slot migration", Lead: []human.Line{human.Remark(unmovedText(rec, n))}}
		}
		return human.Section{}
	}
	m := worstMigration(rec.Migrations)
	s := windowsSection(migrationWindows(rec, m))
	s.Title = "Slot migration: " + movedAndHarmText(rec, m)
	if n := len(rec.Migrations); n > 1 {
		s.Title += fmt.Sprintf("; one of %d migrations", n)
	}
	if text := passesText(m); text != "" {
		s.Lead = append(s.Lead, human.Remark(text))
	}
	s.Lead = append(s.Lead, human.Remark(cmp.Or(slotPauseText(m), "slot pauses were not probed")))
	return s
}

// migrationWindows returns the periods around a migration. Without an event, the
// record has only their p99.
func migrationWindows(rec *results.Record, m results.Migration) (before, during, after *results.Window) {
	if e := migrationEvent(rec, m); e != nil {
		return e.Before, e.During, e.After
	}
	window := func(p99 *float64, samples int64) *results.Window {
		if samples == 0 {
			return nil
		}
		return &results.Window{P99US: p99, Samples: samples}
	}
	return window(m.P99BeforeUS, m.SamplesBefore), window(m.P99DuringUS, m.SamplesDuring), window(m.P99AfterUS, m.SamplesAfter)
}

// windowsSection returns a table of the load before, during and after an event. A
// period without requests has no row.
func windowsSection(before, during, after *results.Window) human.Section {
	t := human.NewTable("", "ops/s", "p50", "p99", "max", "errors", "").Texts(6)
	for i, w := range []*results.Window{before, during, after} {
		if w == nil || w.Requests+w.Samples == 0 {
			continue
		}
		latency := func(us *float64) string {
			return human.Optional(us, func(us float64) string { return boundedText(w.LowerBounds, us) })
		}
		row := []string{[]string{"before", "during", "after"}[i], "", "", latency(w.P99US), "", "", ""}
		if w.Requests > 0 {
			row = []string{row[0], windowRate(w), latency(w.P50US), latency(w.P99US), latency(w.MaxUS), human.Count(w.Errors), ""}
		}
		if w.P99US == nil {
			row[len(row)-1] = "too short for percentiles"
		}
		t.Add(row...)
	}
	return human.Section{Table: t.WithoutEmpty()}
}

// otherEventsSection lists every event that has no section of its own in a summary.
func otherEventsSection(rec *results.Record) human.Section {
	t := human.NewTable("event", "at", "took", "p99", "errors", "pause", "lost")
	s := human.Section{Title: "Events"}
	worst := worstOutage(rec)
	for i, e := range rec.Events {
		m := migrationOf(rec, e)
		name := strings.TrimSpace(e.Name + " " + e.Target)
		switch {
		case &rec.Events[i] == worst, e.Error == "" && len(rec.Migrations) == 1 && m != nil:
		case e.Outcome == results.EventNotReached:
			s.Notes = append(s.Notes, human.Item(name+": not reached before the run ended"))
		case e.Error != "":
			s.Notes = append(s.Notes, human.Item(name+" FAILED: "+withoutScript(e.Error)).As(human.Bad))
		default:
			lost := lostWrites(&e)
			if m != nil && (m.Lost > 0 || allReadBack(rec)) {
				lost = &m.Lost
			}
			bound := orZero(e.Outage).LostWritesAtLeast || (m != nil && m.Lost > 0 && !allReadBack(rec))
			t.Add(name, human.Seconds(e.AtSeconds), human.Seconds(e.Seconds), windowP99(e.During), windowErrors(e.During),
				eventPause(e), atLeastIf(bound, human.Optional(lost, human.Count)))
		}
	}
	s.Notes = append(s.Notes, more(summaryEvents, len(t.Rows), "event")...)
	s.Table = firstRows(summaryEvents, t)
	return s
}

// summaryEvents is the number of rows that a screen has left for further events.
const summaryEvents = 6

// migrationOf returns the migration that an event made, or nil.
func migrationOf(rec *results.Record, e results.Event) *results.Migration {
	if (!timeline.Kind(e.Kind).Has(timeline.MovesSlots) && e.Kind != "") || e.Outcome == results.EventNotReached {
		return nil
	}
	return lists.Find(rec.Migrations, func(m *results.Migration) bool { return m.AtSeconds == e.AtSeconds })
}
