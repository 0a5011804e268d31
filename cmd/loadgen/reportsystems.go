package main

import (
	"cmp"
	"fmt"
	"path/filepath"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/report"
	"slotbench/results/tables"
)

// reportSystems prints several results as csv-summary or csv-table: a row for each run, and for each
// system of a comparison. In the summary, all have the columns of a run. In the table, a name begins with its folder.
func reportSystems(p *program, paths []string, table string) error {
	var rows [][]human.Field
	columns := output.Rows(report.RunOutput(&results.Record{}), human.Summary)[0]
	for _, path := range paths {
		out, err := storedOutput(p, path)
		if err != nil {
			return err
		}
		for _, row := range output.Rows(out, table) {
			if table == tables.SheetName {
				row[0].Value = fmt.Sprint(filepath.Base(path), ": ", row[0].Value)
				rows = append(rows, row)
				continue
			}
			rows = append(rows, lists.Map(columns, func(column human.Field) human.Field {
				column.Value = cmp.Or(lists.Find(row, func(f *human.Field) bool { return f.Name == column.Name }), &human.Field{}).Value
				return column
			}))
		}
	}
	doc := &human.Document{Sections: []human.Section{{Table: &human.Table{Name: table, Data: rows}}}}
	return output.Report{Document: func(output.View) *human.Document { return doc }}.Write(p.stdout, "csv-"+table, human.Style{})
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
	runs, err := rundir.ReadRuns([]string{path}, nil)
	if err != nil {
		return output.Report{}, err
	}
	return report.RunOutput(runs[0].Record), nil
}
