package rundir

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"slotbench/internal/app"
	"slotbench/internal/text/live"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/results/report"
)

// OrderFile is the file in a comparison's folder that lists the runs of each side.
const OrderFile = "order.json"

// WriteRun writes a record into a folder, after it has moved an older one aside.
func WriteRun(dir string, record *results.Record, note func(text string)) error {
	return errors.Join(MoveAside(dir, results.RunFile, note), results.WriteRun(dir, record))
}

// WriteFiles writes the report files of a record into a run's folder. The user
// can create these files again from the record at any time.
func WriteFiles(dir string, record *results.Record) error {
	files, failed := report.Files(record, filepath.Join(dir, results.RunFile))
	errs := []error{failed}
	for _, f := range files {
		if err := results.WriteFile(filepath.Join(dir, f.Name), f.Content); err != nil {
			errs = append(errs, fmt.Errorf("report file: %w", err)) // try the other files too, since a smaller one may still fit on the disk
		}
	}
	return errors.Join(errs...)
}

// ReadRuns reads the records of runs. watch may be nil.
func ReadRuns(paths []string, watch live.Watcher) ([]compare.Run, error) {
	var read atomic.Int64
	defer watch.Begin(func() live.Status { return live.Items("reading", int(read.Load()), len(paths), "run") })()
	runs := make([]compare.Run, len(paths))
	for i, path := range paths {
		record, err := readRun(path)
		if err != nil {
			return nil, app.Usage(err)
		}
		runs[i] = compare.Run{Path: path, Record: record}
		read.Add(1)
	}
	return runs, nil
}

// ReadJSON reads a file that WriteJSON has written.
func ReadJSON(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return app.Usage(err)
	}
	if err := json.Unmarshal(text, into); err != nil {
		return app.Usagef("%s: %w", path, err)
	}
	return nil
}
