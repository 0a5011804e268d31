package migrate

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/plot"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// method is a target with a strategy, and its rows that did not fail, by size.
type method struct {
	name string
	rows []tables.Move
}

func (r *Report) methods() (all []method) {
	for _, row := range r.rows {
		if row.Error != "" || row.Product == "" {
			continue
		}
		name := row.Target + ", " + row.Strategy
		if !slices.ContainsFunc(all, func(m method) bool { return m.name == name }) {
			all = append(all, method{name: name})
		}
		m := lists.Find(all, func(m *method) bool { return m.name == name })
		m.rows = append(m.rows, row.Move)
		slices.SortStableFunc(m.rows, func(a, b tables.Move) int { return cmp.Compare(a.Keys, b.Keys) })
	}
	return all
}

// Document implements experiment.Content.
func (r *Report) Document() *human.Document { return r.document(output.View{}) }

// document returns the main table for each size, the largest first, and the curves over all sizes.
func (r *Report) document(view output.View) *human.Document {
	doc := &human.Document{Title: "Moving slots under load"}
	sizes := slices.SortedStableFunc(slices.Values(r.sizes), func(a, b sized) int { return cmp.Compare(b.keys, a.keys) })
	var records []*results.Record
	var smaller []human.Section
	for i, size := range sizes {
		for _, side := range size.Sides {
			records = append(records, lists.Map(side.Runs, func(run compare.Run) *results.Record { return run.Record })...)
		}
		answer, notices := size.answer(view)
		doc.Notices.Add(notices...)
		if i == 0 {
			doc.Sections = answer
			continue
		}
		table := answer[0] // without its conditions, which are the same
		smaller = append(smaller, human.Section{Role: human.Detail, Title: human.Counted(size.keys, "key"), Table: table.Table, Notes: table.Notes})
		if conclusion := answer[len(answer)-1]; len(answer) > 1 && conclusion.Role != human.Detail {
			smaller[i-1].Notes = slices.Concat(table.Notes, conclusion.Notes)
		}
	}
	doc.Sections = append(doc.Sections, human.Section{Role: human.Detail, Notes: probeNotes(records)})
	doc.Sections = append(doc.Sections, gate.Section(r.Gates()))

	methods := r.methods()
	if len(sizes) > 1 { // single points make no curve
		times := human.Section{Charts: bySize(methods, "migration time", func(row tables.Move) *float64 { return new(row.Seconds * 1e6) })}
		doc.Sections = append(doc.Sections, times)
	}
	doc.Sections = append(doc.Sections, smaller...)
	doc.Sections = append(doc.Sections, human.Section{Only: human.OffTerminal, Title: "What clients saw", Charts: slices.Concat(
		bySize(methods, "longest pause, or the probes' resolution", pauseMicros),
		bySize(methods, "p99 in migration", func(row tables.Move) *float64 { return row.P99DuringUS }))})
	doc.Sections = append(doc.Sections, human.Section{Only: human.InCSV, Table: r.summary()})
	if view.Medium == human.InCSV {
		doc.Sections = append(doc.Sections, r.sheets()...)
	}
	for _, row := range r.rows {
		doc.Notices.Add(row.Failure()...)
	}
	doc.Origin = tables.Origin(records...)
	doc.Commands = tables.Commands(records...)
	return doc
}

// terminalWidth is that of the table, unless a terminal has its own.
const terminalWidth = 80

// answer returns the sections with which the comparison begins: its table, the hints and its conclusions.
func (s sized) answer(view output.View) ([]human.Section, notice.List) {
	if s.Comparison == nil { // the rows say why
		failed := human.Line{Text: "No move of " + human.Counted(s.keys, "key") + " succeeded.", Tone: human.Bad}
		return []human.Section{{Lead: []human.Line{failed}}}, compare.RunNotices(s.Sides)
	}
	if view.Medium == human.OnTerminal {
		view.Width = cmp.Or(view.Width, terminalWidth)
	}
	view.Medium = human.OnTerminal // the table is the same everywhere
	whole := s.Output().Document(view)
	if s.Comparison.Sides[0].Runs == 1 { // the conclusion only suggests --runs
		whole.Sections[2].Role = human.Detail
	}
	// The rows report failures. The loads differ only in the strategy and in what the heads show.
	isNews := func(n notice.Notice) bool {
		return n.Code != assess.SystemFailed.Code && n.Code != assess.LoadDiffers.Code
	}
	return whole.Sections[:3:3], whole.Notices.Where(isNews)
}

// sheets returns the tables as CSV. If there are several sizes, each name ends with its size.
func (r *Report) sheets() (all []human.Section) {
	for _, size := range r.sizes {
		rows := rowsIn(size.Report, tables.SheetName)
		for _, row := range rows {
			if len(r.sizes) > 1 {
				row[0].Value = fmt.Sprint(row[0].Value, ", ", human.Counted(size.keys, "key"))
			}
		}
		all = append(all, human.Section{Table: &human.Table{Name: tables.SheetName, Data: rows}})
	}
	return all
}

// probeNotes says what the servers got besides the load.
func probeNotes(records []*results.Record) []human.Line {
	var probes float64
	for _, rec := range records {
		for _, m := range rec.Migrations {
			probes = max(probes, float64(m.ProbeRequests)/max(1, rec.Totals.Seconds))
		}
	}
	if probes == 0 {
		return nil
	}
	return human.Say("Pause probes added up to " + human.Ops(probes) + " to the load.")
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
