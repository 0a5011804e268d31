// Package experiment is the shape that all experiments of loadgen share:
//
//	systems × settings ──Grid──▶ points ──Runner.Run──▶ records ──Table──▶ rows ──▶ Report
//
// An Experiment lays out a Grid of points. For each point, a Table has the Runner make
// a run, and fills a row from its record. The rows are the Report. Run gives the
// experiment its folder, from which a Reader gets the report again. A report that
// describes its answer, charts and tables as Content gets every format from that.
//
// Package operate uses all of this, and is the one to imitate. The others differ:
//
//   - gossip only has points without a load, which Observe a system, and keeps no folder.
//   - versus needs no Table, because its rows are the records themselves, and it
//     stops at the first failure. In turns it decides as it goes how many runs to
//     make, so only its whole runs are a Grid. migrate is one such comparison for each size.
//   - sweep repeats all its points in rounds, and can go on after an interruption.
//   - capacity and calibrate have one point, whose loads depend on each other and
//     share one engine.Session. calibrate keeps a file in the user's cache.
//
// The package knows no experiment, no flag library and no terminal.
//
// # Adding an experiment
//
//  1. A package below this one declares its own rows and tables. Prepare and Measure fill the rows
//     with a [Table], and store them. The report has Document and JSON, and
//     its Output calls [Output]. The document has an Origin, its Notices, and a table named
//     human.Summary, whose columns go into docs/reference/reports.md. A [Reader] reads the rows again.
//  2. A file in cmd/loadgen imitates operate.go: it has the flags, and calls [Run] and p.write. Its
//     --target needs a row in targets.go. If it can load an existing server, it has an Outline for
//     --dry-run.
//  3. newRoot adds the command, and readers the Reader. reports_test.go then asks for a stored result.
package experiment

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"slotbench/internal/app/run"
	"slotbench/internal/app/run/rundir"
	"slotbench/results"
)

// Experiment is a question that takes several measurements. R is its report.
type Experiment[R Report] interface {
	// Prepare checks everything that can be checked before anything starts. It
	// returns the name for the experiment's folder, or "" if it keeps none.
	Prepare(*run.Runner) (name string, err error)
	// Measure makes the measurements, and keeps them in the runner's folder. After an
	// error it returns a report of what it has so far, or nil if there is nothing.
	Measure(context.Context, *Runner) (R, error)
}

// Reader reads the report of one kind of experiment from its folder.
type Reader struct {
	Holds func(dir string) bool
	Read  func(dir string) (Report, error)
}

// Run prepares an experiment and makes its measurements. out is the folder
// that the user has chosen, or "". It is claimed before the first measurement, and
// removed again if it stays empty. A report that has files is published there,
// unless that would replace the report of a run.
func Run[R Report](ctx context.Context, base *run.Runner, out string, e Experiment[R]) (found R, err error) {
	name, err := e.Prepare(base)
	if err != nil {
		return found, err
	}
	if ctx.Err() != nil {
		return found, context.Cause(ctx)
	}
	runner := &Runner{Runner: base}
	if name != "" {
		runner.Folder = rundir.Path(out, time.Now(), name)
		release, err := rundir.Claim(runner.Folder)
		if err != nil {
			return found, err
		}
		defer release()
	}
	defer runner.Progress.End()
	found, err = e.Measure(ctx, runner)
	var none R
	if any(found) != any(none) && HasFiles(found) && holdsRecords(runner.Folder) {
		if found.Output().Name == reportName && rundir.IsFile(filepath.Join(runner.Folder, results.RunFile)) {
			runner.Progress.Note(runner.Folder + " also holds a run, whose report stays: use --format html for the page of this experiment")
			return found, err
		}
		err = errors.Join(err, Publish(runner.Folder, found))
	}
	return found, err
}

// holdsRecords reports whether an experiment has left something in its folder.
func holdsRecords(dir string) bool {
	entries, _ := os.ReadDir(dir) // a folder that cannot be read gets no report either
	return len(entries) > 0
}

// HoldsFile returns a function for Reader.Holds that looks for the named file.
func HoldsFile(name string) func(dir string) bool {
	return func(dir string) bool { return rundir.IsFile(filepath.Join(dir, name)) }
}
