package keycopy

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/dfs"
	"slotbench/internal/redis/rdb"
)

// file is an RDB file, or the summary of a Dragonfly snapshot.
type file struct{ path string }

// files is a source with one file for each server.
type files []file

// Files returns a source with the keys of RDB files, or of the Dragonfly snapshots
// whose summaries they are. A copy verifies all before it writes anything.
func Files(paths ...string) Source {
	return files(lists.Map(paths, func(path string) file { return file{path} }))
}

func (all files) Names() []string {
	return lists.Map(all, func(f file) string { return filepath.Base(f.path) })
}

// bytes returns the size on disk.
func (f file) bytes() int64 {
	info, err := os.Stat(f.path)
	if err != nil {
		return 0 // reading reports that
	}
	return info.Size() + dfs.ShardBytes(f.path)
}

// holds returns a function that finds no key. It is only called for keys that the
// files do not contain.
func (files) holds(context.Context) (func([][]byte) ([]int64, error), func(), error) {
	return func(names [][]byte) ([]int64, error) { return make([]int64, len(names)), nil }, func() {}, nil
}

// read reads the files one after the other. It writes the values to the target
// in the encoding of the file.
func (all files) read(ctx context.Context, c *copying) error {
	var elsewhere int64
	for _, f := range all {
		if err := f.use(func(in *os.File) error { return f.verify(ctx, c, in, &elsewhere) }); err != nil {
			return err
		}
	}
	if err := c.warnIfDry(c.refuseOtherDatabases(elsewhere)); err != nil {
		return err
	}
	c.count.Expected.Store(lists.SumOf(all, file.bytes))
	for _, f := range all {
		if err := f.use(func(in *os.File) error { return f.keys(ctx, c, in) }); err != nil {
			return err
		}
	}
	return nil
}

// use calls read with the open file, and names the file in an error.
func (f file) use(read func(*os.File) error) error {
	in, err := os.Open(f.path)
	if err != nil {
		return err
	}
	defer in.Close()
	if err := read(in); err != nil {
		return fmt.Errorf("%s: %w", f.path, err)
	}
	return nil
}

// verify checks a whole file, and adds its keys outside database 0 to a count.
func (f file) verify(ctx context.Context, c *copying, in *os.File, elsewhere *int64) error {
	dragonfly, err := checkDragonflyFile(ctx, in, f.path, elsewhere)
	if err != nil {
		return err
	}
	if dragonfly == nil {
		return f.check(ctx, in, elsewhere)
	}
	if why := dfs.Incomplete(f.path, *dragonfly); why != "" {
		c.warn(fileOfOneThread.New(f.path + " " + why))
	}
	return nil
}

// check verifies the whole file, and returns to its start.
func (f file) check(ctx context.Context, in *os.File, elsewhere *int64) error {
	head := make([]byte, magicBytes)
	if _, err := io.ReadFull(in, head); err != nil {
		return errors.New("too short for an RDB file")
	}
	if _, _, ok := rdb.Magic(head); !ok {
		return errors.New("no RDB file: it begins with neither REDIS nor VALKEY and a version; if it is compressed, unpack it first")
	}
	s := rdb.NewSkimmer(io.NewSectionReader(in, 0, math.MaxInt64), true)
	s.Pulse = func(int64) error { return context.Cause(ctx) }
	err := skimKeys(s, elsewhere)
	if err == nil {
		err = s.CheckEnd()
	}
	if err != nil {
		return fmt.Errorf("%w; nothing of it was copied", err)
	}
	_, err = in.Seek(0, io.SeekStart)
	return err
}

// skimKeys reads all remaining keys, and adds those outside database 0 to a count.
func skimKeys(s *rdb.Skimmer, elsewhere *int64) error {
	for {
		switch e, err := s.Next(); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case e.DB != 0:
			*elsewhere++
		}
	}
}

// skimDump reads the dump at the start of a file, checks its checksum, and
// returns its length.
func skimDump(in io.ReaderAt) (int64, error) {
	s := rdb.NewSkimmer(bufio.NewReader(io.NewSectionReader(in, 0, math.MaxInt64)), true)
	if err := s.SkipKeys(); err != nil {
		return 0, err
	}
	return s.Offset(), s.Verify()
}

// keys reads the keys of the file.
func (f file) keys(ctx context.Context, c *copying, in io.Reader) error {
	s := rdb.NewSkimmer(bufio.NewReader(in), false)
	s.KeepWhole()
	var shardBytes atomic.Int64
	end, err := dfs.Attach(s, f.path, &shardBytes)
	if err != nil {
		return err
	}
	defer end()
	sink := c.newSink(ctx)
	var payload []byte
	earlier := c.count.Seen.Load()
	for {
		e, err := s.Next()
		c.count.Seen.Store(earlier + max(s.Offset(), shardBytes.Load()))
		if errors.Is(err, io.EOF) {
			return sink.end()
		}
		if err != nil {
			return errors.Join(err, sink.end())
		}
		if e.DB != 0 {
			c.count.OtherDBs.Add(1)
			continue
		}
		c.count.Seen.Add(1)
		switch {
		case e.ExpireMillis != 0 && e.ExpireMillis <= time.Now().UnixMilli():
			c.count.Expired.Add(1)
			continue
		case !c.wants(e.Key):
			continue
		}
		t, version, value := s.Kept()
		payload = rdb.AppendPayload(payload[:0], t, rdb.WidestVersion(t, version), value)
		if err := sink.put(e.Key, payload, e.ExpireMillis); err != nil {
			return err
		}
	}
}
