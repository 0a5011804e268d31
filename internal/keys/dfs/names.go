// Package dfs finds the files of Dragonfly's snapshots, and checks that they belong
// together. A snapshot consists of NAME-summary.dfs, which stands for all of it, and a
// numbered file for each thread: NAME-0000.dfs and so on. Package rdb reads their content.
//
// It never chooses among several snapshots: package backupfiles does.
package dfs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// FileName matches the end of the name of a snapshot's file. Dragonfly adds .tmp while it
// writes the file, and a backup may have compressed it.
var FileName = regexp.MustCompile(`-(summary|\d{4})(\.dfs(?:\.(?:tmp|gz|zst|xz|bz2|lz4))?)$`)

const summaryPart = "summary"

// snapshot is what the paths of a snapshot's files have in common.
type snapshot struct{ stem, extension string }

// parse returns the snapshot of a file, and the part of its name that differs from the
// other files. The part is "" if the name is not that of a snapshot's file.
func parse(path string) (s snapshot, part string) {
	path = filepath.Clean(path)
	m := FileName.FindStringSubmatch(path)
	if m == nil {
		return snapshot{}, ""
	}
	return snapshot{strings.TrimSuffix(path, m[0]), m[2]}, m[1]
}

func (s snapshot) summary() string    { return s.stem + "-" + summaryPart + s.extension }
func (s snapshot) shard(i int) string { return fmt.Sprintf("%s-%04d%s", s.stem, i, s.extension) }
func (s snapshot) folder() string     { return filepath.Dir(s.summary()) }
func (s snapshot) unfinished() bool   { return strings.HasSuffix(s.extension, ".tmp") }

// numbered returns the numbered files that exist, in their order.
func (s snapshot) numbered() ([]string, error) {
	files, err := filesIn(s.folder())
	return slices.DeleteFunc(files, func(path string) bool {
		own, part := parse(path)
		return own != s || part == summaryPart
	}), err
}

// filesIn returns the files of all snapshots in a folder, sorted by name.
func filesIn(folder string) (files []string, err error) {
	entries, err := os.ReadDir(folder)
	for _, entry := range entries {
		if FileName.MatchString(entry.Name()) && !strings.HasPrefix(entry.Name(), "._") { // macOS adds those to copies
			files = append(files, filepath.Join(folder, entry.Name()))
		}
	}
	return files, err
}

func isRDB(path string) bool { return filepath.Ext(path) == ".rdb" }

// IsSummary reports whether a path has the name of a summary.
func IsSummary(path string) bool {
	_, part := parse(path)
	return part == summaryPart
}

// Shards returns the numbered files that a summary stands for, and nil for any other path.
func Shards(path string) []string {
	s, part := parse(path)
	if part != summaryPart {
		return nil
	}
	files, _ := s.numbered() // reading reports errors
	return files
}

// ShardBytes returns the size of the Shards of a path.
func ShardBytes(path string) (bytes int64) {
	for _, file := range Shards(path) {
		if info, err := os.Stat(file); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}

// Group replaces the files of each snapshot by its summary, in a list such as a folder or a
// shell's pattern gives. It drops unfinished snapshots, and keeps other inputs.
func Group(inputs []string) (grouped []string, err error) {
	listed := map[snapshot][]string{}
	saves := map[string][]string{} // the finished snapshots and RDB files of each folder
	for _, path := range inputs {
		s, part := parse(path)
		if part != "" {
			listed[s] = append(listed[s], filepath.Clean(path))
			path = s.summary()
		}
		if (len(listed[s]) == 1 && !s.unfinished()) || isRDB(path) {
			saves[filepath.Dir(path)] = append(saves[filepath.Dir(path)], path)
		}
	}
	for _, path := range inputs {
		s, part := parse(path)
		switch {
		case part == "":
			grouped = append(grouped, path)
		case s.unfinished() && len(saves[s.folder()]) == 0:
			return nil, fmt.Errorf("%s: Dragonfly has not finished this snapshot: wait for the save to end, or save again", path)
		case s.unfinished():
		case listed[s] != nil:
			own, err := s.standingFor(listed[s])
			if err != nil {
				return nil, err
			}
			grouped = append(grouped, own...)
			delete(listed, s)
		}
	}
	return grouped, nil
}

// standingFor returns the inputs for some files of the snapshot: the summary, unless they
// are a choice of its threads.
func (s snapshot) standingFor(files []string) ([]string, error) {
	all, _ := s.numbered() // reading reports errors
	_, err := os.Stat(s.summary())
	switch {
	case slices.Contains(files, s.summary()), err == nil && slices.Equal(all, slices.Sorted(slices.Values(files))):
		return []string{s.summary()}, nil
	case err != nil && len(files) > 1:
		return nil, fmt.Errorf("the snapshot is incomplete: %s is missing, which says how many files it has; put it next to them", s.summary())
	}
	return files, nil
}
