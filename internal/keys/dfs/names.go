// Package dfs finds the files of Dragonfly's snapshots, and checks that they belong
// together. A snapshot consists of NAME-summary.dfs, which stands for all of it, and a
// numbered file for each thread: NAME-0000.dfs and so on. Package rdb reads their content.
//
// It never chooses among several snapshots, since nothing in them tells an older one of
// the same server from that of another node.
package dfs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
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

// filesIn returns the files of all snapshots in a folder, and its RDB files, sorted by name.
func filesIn(folder string) (files []string, err error) {
	entries, err := os.ReadDir(folder)
	for _, entry := range entries {
		if (FileName.MatchString(entry.Name()) || isRDB(entry.Name())) && !strings.HasPrefix(entry.Name(), "._") { // macOS adds those to copies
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

// ShardBytes returns the size of the numbered files that a summary stands for. It is 0 for
// any other path.
func ShardBytes(path string) (bytes int64) {
	s, part := parse(path)
	if part != summaryPart {
		return 0
	}
	files, _ := s.numbered() // reading reports errors
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}

// Find returns the file that stands for the one snapshot in a folder. It returns "" if the
// path is no folder, or has no snapshot.
func Find(folder string) (string, error) {
	files, _ := filesIn(folder)
	files, err := Group(files)
	if !slices.ContainsFunc(files, FileName.MatchString) {
		return "", err
	}
	if len(files) > 1 {
		return "", severalError(files)
	}
	return files[0], nil
}

// Group replaces the files of each snapshot by its summary, in a list such as a folder or a
// shell's pattern gives. It drops unfinished snapshots, and keeps other inputs. Several
// snapshots of one folder are an error, unless only their summaries are listed.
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
		case part != summaryPart && len(saves[s.folder()]) > 1:
			return nil, severalError(saves[s.folder()])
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

// severalError returns the error for the summaries and RDB files of one folder.
func severalError(saves []string) error {
	times := lists.Map(saves, savedUnix)
	return fmt.Errorf("%s has the files of %d snapshots: name one, such as the newest, %s. "+
		"If they are of different nodes, name the summary file of each", filepath.Dir(saves[0]), len(saves), saves[slices.Index(times, slices.Max(times))])
}
