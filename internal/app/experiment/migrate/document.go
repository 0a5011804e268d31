package migrate

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/app/experiment"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
	"slotbench/results/tables"
)

// method is a target with a strategy, and its rows that did not fail, by size.
type method struct {
	name string
	rows []tables.MigrationRow
}

func (r *Report) methods() (all []method) {
	for _, row := range r.Rows {
		if row.Error != "" || row.Product == "" {
			continue
		}
		name := row.Target + ", " + row.Strategy
		if !slices.ContainsFunc(all, func(m method) bool { return m.name == name }) {
			all = append(all, method{name: name})
		}
		m := lists.Find(all, func(m *method) bool { return m.name == name })
		m.rows = append(m.rows, row)
		slices.SortStableFunc(m.rows, func(a, b tables.MigrationRow) int { return cmp.Compare(a.Keys, b.Keys) })
	}
	return all
}

// Document implements experiment.Content.
func (r *Report) Document() *human.Document {
	methods := r.methods()
	answer := human.Section{Lead: lists.Map(methods, method.answer)}
	if failed := len(r.Rows) - lists.SumOf(methods, func(m method) int { return len(m.rows) }); failed > 0 {
		answer.Lead = append(answer.Lead, human.Line{Text: fmt.Sprintf("%d of %d runs failed.", failed, len(r.Rows)), Tone: human.Bad})
	}
	clients := human.Section{Only: human.OffTerminal, Title: "What clients saw"}
	if slices.ContainsFunc(methods, func(m method) bool { return len(m.rows) > 1 }) { // single points make no curve
		answer.Charts = bySize(methods, "time of the move", func(row tables.MigrationRow) *float64 { return new(row.Seconds * 1e6) })
	}
	clients.Charts = slices.Concat(
		bySize(methods, "pause of a slot, or the probes' resolution", pauseMicros),
		bySize(methods, "p99 during the move", func(row tables.MigrationRow) *float64 { return row.P99DuringUS }))
	sections := slices.Concat([]human.Section{answer}, tables.MigrationTables(r.Rows), []human.Section{experiment.WarningsSection(r.Notices.Texts()), clients})
	return &human.Document{Title: "Moving slots under load", Sections: sections}
}

// answer describes the largest move of a method, and the harm in all of them.
func (m method) answer() human.Line {
	row := m.rows[len(m.rows)-1]
	text := fmt.Sprintf("%s: %s (%s) moved in %s",
		m.name, human.Counted(row.Keys, "key"), human.Bytes(row.Bytes), human.Seconds(row.Seconds))
	switch pause := row.PauseMillis; {
	case pause == nil:
	case *pause <= row.Resolution:
		text += ", and a slot paused for at most " + human.Millis(row.Resolution)
	default:
		text += ", and a slot paused for " + human.Millis(*pause)
	}
	if row.Verdict != results.Valid {
		text += " (" + row.Verdict + ")"
	}
	errors := lists.SumOf(m.rows, func(row tables.MigrationRow) int64 { return row.Errors })
	harmed := lists.SumOf(m.rows, func(row tables.MigrationRow) int64 { return row.Lost + row.Doubled })
	if errors+harmed > 0 {
		text += fmt.Sprintf(". Its runs had %s, and %s lost or duplicated.", human.Counted(errors, "error"), human.Counted(harmed, "key"))
		return human.Line{Text: text, Tone: human.Bad}
	}
	return human.Line{Text: text + "."}
}

func pauseMicros(row tables.MigrationRow) *float64 {
	if row.PauseMillis == nil {
		return nil
	}
	return new(1e3 * max(*row.PauseMillis, row.Resolution))
}

// bySize returns the chart of a time against the number of keys, or none if no
// row has that time.
func bySize(methods []method, title string, micros func(tables.MigrationRow) *float64) (charts []human.Chart) {
	chart := plot.Curves{
		Title: title, Description: title + " by the number of keys; the table holds the same numbers.", Doubt: "not VALID",
		X: plot.Axis{Label: "keys that move", Log: true, Format: plot.Count},
		Y: plot.Axis{Label: "time", Log: true, Format: plot.Micros},
	}
	known := false
	for _, m := range methods {
		line := plot.Line{Name: m.name}
		for _, row := range m.rows {
			point := plot.Point{X: float64(row.Keys), Y: math.NaN(), Doubtful: row.Verdict != results.Valid}
			if y := micros(row); y != nil {
				point.Y = *y
				known = true
			}
			line.Points = append(line.Points, point)
		}
		chart.Lines = append(chart.Lines, line)
	}
	if !known {
		return nil
	}
	return []human.Chart{chart}
}
