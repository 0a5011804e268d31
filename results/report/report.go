// Package report writes run records for people and scripts: as a terminal table,
// an HTML page, Markdown with pictures, CSV, JSON, and in the formats of other
// tools. Its only input is the record; it reads no file and no clock, and
// measures nothing.
package report

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/bycommand"
	"slotbench/results/overtime"
	"slotbench/results/tables"
)

// Options selects the appearance of a report. The zero value means plain text
// without line wrapping.
type Options struct {
	Width int  // terminal width in columns, at which text wraps; 0: no wrapping
	Color bool // with ANSI escapes
	// Height is the number of rows of a terminal that a summary should fit.
	// Details are left out for that. With 0, nothing is left out.
	Height int
	Path   string // path of the record; "": not mentioned
	Page   string // path of the HTML page of the record; "": there is none
}

// The formats that Write supports.
const (
	FormatEvents  = "csv-events" // CSV with a line for each event
	FormatNodes   = "csv-nodes"  // CSV with a line for each node
	FormatOps     = "csv-operations"
	FormatMetrics = "csv-metrics"   // CSV with a line for each figure
	FormatSeries  = "csv-intervals" // CSV with a line for each interval of time
	FormatMemtier = "memtier"
	FormatRedis   = "redis-benchmark"
	FormatHGRM    = "hgrm"
	FormatHDRLog  = "hdrlog"
)

// runTableNames lists the tables that a run may have as CSV.
var runTableNames = []string{
	human.Summary, tables.SheetName, "latency", "migrations", "stages", "phases", "deliveries", "replicas", "stalls", "account", "skew", "agents",
	gate.TableName, bycommand.IterationsName, rolesName, overtime.NodesName, bycommand.OutcomesName, migrationNodesName,
}

// runsOutput returns records in all formats, with a path for each. Only a page, CSV
// and the exports can show more than the first record.
func runsOutput(records []*results.Record, paths []string, o Options) output.Report {
	together := func(write func(io.Writer, ...*results.Record) error) func(io.Writer) error {
		return func(w io.Writer) error { return write(w, records...) }
	}
	each := func(write func(io.Writer, *results.Record) error) func(io.Writer) error {
		return func(w io.Writer) error {
			for _, rec := range records {
				if err := write(w, rec); err != nil {
					return err
				}
			}
			return nil
		}
	}
	return output.Report{
		Name:   "report",
		Tables: runTableNames,
		Document: func(view output.View) *human.Document {
			o := Options{Width: view.Width, Path: paths[0], Page: o.Page} // only a terminal has a width
			switch view.Medium {
			case human.InCSV:
				return runsTables(records, paths)
			case human.OnPage:
				return runsPage(records, paths)
			case human.InMarkdownFiles:
				return withPictures(runDocument(records[0], o), records[0])
			}
			return runDocument(records[0], o)
		},
		Exports: []output.Export{
			{Format: FormatEvents, Write: together(EventsCSV)},
			{Format: FormatNodes, Write: together(NodesCSV)},
			{Format: FormatOps, Write: func(w io.Writer) error { return runsHeadline(records, paths...).operationsCSV(w) }},
			{Format: FormatMetrics, Write: together(MetricsCSV)},
			{Format: FormatSeries, Write: together(IntervalsCSV)},
			{Format: output.JSON, Write: each(JSON)},
			{Format: FormatMemtier, File: FileMemtier, Write: each(Memtier)},
			{Format: FormatRedis, File: FileRedis, Write: each(RedisBenchmarkCSV)},
			{Format: FormatHGRM, Write: each(HGRM)},
			{Format: FormatHDRLog, Write: each(HDRLog)},
		},
	}
}

// RunOutput returns the report of a run in AllFormats.
func RunOutput(rec *results.Record) output.Report {
	return runsOutput([]*results.Record{rec}, []string{""}, Options{})
}

// AllFormats returns the formats of a run, also the tables that only some records have, such as csv-phases.
func AllFormats() []string { return runsOutput(nil, nil, Options{}).Formats() }

// CheckFormat returns an error if Write does not support the format.
func CheckFormat(format string) error { return output.Check(format, AllFormats()) }

// Write writes the record in one of AllFormats.
func Write(w io.Writer, format string, rec *results.Record, o Options) error {
	if err := CheckFormat(format); err != nil {
		return err
	}
	return runsOutput([]*results.Record{rec}, []string{o.Path}, o).Write(w, format, o.style())
}

// WriteRuns is like Write for several records. CSV has one header for all, and the formats
// for people begin with a table of all; in the others, one record follows the other.
// paths replaces the Path of the options, and may be shorter than records.
func WriteRuns(w io.Writer, format string, records []*results.Record, paths []string, o Options) error {
	for _, rec := range records {
		if rec.Verdict.Status != "" && format == output.JSON { // a record of another program may have no verdict
			assess.Fill(rec) // a stored record may lack its figures
		}
	}
	if len(records) == 0 {
		return errors.New("no record to report")
	}
	paths = slices.Concat(paths, make([]string, len(records)))
	if len(records) == 1 || (format != output.Table && format != output.Markdown) {
		return runsOutput(records, paths, o).Write(w, format, o.style())
	}
	if format == output.Markdown {
		doc := runsOverview(records, paths, 0, whole)
		for i, rec := range records {
			doc.Chapters = append(doc.Chapters, runDocument(rec, Options{Path: paths[i]}))
		}
		return doc.Markdown(w)
	}
	if o.Height > 0 { // the reports would push the table off the screen
		return writeScreen(w, nil, o, func(room squeeze) *human.Document {
			doc := runsOverview(records, paths, o.Width, room)
			doc.Sections = append(doc.Sections, human.Section{Notes: human.Say("The report of each run: --format table")})
			return doc
		})
	}
	if err := runsOverview(records, paths, o.Width, whole).Terminal(w, o.style()); err != nil {
		return err
	}
	for i, rec := range records {
		if _, err := io.WriteString(w, "\n"); err != nil {
			return err
		}
		o.Path = paths[i]
		if err := Write(w, format, rec, o); err != nil {
			return err
		}
	}
	return nil
}

// style returns the style of documents on a terminal.
func (o Options) style() human.Style {
	return human.Style{Width: o.Width, Color: o.Color, Height: o.Height}
}

// writeJSON writes a value as indented JSON. Errors are prefixed with the
// argument what.
func writeJSON(w io.Writer, what string, value any) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(value); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// Table writes the report for a terminal.
func Table(w io.Writer, rec *results.Record, o Options) error {
	return Write(w, output.Table, rec, o)
}

// JSON writes the content of run.json.
func JSON(w io.Writer, rec *results.Record) error {
	text, err := results.Marshal(rec)
	if err != nil {
		return err
	}
	if rec.Unfinished {
		return writeUnfinished(w, text)
	}
	_, err = w.Write(text)
	return err
}
