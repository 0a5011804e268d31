package main

import (
	"cmp"
	"slices"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/report"
)

// reportSystems prints the summary of several results as CSV: a row for each run, and for each
// system of a comparison. All have the columns of a run.
func reportSystems(p *program, paths []string) error {
	summary := human.NewTable("").Named(human.Summary)
	columns := summaryRows(report.RunOutput(&results.Record{}))[0]
	for _, path := range paths {
		out, err := storedOutput(p, path)
		if err != nil {
			return err
		}
		for _, row := range summaryRows(out) {
			summary.Data = append(summary.Data, lists.Map(columns, func(column human.Field) human.Field {
				column.Value = cmp.Or(lists.Find(row, func(f *human.Field) bool { return f.Name == column.Name }), &human.Field{}).Value
				return column
			}))
		}
	}
	whole := output.Report{Document: func(output.View) *human.Document { return &human.Document{Sections: []human.Section{{Table: summary}}} }}
	return whole.Write(p.stdout, output.CSVSummary, human.Style{})
}

// storedOutput returns the report of a run or a comparison. Anything else has an empty one, with a note.
func storedOutput(p *program, path string) (output.Report, error) {
	switch {
	case versus.Reader.Holds(path):
		found, err := versus.Reader.Read(path)
		if err != nil { // it was interrupted before any run was whole, or cannot be read
			p.progress.Note(human.Clean(path + " is left out: " + err.Error()))
			return output.Report{}, nil
		}
		return found.Output(), nil
	case isLeftOut(p, path):
		return output.Report{}, nil
	}
	runs, err := rundir.ReadRuns([]string{path})
	if err != nil {
		return output.Report{}, err
	}
	return report.RunOutput(runs[0].Record), nil
}

func summaryRows(out output.Report) [][]human.Field {
	if out.Document == nil {
		return nil
	}
	tables := out.Document(output.View{Medium: human.InCSV}).NamedTables()
	return tables[slices.IndexFunc(tables, func(t *human.Table) bool { return t.Name == human.Summary })].Data
}
