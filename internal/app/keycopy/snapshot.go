package keycopy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/redis/resp"
)

// snapshotFile is the name of the file in a snapshot's folder. A snapshot holds
// the values that a copy has replaced on the target. The file's lines have the
// format of the log.
const snapshotFile = "replaced.jsonl"

// openSnapshot opens the file in which a copy saves the values that it
// replaces. log is the name of the copy's log.
func openSnapshot(folder string, target []string, log string) (*journal, error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, fmt.Errorf("snapshot: %w", err)
	}
	names := []string{snapshotFile} // all saved values are from the target, so the source's names do not matter
	j, err := openJournal(filepath.Join(folder, snapshotFile), names, target, &resumeState{owned: newOwned()}, false)
	if err != nil || log == "" {
		return j, err
	}
	if log, err = filepath.Abs(log); err == nil {
		err = j.write(&LogLine{Event: EventBegin, Schema: LogSchema, Source: names, Target: target, Log: log})
	}
	return j, err
}

// keep saves the values that a batch is about to replace, except those that the
// copy wrote itself.
func (w *writer) keep(b *batch) error {
	if w.c.snapshot == nil {
		return nil
	}
	var names [][]byte
	for n := range b.items {
		if w.actions[n] == replaceForeign {
			names = append(names, b.items[n].key)
		}
	}
	for some := range w.l.fitting(names, snapshotKeys) {
		for _, name := range some {
			w.l.queue(wordDump, name)
			w.l.queue(wordExpiry, name)
		}
		if err := w.l.send(); err != nil {
			return err
		}
		if err := w.keepKeys(some, func([]byte, ...[]byte) (resp.Reply, error) { return w.l.next() }); err != nil {
			return err
		}
	}
	return nil
}

// snapshotKeys is the number of keys whose values are read at once.
const snapshotKeys = 16

// keepKeys calls ask to read the values and expiry times of keys, and saves
// them in the snapshot.
func (w *writer) keepKeys(names [][]byte, ask func(key []byte, words ...[]byte) (resp.Reply, error)) error {
	var kept []LogKey
	var failed error
	for _, name := range names {
		dump, err := ask(name, wordDump, name)
		if err != nil {
			return err
		}
		k := LogKey{Name: name, Dump: append([]byte(nil), dump.Text...)}
		isKey := dump.Kind == resp.Bulk
		expiry, err := ask(name, wordExpiry, name)
		if err != nil {
			return err
		}
		if dump.IsError() {
			failed = serverError(k.Dump)
		}
		if !isKey {
			continue
		}
		if k.ExpireMillis, err = (expiryQuestion{}).parse(expiry, 0).Get(); err != nil {
			if k.ExpireMillis, err = w.redirecting.expiry(name, w.c.targetClock(name)); err != nil {
				return fmt.Errorf("snapshot: %w", err)
			}
		}
		if k.ExpireMillis != goneMillis {
			kept = append(kept, k)
		}
	}
	if failed != nil {
		return fmt.Errorf("snapshot: keys that would be replaced cannot be read: %w", failed)
	}
	return w.c.snapshot.record(EventReplaced, "", kept...)
}

// snapshot is a source that consists of the values that copies have replaced.
type snapshot struct {
	folder string
	target []string
	newer  map[string]bool // keys that are not rolled back
}

// Snapshot returns a source with the replaced values that copies have saved in
// a directory. It also returns the addresses of the nodes that held these keys.
func Snapshot(folder string) (from Source, target []string, err error) {
	s := snapshot{folder: folder}
	err = s.lines(func(l *LogLine) error {
		s.target = l.Target
		return io.EOF
	})
	if errors.Is(err, io.EOF) {
		err = nil
	}
	if err == nil && len(s.target) == 0 {
		err = fmt.Errorf("%s: no copy has replaced anything", folder)
	}
	return s, s.target, err
}

func (s snapshot) lines(each func(*LogLine) error) error {
	in, err := os.Open(filepath.Join(s.folder, snapshotFile))
	if err != nil {
		return err
	}
	defer in.Close()
	_, err = ReadLog(in, each)
	return err
}

// disown records in each copy's log that the restored keys no longer belong to
// that copy. Otherwise, a restarted copy would treat the keys as its own.
func (s snapshot) disown() error {
	var logs []string
	names := map[string][]LogKey{} // names by the log to which they belong
	at := ""
	err := s.lines(func(l *LogLine) error {
		switch l.Event {
		case EventBegin:
			if at = l.Log; at != "" && !slices.Contains(logs, at) {
				logs = append(logs, at)
			}
		case EventReplaced:
			for _, k := range l.Keys {
				names[at] = append(names[at], LogKey{Name: k.Name})
			}
		}
		return nil
	})
	for _, path := range logs {
		j, failed := openLog(path, os.O_RDWR, func(*LogLine) error { return nil })
		if errors.Is(failed, os.ErrNotExist) {
			continue
		}
		if failed == nil {
			failed = errors.Join(j.record(EventKept, "put back", names[path]...), j.close(false))
		}
		err = errors.Join(err, failed)
	}
	return err
}

func (s snapshot) Names() []string { return []string{snapshotFile} }

func (s snapshot) holds(context.Context) (func([][]byte) ([]int64, error), func(), error) {
	return func(names [][]byte) ([]int64, error) { return slices.Repeat([]int64{1}, len(names)), nil }, func() {}, nil
}

// read emits each key with the value it had before any copy replaced it. It
// includes keys that would have expired since; for those, the target deletes
// the new value.
func (s snapshot) read(ctx context.Context, c *copying) error {
	to := addresses(c.to.all)
	sink, first := c.newSink(ctx), newOwned()
	err := s.lines(func(l *LogLine) error {
		if l.Event == EventBegin && !overlap(l.Target, to) {
			return fmt.Errorf("the snapshot was taken from %s, not from this target", strings.Join(l.Target, ", "))
		}
		if l.Event != EventReplaced {
			return nil
		}
		for _, k := range l.Keys {
			if first.claim(&item{key: k.Name}, true).again || s.newer[string(k.Name)] || !c.wants(k.Name) {
				continue
			}
			if err := sink.put(k.Name, k.Dump, k.ExpireMillis); err != nil {
				return err
			}
		}
		return nil
	})
	return errors.Join(err, sink.end())
}
