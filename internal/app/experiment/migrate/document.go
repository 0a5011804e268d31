package migrate

import (
	"cmp"
	"fmt"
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
		ofClients := slices.Concat(r.bySize("pause", "pause"), r.bySize("p99 in migration", "during.p99"))
		doc.Sections = append(doc.Sections, human.Section{Only: human.OffTerminal, Title: "What clients saw", Charts: ofClients})
	}
	doc.Sections = append(doc.Sections, reasons)
	doc.Sections = append(doc.Sections, tables.MainTable(lists.Map(r.rows, r.mainRow))...)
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

// bySize returns the chart of the tables' cells for a metric against the number of keys, or none if no
// system has it for two sizes.
func (r *Report) bySize(title, metric string) []human.Chart {
	chart := plot.Curves{
		Title: title, Description: title + " by the number of keys; the table holds the same numbers.", Doubt: "a bound, or not VALID",
		X: plot.Axis{Label: "keys that move", Log: true, Format: plot.Count},
		Y: plot.Axis{Label: "time", Log: true, Format: tables.Ticks(assess.Named(metric).Unit)},
	}
	var sides []string // of the lines
	for _, size := range slices.SortedStableFunc(slices.Values(r.sizes), func(a, b sized) int { return cmp.Compare(a.keys, b.keys) }) {
		for i, row := range size.Rows() {
			side := size.Comparison.Side(size.Sides[i].Name)
			if side == nil || !side.Assessed(metric).IsShown() {
				continue
			}
			if !slices.Contains(sides, side.Name) {
				sides = append(sides, side.Name)
				chart.Lines = append(chart.Lines, plot.Line{Name: row.Heading})
			}
			f, line := side.Assessed(metric), &chart.Lines[slices.Index(sides, side.Name)]
			line.Points = append(line.Points, plot.Point{
				X: float64(size.keys), Y: f.Value, Note: fmt.Sprintf("%s with %s: %s", line.Name, human.Counted(size.keys, "key"), f),
				Doubtful: f.Kind != assess.Measured || assess.VerdictOf(side.Records()) != results.Valid,
			})
		}
	}
	if !slices.ContainsFunc(chart.Lines, func(l plot.Line) bool { return len(l.Points) >= 2 }) {
		return nil
	}
	return []human.Chart{chart}
}
