package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/tables"
)

func migrationSections(rec *results.Record, width int) []human.Section {
	all := rec.Migrations
	var sections []human.Section
	for i, m := range all {
		s := human.Section{Title: "Migration", Table: migrationTable(m, hitsAround(migrationEvent(rec, m)), allReadBack(rec))}
		if len(all) > 1 {
			s.Title = fmt.Sprintf("Migration %d of %d", i+1, len(all))
		}
		roles := rolesSection(rec, i)
		nodes := migrationNodesSection(rec, i, width)
		if i >= maxMigrations {
			nodes.Only = human.InCSV | human.OnPage
			s.Only = human.InCSV
			roles.Only = human.InCSV
		} else if i == maxMigrations-1 {
			s.Notes = more(maxMigrations, len(all), "migration")
		}
		sections = append(sections, s, nodes, roles)
	}
	return sections
}

func migrationTable(m results.Migration, hits string, readBack bool) *human.Table {
	t := human.Facts().Named("migrations")
	if m.Error != "" {
		t.Add("FAILED", withoutScript(m.Error))
	}
	bounds := ""
	if m.OutlastedLoad {
		bounds = "migration_s:at_least"
	}
	t.Put(human.Shown("moved"), human.Shown(movedText(m)).With("at_s", m.AtSeconds).With("method", m.Strategy).With("from", m.From).With("to", m.To).
		With("moved_slots", m.Slots).With("moved_keys", tables.If(m.Keys >= 0, m.Keys)).With("moved_bytes", tables.If(m.Bytes >= 0, m.Bytes)).
		With("migration_s", tables.If(m.Observed.WhyLonger() == "", m.Seconds)).With("migration_median_of", m.TimedMoves()).
		With("bounds", bounds))
	if m.ServerSeconds > 0 {
		t.Add("servers' time", human.Seconds(m.ServerSeconds)+" in MIGRATE")
	}
	if m.OpenMillis > 0 {
		t.Add("open slot", "for up to "+human.Millis(m.OpenMillis)+"; multi-key commands may fail meanwhile")
	}
	if m.BlockedMillis > 0 {
		t.Add("one MIGRATE", "blocked its source for up to "+human.Millis(m.BlockedMillis))
	}
	if s := m.SlotMillis; s != nil {
		t.Add("one slot", fmt.Sprintf("%s median, %s … %s, with its group and checks", human.Millis(s.Median), human.Millis(s.Min), human.Millis(s.Max)))
	}
	pause := pauseText(m)
	if m.Observed != nil {
		pause = observedPauseText(m)
	} else if m.PauseMillis != nil {
		probed := "the probed slot"
		if m.ProbedSlots > 1 {
			probed = fmt.Sprintf("one of %d probed slots", m.ProbedSlots)
		}
		pause += ", the longest without a success on " + probed
		if m.PauseBefore != nil {
			pause += fmt.Sprintf("; before the migration %s", human.Millis(*m.PauseBefore))
		}
	}
	t.Put(human.Shown("pause"), human.Shown(pause).With("pause_ms", m.PauseMillis).
		With("pause_resolution_ms", tables.If(m.PauseMillis != nil, m.PauseResolution)))
	if len(m.Phases) > 0 {
		t.Add("phases", phasesText(m))
	}
	if m.ServedMillis != nil {
		t.Add("new owner", fmt.Sprintf("served its first request %s after the takeover began", human.Millis(*m.ServedMillis)))
	}
	if m.CPUSeconds != nil {
		t.Add("servers' CPU", human.Seconds(*m.CPUSeconds)+" while the slots moved, other requests included")
	}
	p99 := fmt.Sprintf("before %s, during %s, after %s",
		windowText(m.P99BeforeUS, m.SamplesBefore),
		atLeastIf(m.P99DuringUS != nil && m.DuringLowerBounds.Include(*m.P99DuringUS), windowText(m.P99DuringUS, m.SamplesDuring)), windowText(m.P99AfterUS, m.SamplesAfter))
	t.Put(human.Shown("response p99"),
		human.Shown(p99).With("p99_before_us", m.P99BeforeUS).With("p99_during_us", m.P99DuringUS).With("p99_after_us", m.P99AfterUS))
	if hits != "" {
		t.Add("hit ratio", hits)
	}
	redirects := redirectsText(m.Redirects)
	if m.Redirects != nil && m.Legs > 1 {
		redirects += fmt.Sprintf(", in all %d moves together", m.Legs)
	}
	t.Add("redirects", redirects)
	harm := tables.CellsIf(readBack || m.Lost+m.Doubled > 0, human.Shown(harmText(m)).With("lost_writes", m.Lost).
		With("duplicated_keys", tables.If(duplicatesChecked(m), m.Doubled)))
	t.Put(human.Shown("read back"), harm[0].With("error", withoutScript(m.Error)))
	return t
}

// phasesText returns the duration of each phase of a migration, in chronological
// order.
func phasesText(m results.Migration) string {
	parts := make([]string, len(m.Phases))
	for i, p := range m.Phases {
		parts[i] = p.Name + " " + human.Millis(p.Millis)
		if p.LongestMillis < p.Millis {
			parts[i] += fmt.Sprintf(" (longest %s)", human.Millis(p.LongestMillis))
		}
	}
	text := strings.Join(parts, ", ")
	if m.PhaseResolution > 0 {
		text += fmt.Sprintf(" (± %s)", human.Millis(m.PhaseResolution))
	}
	return text
}

// moverText names who has made a migration that the run has only observed.
func moverText(seen *results.Observation) string { return cmp.Or(seen.Program, "somebody else") }

// observedText says how many slots a program or somebody else moved, and in what time.
func observedText(m results.Migration) string {
	text := moverText(m.Observed) + " moved " + slotsText(m)
	switch seen := m.Observed; {
	case seen.WhyLonger() == "":
		return fmt.Sprintf("%s in %s (± %s)", text, human.Seconds(m.Seconds), human.Seconds(seen.ResolutionSeconds))
	case m.Seconds == 0:
		return text + " in an unknown time"
	}
	return text + " in at least " + human.Seconds(m.Seconds)
}

// observedPauseText describes the pause of a migration that only the load's requests have probed.
func observedPauseText(m results.Migration) string {
	if m.PauseMillis == nil {
		return "no request was timed that could show a pause"
	}
	return fmt.Sprintf("longest pause of a request %s, at a resolution of %s", human.Millis(*m.PauseMillis), human.Millis(m.PauseResolution))
}

func duplicatesChecked(m results.Migration) bool {
	return m.Observed == nil || m.Observed.DuplicatesChecked
}

// slotsText says how many slots moved, and of how many if those were more.
func slotsText(m results.Migration) string {
	if m.Asked != m.Slots {
		return human.Count(m.Slots) + " of " + human.Counted(m.Asked, "slot")
	}
	return human.Counted(m.Slots, "slot")
}

func bytesText(bytes int64, estimated bool) string {
	if estimated {
		return "≈" + human.Bytes(bytes)
	}
	return human.Bytes(bytes)
}

func movedText(m results.Migration) string {
	if m.Observed != nil {
		return clauses(observedText(m), m.From+" → "+m.To, m.Strategy, "seen from "+human.Seconds(m.AtSeconds)+" on")
	}
	text := slotsText(m) + ", " + human.Counted(m.Keys, "key")
	if m.Bytes >= 0 {
		text += ", " + bytesText(m.Bytes, m.BytesMethod == "estimated")
	}
	text += " in " + timeText(&m)
	if m.Bytes >= 0 {
		rate := gate.Format(m.MBPerSec*1e6, gate.BytesPerSecond)
		if m.OutlastedLoad {
			rate = "≤" + rate
		}
		text += ", " + rate
	}
	if m.From != "" || m.To != "" {
		text += "; " + m.From + " → " + m.To
	}
	if m.Strategy != "" {
		text += "; " + m.Strategy
		if m.Batch > 0 {
			text += fmt.Sprintf(", %s a command", human.Counted(m.Batch, "key"))
		}
	}
	return text + fmt.Sprintf("; from %s on", human.Seconds(m.AtSeconds))
}

// timeText returns the time of a migration as the table has it.
func timeText(m *results.Migration) string {
	text := atLeastIf(m.WhyLonger() != "", human.Seconds(m.Seconds))
	if n := m.TimedMoves(); n > 1 {
		text += fmt.Sprintf(" (median of %d moves)", n)
	}
	return text
}

// tookText returns the duration of an event. That of a migration is its migration time, without
// the checks before and after it, and without further moves.
func tookText(rec *results.Record, e results.Event) string {
	if m := rec.MigrationOf(e); m != nil && m.Error == "" {
		return timeText(m)
	}
	return human.Seconds(e.Seconds)
}

// windowText returns a p99 as text, or a remark that there are too few samples.
func windowText(p99 *float64, samples int64) string {
	if p99 == nil && samples < results.MinWindowSamples {
		return fmt.Sprintf("unknown (only %s)", human.Counted(samples, "sample"))
	}
	return human.Optional(p99, human.Micros)
}

func redirectsText(r *results.Redirects) string {
	if r == nil {
		return "not known"
	}
	return fmt.Sprintf("%s MOVED, %s ASK, %s TRYAGAIN, to %s", human.Count(r.Moved), human.Count(r.Ask), human.Count(r.TryAgain), human.Counted(r.Requests, "request"))
}

// worstMigration returns the migration with the most lost or duplicated keys,
// counting a failure as one such key. In a tie it returns the first.
func worstMigration(all []results.Migration) results.Migration {
	rank := func(m results.Migration) int64 {
		if m.Error != "" {
			return 1 + m.Lost + m.Doubled
		}
		return m.Lost + m.Doubled
	}
	return slices.MaxFunc(all, func(a, b results.Migration) int { return cmp.Compare(rank(a), rank(b)) })
}

// allReadBack reports whether a run that found no lost key has shown that there is none.
func allReadBack(rec *results.Record) bool {
	return rec.Integrity != nil && rec.Integrity.Keys > 0 && rec.Integrity.Unchecked == 0
}
