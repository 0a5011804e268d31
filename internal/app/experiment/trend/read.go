package trend

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"slotbench/internal/app"
	"slotbench/internal/app/run/rundir"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// MaxRuns is the largest number of runs in a history.
const MaxRuns = 10_000

// Stored is the runs that were found.
type Stored struct {
	Runs       []compare.Run // the oldest first
	Unreadable []Unreadable
}

// Unreadable is a folder whose record is missing or damaged.
type Unreadable struct {
	Path string `json:"path"`
	Why  string `json:"why"`
	// Older is true if its name shows that a readable run came after it.
	Older bool `json:"older"`
}

// Read reads the runs that words name: runs, folders of runs, or patterns for them. A
// run that is named twice counts once. progress is told the share that is read.
func Read(ctx context.Context, words []string, progress func(share float64)) (Stored, error) {
	paths, err := runPaths(words)
	if err != nil {
		return Stored{}, err
	}
	records := make([]*results.Record, len(paths))
	failures := make([]error, len(paths))
	var readers errgroup.Group
	readers.SetLimit(runtime.GOMAXPROCS(0))
	var lock sync.Mutex
	done := 0
	for i, path := range paths {
		readers.Go(func() error {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			records[i], failures[i] = results.ReadBrief(path)
			if failures[i] == nil && assess.NeedsWhole(records[i]) {
				records[i], failures[i] = results.ReadRun(path)
			}
			lock.Lock()
			defer lock.Unlock()
			done++
			progress(float64(done) / float64(len(paths)))
			return nil
		})
	}
	if err := readers.Wait(); err != nil {
		return Stored{}, err
	}
	return collect(paths, records, failures)
}

// collect puts the runs in the order of time, and drops copies.
func collect(paths []string, records []*results.Record, failures []error) (s Stored, err error) {
	for i, rec := range records {
		if rec != nil {
			s.Runs = append(s.Runs, compare.Run{Path: paths[i], Record: rec})
		}
	}
	if len(s.Runs) == 0 {
		return s, app.Usagef("no run can be read: %w", failures[0])
	}
	slices.SortStableFunc(s.Runs, func(a, b compare.Run) int { return a.Record.Started.Compare(b.Record.Started) })
	s.Runs = slices.CompactFunc(s.Runs, func(a, b compare.Run) bool { return sameRun(a.Record, b.Record) })
	for i, failure := range failures {
		if failure == nil {
			continue
		}
		why := strings.TrimPrefix(failure.Error(), "run record "+filepath.Join(paths[i], results.RunFile)+": ")
		if errors.Is(failure, os.ErrNotExist) {
			why = "it has no " + results.RunFile
		}
		s.Unreadable = append(s.Unreadable, Unreadable{Path: paths[i], Why: why, Older: isOlder(paths[i], s.Runs)})
	}
	return s, nil
}

func sameRun(a, b *results.Record) bool {
	return a.Started.Equal(b.Started) && a.Name == b.Name && a.Config.Target == b.Config.Target && a.Totals.Response == b.Totals.Response
}

// isOlder reports whether the names of the runs beside a folder follow their times, and
// the folder's name comes before the last of them.
func isOlder(path string, runs []compare.Run) bool {
	var names []string
	for _, run := range runs {
		if filepath.Dir(run.Path) == filepath.Dir(path) {
			names = append(names, run.Path)
		}
	}
	byNumber := func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) } // build-9, build-10
	for _, order := range []func(a, b string) int{strings.Compare, byNumber} {
		if len(names) > 0 && slices.IsSortedFunc(names, order) {
			return order(path, names[len(names)-1]) < 0
		}
	}
	return false
}

// runPaths returns the runs that words name, and the folders that should hold one.
func runPaths(words []string) (paths []string, err error) {
	for _, word := range words {
		matches := []string{word}
		if _, err := os.Stat(word); err != nil {
			if matches, _ = filepath.Glob(word); len(matches) == 0 {
				return nil, app.Usagef("no run %s: %w", word, err)
			}
		}
		for _, match := range matches {
			if paths = appendRuns(paths, filepath.Clean(match), maxDepth); len(paths) > MaxRuns {
				return nil, app.Usagef("more than %d runs: name only the recent ones", MaxRuns)
			}
		}
	}
	if len(paths) == 0 {
		return nil, app.Usagef("%s: neither a run (no %s) nor a folder of runs", words[0], results.RunFile)
	}
	slices.Sort(paths)
	return slices.Compact(paths), nil
}

// maxDepth is how many folders deep runs are looked for.
const maxDepth = 3

// appendRuns appends the runs at or below a path. Those include the previous records that
// --out has moved into subfolders. Other files and trend's own folder are passed over,
// since a pattern such as nightly/* matches them too.
func appendRuns(paths []string, path string, depth int) []string {
	if rundir.IsFile(path) {
		if filepath.Base(path) == results.RunFile || filepath.Ext(path) == ".json" && isRecord(path) {
			return append(paths, path)
		}
		return paths
	}
	before := len(paths)
	entries, _ := os.ReadDir(path) // reading its record will say what is wrong
	for _, entry := range entries {
		switch name := entry.Name(); {
		case name == results.RunFile:
			paths = append(paths, path)
		case depth > 0 && len(paths) <= MaxRuns && !entry.Type().IsRegular() && !strings.HasPrefix(name, "."):
			paths = appendRuns(paths, filepath.Join(path, name), depth-1)
		}
	}
	if len(paths) == before && !Reader.Holds(path) {
		return append(paths, path)
	}
	return paths
}

func isRecord(path string) bool {
	rec, err := results.ReadBrief(path)
	return err == nil && rec.Verdict.Status != ""
}
