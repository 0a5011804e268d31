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

	"slotbench/internal/keys/dfs"
	"slotbench/internal/redis/rdb"
)

// file is an RDB file as a source.
type file struct{ path string }

// File returns a source with the keys of an RDB file, or of the Dragonfly snapshot
// whose summary it is. A copy verifies the file before it writes anything.
func File(path string) Source { return file{path} }

func (f file) Names() []string { return []string{filepath.Base(f.path)} }

// holds returns a function that finds no key. It is only called for keys that the
// file does not contain.
func (f file) holds(context.Context) (func([][]byte) ([]int64, error), func(), error) {
	return func(names [][]byte) ([]int64, error) { return make([]int64, len(names)), nil }, func() {}, nil
}

// read reads the file from beginning to end. It writes the values to the target
// in the encoding of the file.
func (f file) read(ctx context.Context, c *copying) error {
	in, err := os.Open(f.path)
	if err != nil {
		return err
	}
	defer in.Close()
	dragonfly, err := checkDragonflyFile(ctx, in, f.path)
	if err == nil && dragonfly == nil {
		err = f.check(ctx, in)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.path, err)
	}
	if dragonfly != nil {
		if why := dfs.Incomplete(f.path, *dragonfly); why != "" {
			c.warn(fileOfOneThread.New(f.path + " " + why))
		}
	}
	if info, err := in.Stat(); err == nil {
		c.count.Expected.Store(info.Size() + dfs.ShardBytes(f.path))
	}
	if err := f.keys(ctx, c, in); err != nil {
		return fmt.Errorf("%s: %w", f.path, err)
	}
	return nil
}

// check verifies the whole file, and returns to its start.
func (f file) check(ctx context.Context, in *os.File) error {
	head := make([]byte, magicBytes)
	if _, err := io.ReadFull(in, head); err != nil {
		return errors.New("too short for an RDB file")
	}
	if _, _, ok := rdb.Magic(head); !ok {
		return errors.New("no RDB file: it begins with neither REDIS nor VALKEY and a version; if it is compressed, unpack it first")
	}
	s := rdb.NewSkimmer(io.NewSectionReader(in, 0, math.MaxInt64), true)
	s.Pulse = func(int64) error { return context.Cause(ctx) }
	err := s.SkipKeys()
	if err == nil {
		err = s.CheckEnd()
	}
	if err != nil {
		return fmt.Errorf("%w; nothing of it was copied", err)
	}
	_, err = in.Seek(0, io.SeekStart)
	return err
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
	for {
		e, err := s.Next()
		c.count.Seen.Store(max(s.Offset(), shardBytes.Load()))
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
		payload = rdb.AppendPayload(payload[:0], t, version, value)
		if err := sink.put(e.Key, payload, e.ExpireMillis); err != nil {
			return err
		}
	}
}
