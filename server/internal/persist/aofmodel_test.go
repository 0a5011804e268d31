package persist

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/server/internal/journal"
)

// model is a simple server for strings. Its changes go to a journal, which an
// append-only file stores.
type model struct {
	t       testing.TB
	journal *journal.Log
	now     atomic.Int64 // Unix nanoseconds
	busy    atomic.Bool
	fault   atomic.Value // string
	aof     *AOF

	mu       sync.Mutex
	options  AOFOptions
	keys     map[string]string
	snapshot func(step string) error // called before and after a snapshot is written; may be nil
}

func newModel(t testing.TB, dir string) *model {
	m := &model{t: t, journal: journal.New(0, 0), keys: map[string]string{}, options: AOFOptions{LoadTruncated: true}}
	m.now.Store(1_700_000_000e9)
	m.fault.Store("")
	m.aof = NewAOF(AOFConfig{Dir: dir, Folder: "appendonlydir", Filename: "appendonly.aof", Journal: m.journal,
		Options:  func() AOFOptions { m.mu.Lock(); defer m.mu.Unlock(); return m.options },
		Snapshot: m.write, Busy: m.busy.Load, Clock: func() time.Time { return time.Unix(0, m.now.Load()) },
		OnFault: func(err error) {
			if err == nil {
				m.fault.Store("")
			} else {
				m.fault.Store(err.Error())
			}
		},
		Log: slog.New(slog.DiscardHandler)})
	return m
}

// do runs a command and appends it to the journal.
func (m *model) do(args ...string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.apply(args)
	m.journal.Append(resp.AppendCommand(nil, args...))
}

func (m *model) apply(args []string) string {
	switch name := strings.ToLower(args[0]); {
	case len(args) < map[string]int{"set": 3, "append": 3, "del": 2, "select": 2}[name]:
		return "-ERR wrong number of arguments\r\n"
	case name == "set":
		m.keys[args[1]] = args[2]
	case name == "append":
		m.keys[args[1]] += args[2]
	case name == "del":
		delete(m.keys, args[1])
	case name != "select" && name != "multi" && name != "exec" || name == "select" && args[1] != "0":
		return "-ERR unknown command\r\n"
	}
	return "+OK\r\n"
}

// write writes a snapshot as an RDB file. It calls the callback, at, while no
// key can change.
func (m *model) write(_ context.Context, w io.Writer, at func()) error {
	if err := m.step("before"); err != nil {
		return err
	}
	m.mu.Lock()
	keys := maps.Clone(m.keys)
	at()
	m.mu.Unlock()
	out := rdb.NewWriter(w, rdb.Format{Checksum: true})
	m.must(out.Begin())
	var e rdb.Encoder
	for key, value := range keys {
		e.Key(rdb.TypeString, []byte(key), 0)
		e.Text([]byte(value))
	}
	if err := errors.Join(out.Chunk(e.Chunk), out.End()); err != nil {
		return err
	}
	return m.step("after")
}

func (m *model) step(name string) error {
	if m.snapshot == nil {
		return nil
	}
	return m.snapshot(name)
}

// Load reads the strings of an RDB file.
func (m *model) Load(_ context.Context, in io.Reader) (bytes int64, rest io.Reader, err error) {
	r := rdb.NewReader(in, true)
	for {
		key, err := r.Next()
		if errors.Is(err, io.EOF) {
			held, rest := r.Rest()
			return r.Offset(), restOf(held, rest), nil
		}
		if err != nil {
			return 0, nil, err
		}
		name := string(key.Key)
		var v rdb.Value
		if err := r.Read(&v); err != nil {
			return 0, nil, err
		}
		m.keys[name] = string(v.Text(0))
	}
}

// Commands returns an applier for one file.
func (m *model) Commands() AOFApplier { return &modelApplier{model: m} }

type modelApplier struct {
	*model
	multi bool
	queue [][]string
}

func (a *modelApplier) Apply(args [][]byte, _ int) []byte {
	var text []string
	for _, arg := range args {
		text = append(text, string(arg))
	}
	switch {
	case strings.EqualFold(text[0], "multi"):
		a.multi = true
	case strings.EqualFold(text[0], "exec"):
		a.multi = false
		for _, queued := range a.queue {
			a.apply(queued)
		}
		a.queue = nil
	case a.multi:
		a.queue = append(a.queue, text)
	default:
		return []byte(a.apply(text))
	}
	return []byte("+OK\r\n")
}

// loadFolder returns a model with the keys of the append-only file in dir.
func loadFolder(t testing.TB, dir string) (*model, AOFLoaded, error) {
	t.Helper()
	m := newModel(t, dir)
	loaded, err := m.aof.Load(t.Context(), m)
	return m, loaded, err
}

// same fails the test unless the append-only file in dir has the wanted keys.
func same(t testing.TB, dir string, want map[string]string, when string) {
	t.Helper()
	if m, _, err := loadFolder(t, dir); err != nil || !maps.Equal(m.keys, want) {
		t.Errorf("%s: the loaded keys differ (got %d, want %d); %v", when, len(m.keys), len(want), err)
	}
}

// crashed returns a copy of a folder, as a crash of the process would leave it
// at this moment.
func crashed(t testing.TB, dir string) string {
	t.Helper()
	to := t.TempDir()
	if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return to
}

// files returns the names of all files in the AOF folder under dir.
func files(t testing.TB, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(filepath.Join(dir, "appendonlydir"))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

func readFile(t testing.TB, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return text
}
