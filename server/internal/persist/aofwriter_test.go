package persist

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
)

// memoryFile is the file of an increment on a simulated disk, which may be full
// or slow.
type memoryFile struct {
	mu      sync.Mutex
	data    []byte
	durable int
	room    int  // free bytes on the disk
	stuck   bool // Truncate fails
	syncs   int
	during  func() // called during each sync
}

func (f *memoryFile) Name() string { return "memory" }

func (f *memoryFile) Write(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	n := min(len(p), f.room)
	f.data, f.room = append(f.data, p[:n]...), f.room-n
	if n < len(p) {
		return n, syscall.ENOSPC
	}
	return n, nil
}

func (f *memoryFile) Truncate(bytes int64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stuck {
		return syscall.EIO
	}
	f.room += len(f.data) - int(bytes)
	f.data = f.data[:bytes]
	return nil
}

func (f *memoryFile) Sync() error {
	f.mu.Lock()
	f.syncs++
	written, during := len(f.data), f.during
	f.mu.Unlock()
	if during != nil {
		during()
	}
	f.mu.Lock()
	f.durable = written
	f.mu.Unlock()
	return nil
}

func (f *memoryFile) Close() error { return nil }

// testWriter is an aofWriter with a file in memory. The test controls its clock.
type testWriter struct {
	*aofWriter
	file    *memoryFile
	now     time.Time
	options AOFOptions
	misconf string
}

func newTestWriter(policy Fsync) *testWriter {
	w := &testWriter{file: &memoryFile{room: 1 << 30}, now: time.Unix(1_700_000_000, 0), options: AOFOptions{Fsync: policy}}
	w.aofWriter = newAOFWriter(&AOFConfig{Journal: journal.New(0, 0), Options: func() AOFOptions { return w.options },
		Clock: func() time.Time { return w.now }, Log: slog.New(slog.DiscardHandler), Busy: func() bool { return false },
		OnFault: func(err error) { w.misconf = fmt.Sprint(err) }})
	w.begin(&increment{file: w.file}, 0)
	return w
}

func (w *testWriter) append(args ...string) string {
	text := string(resp.AppendCommand(nil, args...))
	w.config.Journal.Append([]byte(text))
	return text
}

// TestFullDisk checks that the file ends after a whole command when the disk is
// full. The remaining commands must be written when there is room again.
func TestFullDisk(t *testing.T) {
	for _, stuck := range []bool{false, true} {
		w := newTestWriter(FsyncEverySecond)
		want := selectZero + w.append("set", "a", "1")
		if err := w.flush(); err != nil || string(w.file.data) != want {
			t.Fatalf("after flush: file = %q, error %v; want %q", w.file.data, err, want)
		}
		w.file.room, w.file.stuck = 20, stuck
		all := want + w.append("set", "b", "2") + w.append("set", "c", "3")
		_ = w.flush() // no error, since clients get their replies even if a write fails
		if got := string(w.file.data); !stuck && got != want || stuck && got != all[:len(want)+20] {
			t.Errorf("unexpected file content on a full disk: %q", got)
		}
		if !strings.Contains(w.misconf, "no space left") {
			t.Errorf("error reported to clients = %q, want ENOSPC", w.misconf)
		}
		w.now = w.now.Add(time.Second)
		w.tick() // the sync succeeds, but the disk is still full
		w.syncs.Wait()
		if !strings.Contains(w.misconf, "no space left") {
			t.Errorf("after a sync, error reported to clients = %q, want still ENOSPC", w.misconf)
		}
		w.file.room = 1 << 20
		w.tick()
		if got := string(w.file.data); got != all || w.misconf != "<nil>" {
			t.Errorf("after freeing space: file = %q, error %s; want all commands and no error", got, w.misconf)
		}
		if w.size() != int64(len(all)) {
			t.Errorf("the size is %d, want %d", w.size(), len(all))
		}
	}
}

// TestFullDiskWithAlways checks that with appendfsync always, no client gets a
// reply that confirms a change which cannot be stored. This must hold even when
// the disk has room again.
func TestFullDiskWithAlways(t *testing.T) {
	w := newTestWriter(FsyncAlways)
	w.append("set", "a", "1")
	if err := w.flush(); err != nil || w.file.durable != len(w.file.data) {
		t.Fatal(err, w.file.durable)
	}
	w.file.room = 3
	w.append("set", "b", "2")
	for range 2 {
		if w.flush() == nil {
			t.Fatal("flush succeeded although a change was not stored")
		}
		w.file.room = 1000
	}
	if w.file.durable != len(w.file.data) {
		t.Error("the file ends with a partial command")
	}
}

// TestGroupCommit checks that event loops that wait during a sync share the
// next sync.
func TestGroupCommit(t *testing.T) {
	w := newTestWriter(FsyncAlways)
	const loops = 8
	begun, release := make(chan struct{}), make(chan struct{})
	var once sync.Once
	w.file.during = func() { once.Do(func() { close(begun); <-release }) }
	var appended, answered sync.WaitGroup
	run := func(i int) {
		w.append("set", "key", fmt.Sprint(i))
		end := w.config.Journal.End()
		appended.Done()
		err := w.flush()
		w.mu.Lock()
		defer w.mu.Unlock()
		if err != nil || w.durable < end {
			t.Errorf("flush returned with %d bytes durable, want %d; %v", w.durable, end, err)
		}
	}
	appended.Add(1 + loops)
	answered.Go(func() { run(0) })
	<-begun
	for i := range loops {
		answered.Go(func() { run(1 + i) })
	}
	appended.Wait()
	close(release)
	answered.Wait()
	if w.file.syncs != 2 {
		t.Errorf("%d syncs, want one for the first loop and one for the others", w.file.syncs)
	}
}

// TestWritesWaitForASync checks that a write waits for a running sync, but for
// no more than two seconds.
func TestWritesWaitForASync(t *testing.T) {
	w := newTestWriter(FsyncEverySecond)
	release := make(chan struct{})
	begun := make(chan struct{}, 1)
	w.file.during = func() { begun <- struct{}{}; <-release }
	w.append("set", "a", "1")
	_ = w.flush()
	w.now = w.now.Add(time.Second)
	w.tick()
	<-begun
	written := len(w.file.data)
	w.append("set", "b", "2")
	for _, step := range []struct {
		after time.Duration
		waits bool
	}{{0, true}, {1900 * time.Millisecond, true}, {100 * time.Millisecond, false}} {
		w.now = w.now.Add(step.after)
		_ = w.flush()
		w.file.mu.Lock()
		if waits := len(w.file.data) == written; waits != step.waits {
			t.Errorf("after another %v: write postponed = %v, want %v", step.after, waits, step.waits)
		}
		w.file.mu.Unlock()
	}
	w.append("set", "c", "3")
	_ = w.flush()
	close(release)
	w.syncs.Wait()
	var s command.AppendOnlyState
	w.describe(&s)
	if s.DelayedWrites != 1 || s.BufferBytes != 0 {
		t.Errorf("%+v, want one delayed write and, after the sync, an empty buffer", s)
	}
	if w.file.durable == len(w.file.data) {
		t.Error("a command counts as durable although it was written after the sync began")
	}
	w.now = w.now.Add(time.Second)
	w.tick()
	w.syncs.Wait()
	if w.file.durable != len(w.file.data) || w.file.syncs != 2 {
		t.Errorf("%d of %d bytes are durable after %d syncs", w.file.durable, len(w.file.data), w.file.syncs)
	}
}

// TestNoSyncDuringASnapshot checks that no-appendfsync-on-rewrite prevents
// syncs during a snapshot.
func TestNoSyncDuringASnapshot(t *testing.T) {
	for _, policy := range []Fsync{FsyncEverySecond, FsyncAlways} {
		w := newTestWriter(policy)
		busy := true
		w.config.Busy = func() bool { return busy }
		w.options.NoFsyncOnRewrite = true
		w.append("set", "a", "1")
		for _, busy = range []bool{true, false} {
			_ = w.flush()
			w.now = w.now.Add(time.Second)
			w.tick()
			w.syncs.Wait()
			if synced := w.file.syncs > 0; synced == busy {
				t.Errorf("%v: synced = %v, snapshot running = %v; want a sync only when no snapshot is running", policy, synced, busy)
			}
		}
	}
}

// TestStoreReportsFullDisk checks that store returns the error that flush keeps
// to itself, also while a sync makes flush postpone the write.
func TestStoreReportsFullDisk(t *testing.T) {
	for _, syncing := range []bool{false, true} {
		w := newTestWriter(FsyncEverySecond)
		w.syncing = syncing
		want := selectZero + w.append("set", "a", "1")
		if err := w.store(); err != nil || string(w.file.data) != want {
			t.Errorf("store = %v, and the file has %q; want %q", err, w.file.data, want)
		}
		w.file.room = 0
		w.append("set", "b", "2")
		if err := w.store(); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("store on a full disk = %v, want ENOSPC", err)
		}
	}
}
