package migrate

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/plot"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/overtime"
	"slotbench/results/tables"
)

// Document implements experiment.Content.
func (r *Report) Document() *human.Document { return r.document(output.View{}) }

// document returns the main table for each size, the largest first, and the curves over all sizes.
func (r *Report) document(view output.View) *human.Document {
	doc := &human.Document{Title: "Moving slots under load"}
	sizes := slices.SortedStableFunc(slices.Values(r.sizes), func(a, b sized) int { return cmp.Compare(b.keys, a.keys) })
	var records []*results.Record
	var smaller []human.Section
	reasons := human.Section{Only: human.OffTerminal}
	for i, size := range sizes {
		for _, side := range size.Sides {
			records = append(records, lists.Map(side.Runs, func(run compare.Run) *results.Record { return run.Record })...)
		}
		a := size.answer(view)
		doc.Notices.Add(a.notices...)
		reasons.Title = cmp.Or(reasons.Title, a.reasons.Title)
		reasons.Notes = append(reasons.Notes, a.reasons.Notes...)
		if i > 0 {
			smaller = append(smaller, a.asDetail(human.Counted(size.keys, "key")))
			continue
		}
		if len(sizes) == 1 && len(size.Sides) == 1 && size.Comparison != nil {
			a.asOneRun(doc, view)
		}
		doc.Sections = []human.Section{a.conditions, a.verdict, a.conclusion, a.table, a.hints}
		if a.conclusion.Role == human.Detail {
			doc.Sections = []human.Section{a.conditions, a.verdict, a.table, a.hints, a.conclusion}
		}
		if view.Medium == human.OnPage { // the charts come before the table and its legend
			a.table.Title = "Results"
			doc.Sections = []human.Section{a.conditions, a.verdict, a.conclusion, a.figures, overTime(sizes), a.table, a.hints}
		}
	}
	doc.Sections = append(doc.Sections, human.Section{Role: human.Detail, Notes: probeNotes(records)})
	doc.Sections = append(doc.Sections, gate.Section(r.Gates()))

	if len(sizes) > 1 { // single points make no curve
		doc.Sections = append(doc.Sections, human.Section{Charts: r.bySize("migration time", "migration")})
		doc.Sections = append(doc.Sections, smaller...)
		doc.Sections = append(doc.Sections, human.Section{Only: human.OffTerminal, Title: "What clients saw", Charts: r.clientCharts()})
	}
	doc.Sections = append(doc.Sections, reasons, human.Section{Only: human.InCSV, Table: r.summary()})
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

// overTime returns the charts over time of the first size that has any, with those of the others folded below.
func overTime(sizes []sized) human.Section {
	var all []human.Section
	for _, size := range sizes {
		if size.Comparison == nil {
			continue
		}
		page := size.Output().Document(output.View{Medium: human.OnPage})
		if s := lists.Find(page.Sections, func(s *human.Section) bool { return s.ID == overtime.SystemsID }); s != nil {
			all = append(all, overtime.Of(human.Counted(size.keys, "key"), *s))
		}
	}
	if len(all) == 0 {
		return human.Section{}
	}
	all[0].Details = append(all[0].Details, all[1:]...)
	return all[0]
}

// sheets returns the tables as CSV. If there are several sizes, each name ends with its size.
func (r *Report) sheets() (all []human.Section) {
	for _, size := range r.sizes {
		rows := output.Rows(size.Output(), tables.SheetName)
		for _, row := range rows {
			if name := human.FieldNamed(row, "name"); len(r.sizes) > 1 {
				name.Value = fmt.Sprint(name.Value, ", ", human.Counted(size.keys, "key"))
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

func (r *Report) clientCharts() []human.Chart {
	return slices.Concat(r.bySize("pause", "pause"), r.bySize("p99 in migration", "during.p99"))
}

// unshownCharts returns the files of the charts that a report of one size leaves out. Scripts may expect them.
func (r *Report) unshownCharts(name string) (files []output.Export) {
	if len(r.sizes) > 1 {
		return nil
	}
	for i, chart := range r.clientCharts() {
		files = append(files, output.Export{File: fmt.Sprintf("%s-%d.svg", name, i+1), Write: func(w io.Writer) error {
			_, err := io.WriteString(w, plot.File(chart))
			return err
		}})
	}
	return files
}

// bySize returns the chart of the tables' cells for a metric against the number of keys, or none if no
// system has it for two sizes, or for the only one.
func (r *Report) bySize(title, metric string) []human.Chart {
	chart := plot.Curves{
		Title: title, Description: title + " by the number of keys; the table holds the same numbers.", Doubt: "a bound, or not VALID",
		X: plot.Axis{Label: "keys that move", Log: true, Format: plot.Count},
		Y: plot.Axis{Label: "time", Log: true, Format: tables.Ticks(assess.Named(metric).Unit)},
	}
	var sides []string // of the lines
	for _, size := range slices.SortedStableFunc(slices.Values(r.sizes), func(a, b sized) int { return cmp.Compare(a.keys, b.keys) }) {
		for i, row := range output.Rows(size.Output(), tables.SheetName) {
			side := size.Comparison.Side(size.Sides[i].Name)
			if side == nil || !side.Assessed(metric).IsShown() {
				continue
			}
			if !slices.Contains(sides, side.Name) {
				sides = append(sides, side.Name)
				chart.Lines = append(chart.Lines, plot.Line{Name: fmt.Sprint(human.FieldNamed(row, "name").Value)})
			}
			f, line := side.Assessed(metric), &chart.Lines[slices.Index(sides, side.Name)]
			line.Points = append(line.Points, plot.Point{
				X: float64(size.keys), Y: f.Value, Note: fmt.Sprintf("%s with %s: %s", line.Name, human.Counted(size.keys, "key"), f),
				Doubtful: f.Kind != assess.Measured || assess.VerdictOf(side.Records()) != results.Valid,
			})
		}
	}
	if !slices.ContainsFunc(chart.Lines, func(l plot.Line) bool { return len(l.Points) >= min(2, len(r.sizes)) }) {
		return nil
	}
	return []human.Chart{chart}
}
