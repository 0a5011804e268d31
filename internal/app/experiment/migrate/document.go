package migrate

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
	"slotbench/results/tables"
)

// method is a target with a strategy, and its rows that did not fail, by size.
type method struct {
	name string
	rows []tables.Move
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
		slices.SortStableFunc(m.rows, func(a, b tables.Move) int { return cmp.Compare(a.Keys, b.Keys) })
	}
	return all
}

// Document implements experiment.Content.
func (r *Report) Document() *human.Document {
	methods := r.methods()
	answer := human.Section{Lead: []human.Line{r.answer()}, Table: largestMoves(methods)}
	clients := human.Section{Only: human.OffTerminal, Title: "What clients saw"}
	if slices.ContainsFunc(methods, func(m method) bool { return len(m.rows) > 1 }) { // single points make no curve
		answer.Charts = bySize(methods, "time of the move", func(row tables.Move) *float64 { return new(row.Seconds * 1e6) })
	}
	clients.Charts = slices.Concat(
		bySize(methods, "pause of a slot, or the probes' resolution", pauseMicros),
		bySize(methods, "p99 during the move", func(row tables.Move) *float64 { return row.P99DuringUS }))
	doc := &human.Document{
		Title:    "Moving slots under load",
		Sections: slices.Concat([]human.Section{answer}, tables.MigrationTables(r.Rows), []human.Section{clients}),
		Notices:  slices.Clone(r.Notices),
	}
	doc.Origin.Subject = tables.Distinct(lists.Map(r.Rows, func(m tables.Move) string { return tables.Subject(m.Target, m.Product) }))
	for _, m := range r.Rows {
		doc.Notices.Add(m.Failure()...)
		doc.Origin.Time = cmp.Or(doc.Origin.Time, m.Started)
		doc.Origin.Version = cmp.Or(doc.Origin.Version, m.Tool)
	}
	return doc
}

// answer sums up the harm of all moves.
func (r *Report) answer() human.Line {
	done := lists.SumOf(r.methods(), func(m method) int { return len(m.rows) })
	errors := lists.SumOf(r.Rows, func(m tables.Move) int64 { return m.Errors })
	harmed := lists.SumOf(r.Rows, func(m tables.Move) int64 { return m.Lost + m.Doubled })
	line := human.Line{Text: fmt.Sprintf("%d of %s succeeded, with %s and %s lost or duplicated.",
		done, human.Counted(len(r.Rows), "move"), human.Counted(errors, "error"), human.Counted(harmed, "key"))}
	if errors+harmed > 0 || done < len(r.Rows) {
		line.Tone = human.Bad
	}
	return line
}

// largestMoves returns a table with the largest move of each method.
func largestMoves(methods []method) *human.Table {
	t := human.NewTable("largest move", "keys", "time", "pause", "verdict").Texts(4)
	for _, m := range methods {
		row := m.rows[len(m.rows)-1]
		pause := human.Optional(row.PauseMillis, func(ms float64) string { return tables.Pause(ms, row.Resolution) })
		t.Add(m.name, human.Count(row.Keys), human.Seconds(row.Seconds), pause, row.Verdict)
	}
	return t
}

func pauseMicros(row tables.Move) *float64 {
	if row.PauseMillis == nil {
		return nil
	}
	return new(1e3 * max(*row.PauseMillis, row.Resolution))
}

// bySize returns the chart of a time against the number of keys, or none if no
// row has that time.
func bySize(methods []method, title string, micros func(tables.Move) *float64) (charts []human.Chart) {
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
