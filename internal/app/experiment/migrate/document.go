package migrate

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/plot"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/results/report"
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
func (r *Report) Document() *human.Document { return r.document(output.View{}) }

// document returns the main table for each size, the largest first, and the curves over all sizes.
func (r *Report) document(view output.View) *human.Document {
	doc := &human.Document{Title: "Moving slots under load"}
	sizes := slices.Compact(slices.Sorted(slices.Values(lists.Map(r.Rows, func(m tables.Move) int64 { return m.Keys }))))
	for _, keys := range slices.Backward(sizes) {
		section, notices := r.mainTable(keys, view)
		doc.Notices.Add(notices...)
		if len(doc.Sections) > 0 {
			section.Title = human.Counted(keys, "key")
			section.Role = human.Detail
			section.Layout = human.Flow
			section.ID = ""
			section.Lead = nil // the same conditions
		}
		doc.Sections = append(doc.Sections, section)
	}
	methods := r.methods()
	if len(sizes) > 1 { // single points make no curve
		times := human.Section{Charts: bySize(methods, "migration time", func(row tables.Move) *float64 { return new(row.Seconds * 1e6) })}
		doc.Sections = slices.Insert(doc.Sections, 1, times)
	}
	doc.Sections = append(doc.Sections, human.Section{Only: human.OffTerminal, Title: "What clients saw", Charts: slices.Concat(
		bySize(methods, "longest pause, or the probes' resolution", pauseMicros),
		bySize(methods, "p99 in migration", func(row tables.Move) *float64 { return row.P99DuringUS }))})
	doc.Sections = append(doc.Sections, human.Section{Only: human.InCSV, Table: tables.MigrationSummary(r.Rows)})
	var records []*results.Record
	for _, m := range r.Rows {
		doc.Notices.Add(m.Failure()...)
		if m.Record != nil {
			records = append(records, m.Record)
		}
	}
	table := &doc.Sections[0] // a low screen keeps only its footnotes
	isFootnote := func(l human.Line) bool { return l.Tone != human.Plain }
	explanations := slices.DeleteFunc(slices.Clone(table.Notes), isFootnote)
	table.Notes = slices.DeleteFunc(table.Notes, func(l human.Line) bool { return !isFootnote(l) })
	doc.Sections = slices.Insert(doc.Sections, 1, human.Section{Role: human.Detail, Notes: append(explanations, methodNotes(records)...)})
	doc.Origin = tables.Origin(records...)
	doc.Commands = tables.Commands(records...)
	return doc
}

// terminalWidth is that of the table, unless a terminal has its own.
const terminalWidth = 80

// mainTable returns the table of a comparison for the moves of one size, with what their runs have noticed.
func (r *Report) mainTable(keys int64, view output.View) (human.Section, notice.List) {
	var sides []compare.Side
	for _, m := range r.Rows {
		if m.Keys != keys {
			continue
		}
		side := compare.Side{Name: m.Target, Failure: shell.DropScript(m.Error)}
		if !strings.Contains(side.Name, "--strategy") {
			side.Name += " --strategy " + m.Strategy
		}
		if m.Record != nil {
			side.Runs = []compare.Run{{Path: side.Name, Record: firstMove(m.Record)}}
		}
		sides = append(sides, side)
	}
	c, err := compare.Compare(versus.NumberSameNames(sides), compare.Options{Primary: migrationTime})
	if err != nil { // no run is whole, and the notices say why
		return human.Section{Lead: []human.Line{{Text: "No move of " + human.Counted(keys, "key") + " succeeded.", Tone: human.Bad}}}, r.Notices
	}
	if view.Medium == human.OnTerminal {
		view.Width = cmp.Or(view.Width, terminalWidth)
	}
	view.Medium = human.OnTerminal // the table is the same everywhere
	whole := report.ComparisonOutput(c, nil, "").Document(view)
	return whole.Sections[0], whole.Notices.Where(func(n notice.Notice) bool { return slices.ContainsFunc(r.Notices, n.Same) })
}

// methodNotes says what the servers got beside the load and one migration.
func methodNotes(records []*results.Record) (notes []human.Line) {
	var passes int
	var probes float64
	for _, rec := range records {
		for _, m := range rec.Migrations {
			passes = max(passes, m.Legs)
			probes = max(probes, float64(m.ProbeRequests)/max(1, rec.Totals.Seconds))
		}
	}
	if passes > 1 {
		notes = human.Say(fmt.Sprintf("Migration time: the median of up to %d moves, back and forth.", passes))
	}
	if probes > 0 {
		notes = append(notes, human.Say("Pause probes added up to "+human.Ops(probes)+" to the load.")...)
	}
	return notes
}

var migrationTime, _ = compare.MetricNamed("migration")

// firstMove returns a record with only its first migration. Older releases added a second for the p99.
func firstMove(rec *results.Record) *results.Record {
	if len(rec.Migrations) < 2 || rec.Migrations[1].Error != "" {
		return rec
	}
	first := *rec
	first.Migrations = rec.Migrations[:1]
	return &first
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
