package main

import (
	"fmt"
	"path/filepath"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results/report"
	"slotbench/results/tables"
)

// reportSystems prints several results as csv-summary or csv-table: a row for each run, and for each
// system of a comparison. In the summary, all have the columns of a run. In the table, a name begins with its folder,
// and the rows of a suite end with their test.
func reportSystems(p *program, paths []string, table string) error {
	var rows [][]human.Field
	for _, path := range paths {
		out, err := storedOutput(p, path)
		if err != nil {
			return err
		}
		for _, row := range output.Rows(out, table) {
			if table == tables.SheetName {
				name := human.FieldNamed(row, "name")
				name.Value = fmt.Sprint(filepath.Base(path), ": ", name.Value)
				if test := versus.TestIn(filepath.Clean(path)); test != "" {
					row = append(row, human.Field{Name: tables.TestColumn, Value: test, Added: true, Wave: tables.CollectedTestWave})
				}
			} else {
				row = tables.Select(tables.RunColumns, row)
			}
			rows = append(rows, row)
		}
	}
	doc := &human.Document{Sections: []human.Section{{Table: &human.Table{Name: table, Data: rows}}}}
	return output.Report{Document: func(output.View) *human.Document { return doc }}.Write(p.stdout, "csv-"+table, human.Style{})
}

// storedOutput returns the report of a run or a comparison.
func storedOutput(p *program, path string) (output.Report, error) {
	if versus.Reader.Holds(path) {
		found, err := versus.Reader.Read(path)
		if err != nil { // it was interrupted before any run was whole, or cannot be read
			p.progress.Note(human.Clean(path + " is left out: " + err.Error()))
			return output.Report{}, nil
		}
		return found.Output(), nil
	}
	runs, err := rundir.ReadRuns([]string{path}, nil)
	if err != nil {
		return output.Report{}, err
	}
	return report.RunOutput(runs[0].Record), nil
}
