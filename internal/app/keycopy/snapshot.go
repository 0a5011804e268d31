package keycopy

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/redis/resp"
)

// snapshotFile is the name of the file in a snapshot's folder. A snapshot holds
// the values that a copy has replaced or deleted on the target. The file's lines have the
// format of the log.
const snapshotFile = "replaced.jsonl"

// keeper saves the value that each key had before a run first changed it. A nil keeper saves nothing.
type keeper struct {
	*journal
	seed maphash.Seed
	mu   sync.Mutex
	done map[uint64]bool // hashes of the keys that are saved, or that the target did not have
}

// openSnapshot opens the file in which a copy saves the values that it
// replaces or deletes. log is the name of the copy's log.
func openSnapshot(folder string, target []string, log string) (_ *keeper, err error) {
	if log != "" {
		log, err = filepath.Abs(log)
	}
	if err = errors.Join(err, os.MkdirAll(folder, 0o700)); err != nil {
		return nil, fmt.Errorf("snapshot: %w", err)
	}
	j, err := openJournal(filepath.Join(folder, snapshotFile), target, newResumeState(newOwned(), new(Options)), false)
	if err != nil {
		return nil, err
	}
	begin := &LogLine{Event: EventBegin, Schema: LogSchema, Time: time.Now().UTC().Format(time.RFC3339),
		Source: []string{snapshotFile}, Target: target, Log: log}
	return &keeper{journal: j, seed: maphash.MakeSeed(), done: map[uint64]bool{}}, j.write(begin)
}

// needs reports whether a key must be saved before it is changed. there reports whether the target has it.
func (k *keeper) needs(name []byte, act action, there bool) bool {
	if k == nil {
		return false
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	at := maphash.Bytes(k.seed, name)
	if !there {
		k.done[at] = true
	}
	return !k.done[at] || act == replaceForeign // a client may have created it just before the copy did
}

// save writes values to the snapshot.
func (k *keeper) save(values []LogKey) error {
	if err := k.record(EventReplaced, "", values...); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, v := range values {
		k.done[maphash.Bytes(k.seed, v.Name)] = true
	}
	return nil
}

// keep saves the values that a batch is about to replace.
func (w *writer) keep(b *batch) error {
	var names [][]byte
	for n := range b.items {
		if w.actions[n].writes() && w.c.snapshot.needs(b.items[n].key, w.actions[n], w.there[n]) {
			names = append(names, b.items[n].key)
		}
	}
	return w.keepOfNode(names)
}

// keepBeforeDeleting saves the values of keys of any nodes.
func (c *copying) keepBeforeDeleting(ctx context.Context, names [][]byte) error {
	names = slices.DeleteFunc(slices.Clone(names), func(name []byte) bool { return !c.snapshot.needs(name, replace, true) })
	return c.atOwners(ctx, names, func(l *link, target *redirectingClient, names [][]byte) error {
		return (&writer{c: c, l: l, redirecting: target}).keepOfNode(names)
	})
}

// keepOfNode saves the values of keys of the writer's node.
func (w *writer) keepOfNode(names [][]byte) error {
	next := func(name []byte, words ...[]byte) (resp.Reply, error) {
		reply, err := w.l.next()
		if err == nil && redirects(reply) {
			return w.redirecting.ask(name, words...)
		}
		return reply, err
	}
	for some := range w.l.fitting(names, snapshotKeys) {
		for _, name := range some {
			w.l.queue(wordDump, name)
			w.l.queue(wordExpiry, name)
		}
		if err := w.l.send(); err != nil {
			return err
		}
		if err := w.keepKeys(some, next); err != nil {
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
		return fmt.Errorf("snapshot: keys that would be replaced or deleted cannot be read: %w", failed)
	}
	return w.c.snapshot.save(kept)
}

// snapshot is a source that consists of the values that copies have replaced or deleted.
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
		if failed := giveUp(path, "put back", names[path]); !errors.Is(failed, os.ErrNotExist) {
			err = errors.Join(err, failed)
		}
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
