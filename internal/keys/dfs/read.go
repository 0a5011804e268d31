package dfs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"slotbench/internal/base/unpack"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/human"
)

// Attach prepares a new Skimmer for the RDB file at path. If that is a summary, the Skimmer
// will read the whole snapshot, and Attach returns an error unless all its files are there.
// progress, if not nil, counts the bytes of the numbered files. end closes them, and the Skimmer.
func Attach(skimmer *rdb.Skimmer, path string, progress *atomic.Int64) (end func(), err error) {
	s, part := parse(path)
	if part != summaryPart {
		return skimmer.Close, nil
	}
	names, err := s.check()
	if err != nil {
		return nil, err
	}
	files := &opener{progress: progress}
	skimmer.ReadShards(names, func(name string) (io.Reader, error) { return files.open(filepath.Join(s.folder(), name)) })
	return func() {
		skimmer.Close()
		files.close()
	}, nil
}

// isOneThread reports whether the RDB file at path is a numbered file, read by itself.
func isOneThread(path string, about rdb.DragonflyInfo) bool {
	_, part := parse(path)
	return part != summaryPart && about.Shards == 0 && (part != "" || about.SnapshotID != "")
}

// Incomplete says why an RDB file that was read may lack keys of its snapshot, or returns
// "". The text continues the name of the file.
func Incomplete(path string, about rdb.DragonflyInfo) string {
	switch {
	case isOneThread(path, about):
		return "has only the keys of one thread of Dragonfly: for all keys, name the snapshot's NAME-summary.dfs"
	case IsSummary(path) && about.Shards == 0:
		return "does not say how many threads Dragonfly had: check that the snapshot has a numbered file for each"
	}
	return ""
}

// check returns the names of the numbered files, or an error unless they are exactly those
// that were saved with the summary.
func (s snapshot) check() (names []string, err error) {
	summary, err := readHeader(s.summary())
	if err != nil {
		return nil, err
	}
	files, err := s.numbered()
	if err != nil {
		return nil, err
	}
	for _, path := range files {
		name := filepath.Base(path)
		own, err := readHeader(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if own.Dragonfly.SnapshotID != summary.Dragonfly.SnapshotID {
			return nil, fmt.Errorf("%s belongs to another snapshot (saved %s, the summary %s): keep only the files of one save under this name",
				name, savedAt(&own), savedAt(&summary))
		}
		names = append(names, name)
	}
	threads := summary.Dragonfly.Shards
	if threads > 0 && len(files) > threads {
		return nil, fmt.Errorf("the snapshot is of %s, so %s does not belong to it: move that file away", human.Counted(threads, "thread"), names[threads])
	}
	for i := range max(threads, len(files), 1) {
		if !slices.Contains(files, s.shard(i)) {
			return nil, fmt.Errorf("the snapshot is incomplete: %s is missing, which has the keys of thread %d; put all its numbered files next to the summary",
				filepath.Base(s.shard(i)), i)
		}
	}
	return names, nil
}

func savedAt(file *rdb.Info) string { return time.Unix(file.CreatedUnix, 0).UTC().Format(time.RFC3339) }

func readHeader(path string) (rdb.Info, error) {
	var files opener
	defer files.close()
	in, err := files.open(path)
	if err != nil {
		return rdb.Info{}, err
	}
	return rdb.ReadHeader(in)
}

// opener keeps one file open at a time.
type opener struct {
	progress *atomic.Int64
	current  *unpack.Input
}

// open returns the content of a file, which may be compressed.
func (o *opener) open(path string) (_ io.Reader, err error) {
	o.close()
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, errors.New("not a regular file")
	}
	o.current, err = unpack.Open(context.Background(), path, unpack.Options{Progress: o.progress}) // only pipes need a context
	if err != nil {
		return nil, err
	}
	return o.current.Next()
}

func (o *opener) close() {
	if o.current != nil {
		o.current.Close()
		o.current = nil
	}
}
