package migrate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// row is a system at one size, for CSV and JSON.
type row struct {
	Move
	compared tables.Row // in the comparison of that size; without Fields if there is none
}

// rowsOf returns a row for each side of a comparison.
func rowsOf(size shape, compared *versus.Report) []row {
	summaries := compared.Rows()
	rows := make([]row, len(compared.Sides))
	for i, side := range compared.Sides {
		r := &rows[i]
		r.moveCost = moveCost{Keys: size.keys, ValueBytes: size.valueBytes, Slots: size.slots}
		r.Target, r.Strategy = subjectOf(compared, side.Name)
		if len(side.Runs) > 0 {
			first := side.Runs[0].Record
			r.Target = systemOf(first)
			if whole := cmp.Or(compared.Comparison, &compare.Comparison{}).Side(side.Name); whole != nil {
				r.FillRuns(whole.Records(), whole.Assessed)
			} else {
				r.FillRuns([]*results.Record{first}, assess.Run(first).Figure)
			}
		}
		if side.Failure == versus.NoWholeRun { // the command says why it has ended
			r.Error = cmp.Or(progressOf(side.Runs), side.Failure)
		} else if r.Error == "" {
			r.Error = side.Failure
		}
		r.Notices = notice.Merge(r.Failure(), r.Notices)
		r.compared.Heading = shell.WithoutSecret(side.Name)
		if summaries != nil {
			r.compared = summaries[i]
		}
	}
	return rows
}

// progressOf says how far the move had come in which the runs ended, or returns "".
func progressOf(runs []compare.Run) string {
	for _, run := range runs {
		for _, m := range run.Record.Migrations {
			if m.Slots < m.Asked {
				return fmt.Sprintf("the run ended when %s of %s had moved, with %s in %s",
					human.Count(m.Slots), human.Counted(m.Asked, "slot"), human.Counted(m.Keys, "key"), human.Seconds(m.Seconds))
			}
		}
	}
	return ""
}

// systemOf returns the target of a run with its own flags.
func systemOf(rec *results.Record) string {
	return strings.Join(append([]string{rec.Config.Target}, rec.Config.SystemFlags...), " ")
}

// object returns the row for JSON: the Move, and the columns of CSV that the Move lacks.
func (r row) object() any {
	own := append(output.Flatten(new(output.Columns), &r.moveCost).Names(), "notices", "kind", "time")
	others := map[string]any{}
	whole := tables.Row{Fields: slices.Concat(r.compared.Fields, r.fields())}
	for _, f := range whole.Summary() {
		if !slices.Contains(own, f.Name) && !tables.IsOfSeries(f.Name) {
			others[f.Name] = f.Value
		}
	}
	return struct {
		Move
		Others map[string]any `json:",embed"`
	}{r.Move, others}
}

// JSON implements experiment.Content.
func (r *Report) JSON() any { return lists.Map(r.rows, row.object) }

// mainRow returns a row for CSV. If there are several sizes, its heading ends with its size.
func (r *Report) mainRow(own row) tables.Row {
	main := own.compared
	isOfLoad := func(f human.Field) bool { return f.Name == "keys" || f.Name == "value_bytes" }
	main.Shown = slices.Concat(main.Shown, lists.Where(main.Fields, isOfLoad)) // csv-table describes the whole load
	main.Fields = slices.Concat(own.fields(), main.Fields)
	if len(r.sizes) > 1 {
		main.Heading += ", " + human.Counted(own.Keys, "key")
	}
	return main
}
