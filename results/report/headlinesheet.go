package report

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results/heads"
	"slotbench/results/sent"
	"slotbench/results/tables"
	"slotbench/results/verdict"
)

// sheet returns the table as CSV.
func (h headline) sheet() human.Section {
	h.inSheet = true
	h.verdict = verdict.Verdict{} // a table that stands alone keeps its marks
	table := h.filled()
	sheet := tables.Sheet(lists.Map(table.heads, func(head heads.Head) tables.SheetRow { return tables.SheetRow{Name: head.String()} }))
	putRows := func(published bool, put func(int, human.Field, ...string)) {
		for _, r := range lists.Where(table.rows, func(r row) bool { return (r.kind == publishedRow) == published }) {
			for i, c := range r.cells {
				for _, v := range c.values {
					v.Added = v.Added || r.kind == worseRow
					put(i, v, lists.Map(c.marks, func(f *footnote) string { return string(f.code) })...)
				}
			}
		}
	}
	putRows(false, sheet.Put)
	putRows(true, sheet.Supplement)
	for _, c := range table.columns {
		at := slices.IndexFunc(sheet, func(r tables.SheetRow) bool { return r.Name == c.head.String() })
		for _, v := range sent.SheetFields(c.first(), table.firstRuns()) {
			sheet.Supplement(at, v)
		}
	}
	return sheet.Section()
}
