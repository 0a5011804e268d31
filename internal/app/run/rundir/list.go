package rundir

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"time"

	"slotbench/results"
)

// HoldsRun reports whether a folder has the record of a run, or the intervals of one that has not ended.
func HoldsRun(dir string) bool {
	return IsFile(filepath.Join(dir, results.RunFile)) || IsFile(filepath.Join(dir, results.IntervalsFile))
}

// Below returns the paths in a folder for which keep is true, by name. A path that is no
// readable folder has none.
func Below(dir string, keep func(path string) bool) (paths []string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if path := filepath.Join(dir, entry.Name()); keep(path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// Latest returns the folder whose data was written last, and among equals the last by name.
func Latest(dirs []string) string {
	return slices.MaxFunc(dirs, func(a, b string) int { return cmp.Or(written(a).Compare(written(b)), cmp.Compare(a, b)) })
}

// written returns when the record in a folder was written, or else when the folder last changed.
func written(dir string) time.Time {
	for _, name := range []string{results.RunFile, results.IntervalsFile, "."} {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return info.ModTime()
		}
	}
	return time.Time{}
}
