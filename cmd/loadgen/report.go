package main

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/results/report"
)

// Output formats shared by several commands.
const (
	formatTable = report.FormatTable
	formatJSON  = report.FormatJSON
)

// formatUsage is the help text of --format.
var formatUsage = "format of the report on stdout: " + joinOr(report.Formats())

func newReport(p *program) *cobra.Command {
	var format string
	var files bool
	cmd := &cobra.Command{
		Use:   "report RUN…",
		Short: "Print the report of recorded runs",
		Example: `  loadgen report runs/20260102-150405-mixed
  # CSV with one line per run, node, operation or event
  loadgen report --format csv runs/*
  loadgen report --format csv-nodes runs/*

  # one HTML page, which needs no network; it shows several runs side by side
  loadgen report --format html runs/20260102-150405-mixed > report.html
  loadgen report --format html runs/* > runs.html

  # formats of other tools: memtier (JSON), redis-benchmark (CSV), hgrm and
  # hdrlog (HdrHistogram)
  loadgen report --format memtier runs/20260102-150405-mixed

  # write all formats as files beside the record
  loadgen report --files runs/20260102-150405-mixed`,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return misusef("report wants the folders of runs, such as runs/20260102-150405-mixed")
			}
			if err := checkFormat(format); err != nil {
				return err
			}
			if !files && len(args) > 1 && slices.Contains(singleRunFormats, format) {
				return misusef("--format %s holds one run, but %d were given: name only one", format, len(args))
			}
			runs, err := readRuns(args) // read all records first, to print nothing if one of them is invalid
			if err != nil {
				return err
			}
			if files {
				return reportFiles(p, runs)
			}
			return reportRuns(p, format, runs)
		},
	}
	cmd.Flags().StringVar(&format, "format", formatTable, formatUsage)
	cmd.Flags().BoolVar(&files, "files", false, "write all formats as files into the runs' folders, and print only the paths of the pages")
	return cmd
}

// singleRunFormats lists the formats that can't show several runs.
var singleRunFormats = []string{report.FormatMemtier, report.FormatRedis, report.FormatHGRM, report.FormatHDRLog}

// readRuns reads the records of runs.
func readRuns(paths []string) ([]compare.Run, error) {
	runs := make([]compare.Run, len(paths))
	for i, path := range paths {
		record, err := results.ReadRun(path)
		if err != nil {
			return nil, usageError{err}
		}
		runs[i] = compare.Run{Path: path, Record: record}
	}
	return runs, nil
}

// reportFiles writes the report files of runs. It puts them next to the record
// of each run.
func reportFiles(p *program, runs []compare.Run) error {
	for _, run := range runs {
		dir := run.Path
		if isFile(dir) {
			dir = filepath.Dir(dir)
		}
		if err := writeFiles(dir, run.Record); err != nil {
			return err
		}
		fmt.Fprintln(p.stdout, filepath.Join(dir, report.FileHTML))
	}
	return nil
}

// reportRuns prints the reports of runs.
func reportRuns(p *program, format string, runs []compare.Run) error {
	records := lists.Map(runs, func(r compare.Run) *results.Record { return r.Record })
	paths := lists.Map(runs, func(r compare.Run) string { return r.Path })
	switch format {
	case report.FormatCSV:
		return report.CSV(p.stdout, records...)
	case report.FormatEvents:
		return report.EventsCSV(p.stdout, records...)
	case report.FormatNodes:
		return report.NodesCSV(p.stdout, records...)
	case report.FormatOps:
		return report.OperationsCSV(p.stdout, records...)
	case report.FormatMetrics:
		return report.MetricsCSV(p.stdout, records...)
	case report.FormatSeries:
		return report.IntervalsCSV(p.stdout, records...)
	case report.FormatHTML:
		return report.HTML(p.stdout, records, paths)
	}
	for i, record := range records {
		if i > 0 && format != formatJSON {
			if _, err := io.WriteString(p.stdout, "\n"); err != nil {
				return err
			}
		}
		if err := writeReport(p.stdout, format, record, paths[i]); err != nil {
			return err
		}
	}
	return nil
}

func checkFormat(format string) error {
	if err := report.CheckFormat(format); err != nil {
		return misusef("--%w", err)
	}
	return nil
}

// writeReport writes the report of one record.
func writeReport(w io.Writer, format string, record *results.Record, path string) error {
	return report.Write(w, format, record, reportOptions(w, path))
}

// reportOptions returns options that make a report fit the terminal.
func reportOptions(w io.Writer, path string) report.Options {
	style := human.StyleOf(w)
	return report.Options{Path: path, Width: style.Width, Color: style.Color}
}

// writeFiles writes the report files of a record into a run's folder. The user
// can create these files again from the record at any time.
func writeFiles(dir string, record *results.Record) error {
	files, failed := report.Files(record, filepath.Join(dir, results.RunFile))
	errs := []error{failed}
	for _, f := range files {
		if err := results.WriteFile(filepath.Join(dir, f.Name), f.Content); err != nil {
			errs = append(errs, fmt.Errorf("report file: %w", err)) // try the other files too, since a smaller one may still fit on the disk
		}
	}
	return errors.Join(errs...)
}

// joinOr joins names into a phrase such as "a, b or c".
func joinOr(names []string) string {
	return strings.Join(names[:len(names)-1], ", ") + " or " + names[len(names)-1]
}

// checkTableFormat returns an error if --format is not one of the known formats.
func checkTableFormat(format string, known ...string) error {
	if slices.Contains(known, format) {
		return nil
	}
	return misusef("--format %q: want %s", format, joinOr(known))
}
