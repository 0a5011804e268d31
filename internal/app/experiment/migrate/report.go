package migrate

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// Report holds a comparison for each size.
type Report struct {
	sizes []sized
	rows  []row // system by system, and each size by size
	dir   string
}

// sized is the comparison of one size.
type sized struct {
	shape
	*versus.Report
}

// harmOf says what has failed in the whole runs of a side, or returns "". Requests that fail during a move are a result.
func harmOf(side compare.Side) (why string) {
	for _, run := range side.Runs {
		if run.Record.Partial == "" {
			why = cmp.Or(why, assess.Run(run.Record).WithoutRequestErrors().Failure())
		}
	}
	return why
}

// add adds the comparison of a size. It returns an error for the moves that failed, or lost keys, in runs that went on.
func (r *Report) add(size shape, compared *versus.Report) (failed error) {
	r.sizes = append(r.sizes, sized{size, compared})
	for i, row := range rowsOf(size, compared) {
		side := compared.Sides[i]
		if why := cmp.Or(row.Error, harmOf(side)); why != "" && side.Failure == "" {
			failed = errors.Join(failed, fmt.Errorf("%s, %s: %s", side.Name, size, why))
		}
		at := len(r.rows)
		for j, earlier := range r.rows {
			if earlier.Target == row.Target {
				at = j + 1
			}
		}
		r.rows = slices.Insert(r.rows, at, row)
	}
	return failed
}

// Gates returns the outcomes of the gates for all sizes.
func (r *Report) Gates() (all []gate.Result) {
	for _, size := range r.sizes {
		if size.Comparison == nil {
			continue
		}
		for _, outcome := range size.Comparison.Gates {
			if len(r.sizes) > 1 {
				outcome.Side = strings.TrimPrefix(outcome.Side+", "+human.Counted(size.keys, "key"), ", ")
			}
			all = append(all, outcome)
		}
	}
	return all
}

// Output implements experiment.Report. Without rows it is empty.
func (r *Report) Output() output.Report {
	if len(r.rows) == 0 {
		return output.Report{}
	}
	out := experiment.Output(r, r.dir, tables.SheetName)
	out.Document = func(view output.View) *human.Document { return experiment.Finish(r.document(view), view, r.dir) }
	return out
}

// Reader makes the comparisons again from the workloads and records in a folder.
var Reader = experiment.Reader{
	Holds: func(dir string) bool { return len(runFolders(dir)) > 0 },
	Read:  read,
}

// runFolders returns the folders in dir that hold a record and its workload.
func runFolders(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // what cannot be read holds no experiment
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if rundir.IsFile(filepath.Join(path, workloadFile)) && rundir.IsFile(filepath.Join(path, results.RunFile)) {
			paths = append(paths, path)
		}
	}
	return paths
}

func read(dir string) (experiment.Report, error) {
	runs, err := rundir.ReadRuns(runFolders(dir), nil)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(runs, func(a, b compare.Run) int { return a.Record.Started.Compare(b.Record.Started) })
	var sizes []shape
	runsOf := map[shape][]compare.Run{}
	for _, run := range runs {
		size, err := readShape(run.Path)
		if err != nil {
			return nil, err
		}
		if runsOf[size] == nil {
			sizes = append(sizes, size)
		}
		runsOf[size] = append(runsOf[size], run)
	}
	found := &Report{dir: dir}
	for _, size := range sizes {
		compared, err := readComparison(dir, size, runsOf[size])
		if err != nil {
			return nil, err
		}
		_ = found.add(size, compared) // the rows show what has failed
	}
	return found, nil
}

// readComparison returns the comparison of all runs of a size. Each run is a side of its own,
// unless a stored comparison has them all: there may be none, and commands may share a folder.
func readComparison(dir string, size shape, runs []compare.Run) (*versus.Report, error) {
	if versus.HoldsPart(dir, size.label()) {
		stored, err := versus.ReadPart(dir, size.label(), migrationTime)
		switch {
		case errors.Is(err, fs.ErrNotExist): // the user has removed one of its runs
		case err != nil:
			return nil, err
		case lists.SumOf(stored.Sides, func(s compare.Side) int { return len(s.Runs) }) == len(runs):
			return stored, nil
		}
	}
	sides := lists.Map(runs, func(run compare.Run) compare.Side {
		run.Record = firstMove(run.Record)
		var row moveCost
		row.Fill(run.Record)
		name := sideName(systemOf(run.Record), row.Strategy)
		return compare.Side{Name: name, Runs: []compare.Run{run}, Failure: shell.DropScript(row.Error)}
	})
	found := &versus.Report{Sides: versus.NumberSameNames(sides)}
	found.Comparison, found.Failed = compare.Compare(found.Sides, compare.Options{Primary: migrationTime})
	return found, nil
}
