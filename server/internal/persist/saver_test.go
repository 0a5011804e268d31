package persist

import (
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/server/internal/store"
)

// testSaver is a Saver for which the test controls the clock and the number of
// changes.
type testSaver struct {
	*Saver
	*node
	now     time.Time
	changes atomic.Int64
	points  []SavePoint
	fault   error
}

func newTestSaver(t *testing.T) *testSaver {
	w := &testSaver{node: newNode(), now: time.Unix(1_700_000_000, 0)}
	w.Saver = NewSaver(SaverConfig{
		Dir: t.TempDir(), Snapshots: w.snapshotter(),
		Options:     func() SaverOptions { return SaverOptions{Filename: "dump.rdb", Points: w.points} },
		Changes:     w.changes.Load,
		Replication: func() (string, int64) { return "", 0 },
		OnFault:     func(err error) { w.fault = err },
		Clock:       func() time.Time { return w.now },
		Log:         slog.New(slog.DiscardHandler),
	})
	return w
}

// after advances the clock by some seconds, calls tick, and returns the number
// of successful saves so far.
func (w *testSaver) after(t *testing.T, seconds int) int64 {
	w.now = w.now.Add(time.Duration(seconds) * time.Second)
	w.tick(t.Context())
	w.saves.Wait()
	return w.State().Saves
}

func TestSavePoints(t *testing.T) {
	w := newTestSaver(t)
	w.points = []SavePoint{{Seconds: 100, Changes: 1}, {Seconds: 10, Changes: 50}}
	for _, step := range []struct {
		changes int64
		seconds int
		saves   int64
	}{
		{0, 1000, 0},
		{1, 0, 1},
		{1, 100, 1}, // more than 100 seconds must pass
		{0, 1, 2},
		{49, 11, 2},
		{1, 0, 3},
	} {
		w.changes.Add(step.changes)
		if got := w.after(t, step.seconds); got != step.saves {
			t.Fatalf("after %+v there were %d saves, want %d", step, got, step.saves)
		}
	}
	if got := w.State().Changes; got != 0 {
		t.Errorf("%d changes since the last save, want 0", got)
	}
}

// TestFailedSaveIsTriedAgain checks that a failed save is repeated after some
// seconds. Until a save succeeds, OnFault must be called with the error.
func TestFailedSaveIsTriedAgain(t *testing.T) {
	w := newTestSaver(t)
	w.points = []SavePoint{{Seconds: 1, Changes: 1}}
	dir := w.Saver.config.Dir
	if err := os.Chmod(dir, 0o500); err != nil {
		t.Fatal(err)
	}
	if os.Getuid() == 0 { // root may write to every folder, so the save would not fail
		w.Saver.config.Dir = filepath.Join(dir, "missing")
	}
	w.changes.Add(1)
	if saves := w.after(t, 2); saves != 0 || w.fault == nil || !w.State().LastFailed {
		t.Fatalf("unwritable folder: %d saves, error %v; want a failed save", saves, w.fault)
	}
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	w.Saver.config.Dir = dir
	if saves := w.after(t, 5); saves != 0 || w.fault == nil {
		t.Errorf("before the retry delay: %d saves, error %v; want no retry yet", saves, w.fault)
	}
	if saves := w.after(t, 1); saves != 1 || w.fault != nil {
		t.Errorf("after the retry delay: %d saves, error %v; want 1 save and no error", saves, w.fault)
	}
}

// TestSaveBeginsAnewAfterFlushAll deletes all data during a save. The file must
// then be empty.
func TestSaveBeginsAnewAfterFlushAll(t *testing.T) {
	w := newTestSaver(t)
	set := func(table store.Table, key []byte) { table.Set(key, store.Entry{Type: store.String, Value: key}) }
	w.change([]string{"a", "b", "c", "d"}, set)
	emptied := false
	w.Saver.config.Snapshots.config.NowMillis = func() int64 {
		if !emptied && w.preserver != nil { // FLUSHALL does the same during a snapshot
			emptied = true
			w.preserver.(interface{ Abandon() }).Abandon()
			for _, key := range []string{"a", "b", "c", "d"} {
				s := w.Count().Of([]byte(key))
				w.Lock(s, nowMillis).Clear()
				w.Unlock(s)
			}
		}
		return nowMillis
	}
	if err := w.Save(t.Context()); err != nil {
		t.Fatal(err)
	}
	file, err := os.Open(filepath.Join(w.Saver.config.Dir, "dump.rdb"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if got := load(t, file).count(); got != 0 || !emptied {
		t.Errorf("the file has %d keys, emptied = %v; want 0 and true", got, emptied)
	}
}
