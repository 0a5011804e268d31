package main

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/results/report"
	"slotbench/results/tables"
)

// offerFormats gives --format its help and the values that shells complete. The manual
// lists the tables, which are too many for the help.
func offerFormats(f *pflag.FlagSet, formats []string) {
	named := slices.DeleteFunc(slices.Clone(formats), func(format string) bool {
		return strings.HasPrefix(format, "csv-") && format != output.CSVSummary && format != "csv-"+tables.SheetName
	})
	f.Lookup("format").Usage = "format of the report on stdout: " + human.Enumerate(named, "or")
	if len(named) < len(formats) {
		f.Lookup("format").Usage += "; more in loadgen help reports"
	}
	cli.SetChoices(f, "format", formats...)
}

func newReport(p *program) *cobra.Command {
	var format string
	var files bool
	cmd := &cobra.Command{
		Use:   "report [RUN…]",
		Short: "Print the report of recorded runs",
		Example: `  # one run; without a folder, the latest in ./runs
  loadgen report runs/20260102-150405-mixed
  loadgen report runs --format markdown    # all runs in a folder, side by side

  # CSV with one line per run or compared system, node, operation or event
  loadgen report --format csv-summary runs
  loadgen report --format csv-nodes runs/*

  # one HTML page, which needs no network; it shows several runs side by side
  loadgen report --format html runs/20260102-150405-mixed > report.html
  loadgen report --format html runs/* > runs.html

  # formats of other tools: memtier (JSON), redis-benchmark (CSV), hgrm and
  # hdrlog (HdrHistogram)
  loadgen report --format memtier runs/20260102-150405-mixed

  # write all formats as files next to the record
  loadgen report --files runs/20260102-150405-mixed

  # the report of versus, sweep, capacity, rehearse, migrate or operate again
  loadgen report runs/20260102-150405-migrate`,
		RunE: func(_ *cobra.Command, args []string) error {
			collects := (format == output.CSVSummary || format == "csv-"+tables.SheetName) && !files
			if suite := versus.WholeSuite(args); suite != "" && !collects { // only a suite shows several comparisons in one report
				args = []string{suite}
			}
			args, err := reportedPaths(p, args)
			if err != nil {
				return err
			}
			rows := p.screenRows
			p.screenRows = 0 // summaries name this command for the whole report
			if collects {
				if args, err = testFolders(p, args); err != nil {
					return err
				}
			}
			if reader := readerOf(args[0]); reader != nil && len(args) == 1 {
				return reportExperiment(p, reader, args[0], format, files)
			}
			table, _ := strings.CutPrefix(format, "csv-")
			if collects && slices.ContainsFunc(args, versus.Reader.Holds) {
				return reportSystems(p, args, table)
			}
			args = withoutExperiments(p, args)
			if err := cmp.Or(checkFormat(format, report.AllFormats()...), checkRuns(args)); err != nil {
				return err
			}
			if !files && len(args) > 1 && slices.Contains(singleRunFormats, format) {
				return app.Usagef("--format %s holds one run, but %d were given: name only one", format, len(args))
			}
			runs, err := rundir.ReadRuns(args, p.progress.Watch) // read all records first, to print nothing if one of them is invalid
			if err != nil {
				return err
			}
			if files {
				return reportFiles(p, runs)
			}
			if len(runs) > 1 {
				p.screenRows = rows
			}
			return reportRuns(p, format, runs)
		},
	}
	cmd.Flags().StringVar(&format, "format", output.Table, "")
	offerFormats(cmd.Flags(), report.AllFormats())
	cmd.Flags().BoolVar(&files, "files", false, "write all formats as files into the runs' folders, and print only the paths of the pages")
	cmd.Flags().Bool("details", false, "print all details, also of several runs on a low screen")
	return cmd
}

// reportedPaths replaces no path by the latest result, and parent folders by the results in
// them. Next to a run, as runs/* may match it, a parent folder stays: see withoutExperiments.
func reportedPaths(p *program, args []string) (paths []string, err error) {
	if len(args) == 0 {
		all := rundir.Below(rundir.Runs, holdsResult)
		if len(all) == 0 {
			return nil, app.Usagef("there is no run in ./%s: name the folders of runs, or make one with loadgen run", rundir.Runs)
		}
		latest := rundir.Latest(all)
		p.progress.Note("the latest result is " + human.Clean(latest))
		return []string{latest}, nil
	}
	args = versus.WithoutSuiteFiles(args)
	for _, path := range args {
		below := resultsIn(path)
		if holdsResult(path) || len(below) == 0 {
			return args, nil
		}
		paths = append(paths, below...)
	}
	for _, path := range args {
		for _, left := range rundir.Below(path, func(dir string) bool { return holdsResults(dir) && !slices.Contains(paths, dir) }) {
			p.progress.Note(human.Clean(left) + " is a folder of runs, and is left out: name it for its report")
		}
	}
	return paths, nil
}

// resultsIn returns the runs and experiments in a folder. Suites count only if it has nothing else.
func resultsIn(dir string) []string {
	all := rundir.Below(dir, holdsResult)
	if others := lists.Where(all, func(path string) bool { return !versus.SuiteReader.Holds(path) }); len(others) > 0 {
		return others
	}
	return all
}

// holdsResults reports whether a folder has runs or experiments in its subfolders.
func holdsResults(dir string) bool { return len(rundir.Below(dir, holdsResult)) > 0 }

// testFolders replaces each suite among some paths by its comparisons. Collected rows have
// the same columns, whether or not they are of a suite.
func testFolders(p *program, paths []string) (folders []string, err error) {
	for _, path := range paths {
		if !versus.SuiteReader.Holds(path) {
			folders = append(folders, path)
			continue
		}
		tests, warnings, err := versus.TestFolders(path)
		if err != nil {
			return nil, err
		}
		for _, text := range warnings.Texts() {
			p.progress.Note(human.Clean(text))
		}
		folders = append(folders, tests...)
	}
	return folders, nil
}

// holdsResult reports whether a folder holds a run or an experiment.
func holdsResult(dir string) bool { return rundir.HoldsRun(dir) || readerOf(dir) != nil }

// readerOf returns the reader of the experiment in a folder, or nil if the folder
// holds a single run or no experiment.
func readerOf(dir string) *experiment.Reader {
	if rundir.IsFile(filepath.Join(dir, results.RunFile)) {
		return nil
	}
	return lists.Find(readers, func(r *experiment.Reader) bool { return r.Holds(dir) })
}

// checkOut returns an error if the folder of --out holds a run, or an experiment of
// another kind than own. The new report would replace theirs.
func checkOut(out string, own experiment.Reader) error {
	if out == "" || own.Holds(out) || !rundir.IsFile(filepath.Join(out, results.RunFile)) && readerOf(out) == nil {
		return nil
	}
	return app.Usagef("--out %s holds a run or another kind of experiment, whose report would be replaced: choose another folder", out)
}

// withoutExperiments leaves out the experiments and folders of runs that a pattern such as
// runs/* has matched besides runs, and says so.
func withoutExperiments(p *program, paths []string) (runs []string) {
	if !slices.ContainsFunc(paths, func(path string) bool { return readerOf(path) == nil && !holdsRuns(path) }) {
		return paths
	}
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return isLeftOut(p, path) })
}

// isLeftOut reports whether a folder holds an experiment or several runs, and says so.
func isLeftOut(p *program, path string) bool {
	switch {
	case readerOf(path) != nil:
		p.progress.Note(human.Clean(path) + " holds an experiment, and is left out: name it alone for its report")
	case holdsRuns(path):
		p.progress.Note(human.Clean(path + " is a folder of runs, and is left out: add " + filepath.Join(path, "*")))
	default:
		return false
	}
	return true
}

// holdsRuns reports whether a folder is no run, but has runs in its subfolders.
func holdsRuns(path string) bool {
	return !rundir.HoldsRun(path) && len(rundir.Below(path, rundir.HoldsRun)) > 0
}

// checkRuns returns an error for a folder that holds several runs instead of one.
func checkRuns(paths []string) error {
	for _, path := range paths {
		switch {
		case readerOf(path) != nil:
			return app.Usagef("%s holds an experiment, not a run: name it alone, or leave it out", path)
		case holdsRuns(path):
			return app.Usagef("%s is a folder of runs: name them, as in %s", path, filepath.Join(path, "*"))
		}
	}
	return nil
}

// reportExperiment prints the report of the experiment in a folder, or writes its
// files again.
func reportExperiment(p *program, reader *experiment.Reader, dir, format string, files bool) error {
	found, err := reader.Read(dir)
	if err != nil {
		return err
	}
	if err := checkFormat(format, found.Output().Formats()...); err != nil {
		return err
	}
	if !files {
		return p.write(found, format)
	}
	if err := experiment.Publish(dir, found); err != nil {
		return err
	}
	_, err = fmt.Fprintln(p.stdout, filepath.Join(dir, found.Output().Name+".html"))
	return err
}

// write prints the report of an experiment.
func (p *program) write(found experiment.Report, format string) error {
	style := human.StyleOf(p.stdout)
	style.Height = p.screenRows
	return found.Output().Write(p.stdout, format, style)
}

// singleRunFormats lists the formats that can't show several runs.
var singleRunFormats = []string{report.FormatMemtier, report.FormatRedis, report.FormatHGRM, report.FormatHDRLog}

// reportFiles writes the report files of runs. It puts them next to the record
// of each run.
func reportFiles(p *program, runs []compare.Run) error {
	for _, run := range runs {
		dir := run.Path
		if rundir.IsFile(dir) {
			dir = filepath.Dir(dir)
		}
		if err := rundir.WriteFiles(dir, run.Record); err != nil {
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
	return report.WriteRuns(p.stdout, format, records, paths, p.screenOptions(""))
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

// screenOptions is like reportOptions for stdout, but leaves out details that do not fit the screen.
func (p *program) screenOptions(path string) report.Options {
	o := reportOptions(p.stdout, path)
	o.Height = p.screenRows
	return o
}

// checkFormat returns an error if --format is not one of the known formats.
func checkFormat(format string, known ...string) error {
	if err := output.Check(format, known); err != nil {
		return app.Usagef("--%w", err)
	}
	return nil
}
