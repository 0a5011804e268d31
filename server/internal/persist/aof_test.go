package persist

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func (m *model) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// TestFilesAfterCrashes checks that after a crash at any step, the files
// contain all changes that were flushed. This must hold for every value of
// Fsync, and during a rewrite.
func TestFilesAfterCrashes(t *testing.T) {
	for seed := range uint64(3) {
		random := rand.New(rand.NewPCG(seed, 7))
		dir := t.TempDir()
		m := newModel(t, dir)
		m.options.Fsync = []Fsync{FsyncEverySecond, FsyncAlways, FsyncNo}[seed]
		m.options.Timestamps, m.options.CommandBase = seed%2 == 0, seed == 1
		m.must(m.aof.Start(t.Context()))
		waiting := false // the first base is not stored yet, so a crash leaves the old files
		check := func(when string) {
			if err := m.aof.Flush(); err != nil || waiting {
				return
			}
			found, _, err := loadFolder(t, crashed(t, dir))
			if err != nil || !maps.Equal(found.keys, m.keys) {
				t.Errorf("seed %d, %s: keys differ after a crash (got %d, want %d); %v", seed, when, len(found.keys), len(m.keys), err)
			}
		}
		change := func() {
			for range random.IntN(20) {
				key := fmt.Sprint("k", random.IntN(30))
				m.do([]string{"set", "append", "del"}[random.IntN(3)], key, strings.Repeat("v", random.IntN(700)))
			}
		}
		m.snapshot = func(step string) error {
			change()
			check(step + " the snapshot's moment")
			change()
			if random.IntN(4) == 0 {
				return errors.New("planned")
			}
			return nil
		}
		for step := range 12 {
			change()
			m.now.Add(int64(time.Second / 3))
			switch random.IntN(5) {
			case 0:
				_ = m.aof.BeginRewrite(t.Context())
				m.aof.rewrites.Wait()
			case 1:
				m.aof.writer.tick()
				m.aof.writer.syncs.Wait()
			case 2: // restart the server
				m.must(m.aof.TurnOff())
				next, _, err := loadFolder(t, dir)
				m.must(err)
				next.options, next.snapshot = m.options, m.snapshot
				if !maps.Equal(next.keys, m.keys) {
					t.Fatalf("seed %d: the keys differ after a restart", seed)
				}
				m = next
				m.must(m.aof.Start(t.Context()))
			case 3:
				m.must(m.aof.TurnOff())
				waiting = true
				m.must(m.aof.TurnOn(t.Context()))
				m.aof.rewrites.Wait()
				for m.aof.mode != aofOn { // the snapshot has failed as planned; try again
					m.now.Add(int64(time.Hour))
					m.aof.tick(t.Context())
					m.aof.rewrites.Wait()
				}
				waiting = false
			}
			check(fmt.Sprint("step ", step))
		}
		m.must(m.aof.TurnOff())
		if t.Failed() {
			return
		}
	}
}

// TestRewriteLeavesThreeFiles checks that a rewrite replaces the base and the
// increments and leaves no other files, even if an earlier one was interrupted.
func TestRewriteLeavesThreeFiles(t *testing.T) {
	dir := t.TempDir()
	m := newModel(t, dir)
	m.must(m.aof.Start(t.Context()))
	for range 100 {
		m.do("set", "key", "value")
	}
	m.must(m.aof.Flush())
	before := m.aof.State()
	for _, name := range []string{"temp-rewriteaof-bg-1.aof", "temp-appendonly.aof.incr", ".appendonly.aof.manifest4611686018427387904"} {
		m.must(os.WriteFile(filepath.Join(dir, "appendonlydir", name), []byte("x"), 0o600))
	}
	m.must(m.aof.TurnOff())
	m.must(m.aof.Start(t.Context()))
	m.must(m.aof.BeginRewrite(t.Context()))
	m.aof.rewrites.Wait()
	want := []string{"appendonly.aof.2.base.rdb", "appendonly.aof.2.incr.aof", "appendonly.aof.manifest"}
	if got := files(t, dir); !slices.Equal(got, want) {
		t.Errorf("remaining files = %q, want %q", got, want)
	}
	if s := m.aof.State(); s.Bytes >= before.Bytes || s.BaseBytes != s.Bytes || s.Rewrites != 1 || s.Rewriting || !s.On {
		t.Errorf("state before the rewrite: %+v; unexpected state after it: %+v", before, s)
	}
	m.must(m.aof.TurnOff())
}

// TestOldSingleFile checks that an append-only file of Redis 6 becomes the
// base, even if the upgrade was interrupted after the manifest was stored.
func TestOldSingleFile(t *testing.T) {
	const old = "*3\r\n$3\r\nset\r\n$1\r\na\r\n$1\r\nb\r\n"
	for _, interrupted := range []bool{false, true} {
		dir := t.TempDir()
		m := newModel(t, dir)
		m.must(os.WriteFile(filepath.Join(dir, "appendonly.aof"), []byte(old), 0o600))
		if interrupted {
			m.must(os.Mkdir(filepath.Join(dir, "appendonlydir"), 0o700))
			m.must(os.WriteFile(filepath.Join(dir, "appendonlydir", "appendonly.aof.manifest"), []byte("file appendonly.aof seq 1 type b\n"), 0o600))
		}
		if _, err := m.aof.Load(t.Context(), m); err != nil || m.keys["a"] != "b" {
			t.Fatalf("Load: keys %q, error %v; want a=b", m.keys, err)
		}
		m.must(m.aof.Start(t.Context()))
		m.do("set", "c", "d")
		m.must(m.aof.TurnOff())
		want := []string{"appendonly.aof", "appendonly.aof.1.incr.aof", "appendonly.aof.manifest"}
		if got := files(t, dir); !slices.Equal(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
		same(t, dir, map[string]string{"a": "b", "c": "d"}, "after the upgrade")
	}
}

func TestRewritesBeginByThemselves(t *testing.T) {
	for _, c := range []struct {
		bytes, base, min int64
		percent          int
		want             bool
	}{
		{200, 100, 64, 100, true}, {199, 100, 64, 100, false}, {200, 100, 200, 100, false}, {200, 100, 64, 0, false},
		{201, 100, 200, 100, true}, {65, 0, 64, 100, true}, {1 << 62, 1, 0, 100, true},
	} {
		if got := grown(c.bytes, c.base, c.min, c.percent); got != c.want {
			t.Errorf("grown(%+v) = %v", c, got)
		}
	}
	for failures, want := range []time.Duration{0, time.Second, time.Second, time.Minute, 2 * time.Minute, 4 * time.Minute} {
		if got := rewriteDelay(int64(failures)); got != want {
			t.Errorf("%d failures: %v, want %v", failures, got, want)
		}
	}
	if rewriteDelay(1000) != time.Hour {
		t.Error("rewriteDelay is not capped at one hour")
	}
	dir := t.TempDir()
	m := newModel(t, dir)
	m.options.RewritePercent, m.options.RewriteMinBytes = 100, 1000
	m.must(m.aof.Start(t.Context()))
	for m.aof.State().Rewrites == 0 {
		m.do("set", "key", "value")
		m.must(m.aof.Flush())
		m.aof.tick(t.Context())
		m.aof.writer.syncs.Wait() // otherwise, the next write might wait for this sync
		m.aof.rewrites.Wait()
		if s := m.aof.State(); s.Bytes > 1100 {
			t.Fatalf("no rewrite began although the file outgrew the threshold: %+v", s)
		}
	}
	m.must(m.aof.TurnOff())
}

// TestFailedRewritesCount checks that a failed rewrite is counted and delays
// the next one, and that a cancelled one does neither.
func TestFailedRewritesCount(t *testing.T) {
	m := newModel(t, t.TempDir())
	m.must(m.aof.Start(t.Context()))
	m.snapshot = func(string) error { return errors.New("planned") }
	m.must(m.aof.BeginRewrite(t.Context()))
	m.aof.rewrites.Wait()
	if s := m.aof.State(); !s.LastRewriteFailed || s.Failures != 1 || s.Rewrites != 0 {
		t.Errorf("state after a failed rewrite = %+v, want 1 failure and no rewrite", s)
	}
	ctx, cancel := context.WithCancel(t.Context())
	m.snapshot = func(string) error { cancel(); return ctx.Err() }
	m.must(m.aof.BeginRewrite(ctx))
	m.aof.rewrites.Wait()
	if s := m.aof.State(); s.Failures != 1 {
		t.Errorf("state after a cancelled rewrite = %+v, want still 1 failure", s)
	}
}
