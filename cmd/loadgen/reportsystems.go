package main

import (
	"path/filepath"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results/report"
	"slotbench/results/tables"
)

// reportSystems prints the main table of several results: a row for each run, and for each
// system of a comparison. A heading begins with the name of its folder.
func reportSystems(p *program, paths []string, format string) error {
	var all []tables.Row
	for _, path := range paths {
		rows, err := storedRows(p, path)
		if err != nil {
			return err
		}
		test := versus.TestIn(filepath.Clean(path))
		for _, row := range rows {
			row.Heading = filepath.Base(path) + ": " + row.Heading
			if test != "" {
				row = row.With(tables.TestColumn, test)
			}
			all = append(all, row)
		}
	}
	doc := &human.Document{Sections: tables.MainTable(all)}
	return output.Report{Document: func(output.View) *human.Document { return doc }}.Write(p.stdout, format, human.Style{})
}

// storedRows returns the rows of a run or a comparison.
func storedRows(p *program, path string) ([]tables.Row, error) {
	if versus.Reader.Holds(path) {
		found, err := versus.Reader.Read(path)
		if err != nil { // it was interrupted before any run was whole, or cannot be read
			p.progress.Note(human.Clean(path + " is left out: " + err.Error()))
			return nil, nil
		}
		return found.(*versus.Report).Rows(), nil
	}
	runs, err := rundir.ReadRuns([]string{path}, nil)
	if err != nil {
		return nil, err
	}
	return report.RunRows(recordsOf(runs)), nil
}
