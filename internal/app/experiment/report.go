package experiment

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"slotbench/internal/app/run/rundir"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/report"
	"slotbench/results/tables"
)

// Report is what an experiment has found.
type Report interface {
	// Output returns the report in all its formats. Most experiments call the function Output.
	Output() output.Report
}

// Content is what an experiment says about its results, once for all formats.
type Content interface {
	// Document returns the answer, the charts and the tables, for people. Its first
	// section is the answer, and one of its tables is named human.Summary.
	Document() *human.Document
	// JSON returns the value that is written as JSON.
	JSON() any
}

// reportName begins the names of the files of most reports, also those of a run.
const reportName = "report"

// Output returns content in the standard formats, and as the files report.html, report.csv,
// report-summary.csv, and report.md with its images. dir is the experiment's folder, or "".
// others names the tables that the document may have besides its summary.
func Output(c Content, dir string, others ...string) output.Report {
	return output.Report{
		Name:     reportName,
		Tables:   append([]string{human.Summary}, others...),
		Document: func(view output.View) *human.Document { return Finish(c.Document(), view, dir) },
		Exports: []output.Export{
			{Format: output.JSON, Write: func(w io.Writer) error { return json.NewEncoder(w).Encode(c.JSON()) }},
		},
	}
}

// Finish prepares a document for a terminal, if the folder dir keeps the whole report: its
// charts and titled tables become details, and it ends with the paths of its files.
func Finish(doc *human.Document, view output.View, dir string) *human.Document {
	if view.Medium != human.OnTerminal || dir == "" {
		return doc
	}
	doc.More = ""
	doc.Notices = tables.ForScreen(doc.Notices, view.Height)
	for i, s := range doc.Sections {
		if len(s.Charts) > 0 || (s.Title != "" && len(s.Lead) == 0) {
			doc.Sections[i].Role = human.Detail
		}
	}
	doc.Closing = tables.Closing(dir, rundir.Page(dir, report.FileHTML))
	if view.Height == 0 { // no detail is left out
		doc.Closing = doc.Closing[len(doc.Closing)-1:]
	}
	return doc
}

// HasFiles reports whether Publish can store a report.
func HasFiles(r Report) bool { return r.Output().Name != "" }

// Publish writes the files of a report into a folder. They can be made again from the
// records at any time.
func Publish(dir string, r Report) error {
	files, failed := r.Output().Files()
	for _, file := range files {
		failed = errors.Join(failed, results.WriteFile(filepath.Join(dir, file.Name), file.Content))
	}
	if failed != nil {
		return fmt.Errorf("report files: %w", failed)
	}
	return nil
}
