package migrate

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/results/tables"
	"slotbench/workloads"
)

// Report holds a row for each run.
type Report struct {
	Rows    []tables.Move
	Notices notice.List
	dir     string
}

// Output implements experiment.Report. Without rows it is empty.
func (r *Report) Output() output.Report {
	if len(r.Rows) == 0 {
		return output.Report{}
	}
	out := experiment.Output(r, r.dir)
	out.Document = func(view output.View) *human.Document { return experiment.Finish(r.document(view), view, r.dir) }
	return out
}

// CSV implements experiment.Content.
func (r *Report) CSV(w io.Writer) error {
	return output.WriteRows(w, lists.Map(r.Rows, func(m tables.Move) tables.MigrationRow { return m.MigrationRow }))
}

// JSON implements experiment.Content.
func (r *Report) JSON() any {
	return lists.Map(r.Rows, func(m tables.Move) tables.Move {
		m.Notices = notice.Merge(m.Failure(), m.Notices)
		return m
	})
}

// Reader makes the rows again from the workloads and records in a folder. A run
// that never began has no record, and therefore no row.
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
	runs, err := rundir.ReadRuns(runFolders(dir))
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(runs, func(a, b compare.Run) int { return a.Record.Started.Compare(b.Record.Started) })
	found := &Report{dir: dir}
	var points []compare.Side
	for _, run := range runs {
		spec, err := workloads.Load(filepath.Join(run.Path, workloadFile))
		if err != nil {
			return nil, app.Usage(err)
		}
		planned, ok := rowOf(spec)
		if !ok {
			return nil, app.Usagef("%s is no run of loadgen migrate: name the folders of the runs themselves", run.Path)
		}
		row := tables.Move{MigrationRow: planned}
		row.Target = strings.Join(append([]string{run.Record.Config.Target}, run.Record.Config.SystemFlags...), " ")
		row.Fill(run.Record)
		found.Rows = append(found.Rows, row)
		points = append(points, compare.Side{Name: pointName(row.Target, row.Strategy, row.Keys), Runs: []compare.Run{run}})
	}
	found.Notices = compare.RunNotices(points)
	return found, nil
}
