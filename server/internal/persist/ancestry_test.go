package persist

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"slotbench/internal/redis/aof"
	"slotbench/server/internal/ancestry"
)

// readIncrement returns the position and the keys of an increment, which may be cut
// off.
func readIncrement(t *testing.T, text string) (ancestry.Position, map[string]string) {
	t.Helper()
	m := &model{keys: map[string]string{}}
	l := aofLoader{keys: m}
	if _, err := l.apply(t.Context(), &aof.Reader{In: strings.NewReader(text)}); err != nil && !errors.Is(err, aof.ErrTruncated) {
		t.Fatalf("%q: %v", text, err)
	}
	return l.loaded.Position, m.keys
}

// newCountingWriter returns a writer that stores the position at *at, with the
// journal's end as its offset.
func newCountingWriter(at *ancestry.Position) *testWriter {
	w := newTestWriter(FsyncEverySecond)
	w.options.Timestamps = true
	w.config.Position = func() ancestry.Position { return at.At(w.config.Journal.End()) }
	return w
}

// TestPositionAtEveryByte cuts off an increment anywhere. Its position must be one
// at which the journal had exactly the loaded keys, or a replica that continues
// from there would get other data.
func TestPositionAtEveryByte(t *testing.T) {
	at := ancestry.Position{ID: strings.Repeat("a", 40)}
	w := newCountingWriter(&at)
	valueAt := map[int64]string{0: ""} // by offset in the journal
	value := ""
	add := func(lines ...string) {
		for _, line := range lines {
			if v, sets := strings.CutPrefix(line, "set a "); sets {
				value = v
			}
		}
		valueAt[w.config.Journal.Append([]byte(commands(lines...)))] = value
	}
	add("set a 1")
	add("PING")
	add("set a 2")
	add("SELECT 0")
	w.tick()
	at = at.At(w.config.Journal.End()).Renamed(strings.Repeat("b", 40))
	w.renamed.Store(true)
	add("MULTI", "PUBLISH c m", "set a 3", "EXEC")
	changed := w.config.Journal.End()
	add("PING")
	add("REPLCONF GETACK *")
	if err := w.close(); err != nil {
		t.Fatal(err)
	}

	file := string(w.file.data)
	for cut := range len(file) {
		p, keys := readIncrement(t, file[:cut])
		if want, found := valueAt[p.Offset]; !found || keys["a"] != want || want != "" && !p.Known() {
			t.Fatalf("%q has the position %v and the keys %v", file[:cut], p, keys)
		}
	}
	want := at.At(w.config.Journal.End())
	want.Changed = changed
	if got, _ := readIncrement(t, file); !reflect.DeepEqual(got, want) {
		t.Errorf("%q has the position %v, want %v", file, got, want)
	}
	if got, _ := readIncrement(t, file+commands("SELECT 0", "set a 4")); got.Known() {
		t.Errorf("after Redis has continued the file, it has the position %v", got)
	}
}

// TestPositionAfterFullSync checks that the old file does not get the position of
// the data that have replaced its own.
func TestPositionAfterFullSync(t *testing.T) {
	old := strings.Repeat("a", 40)
	at := ancestry.Position{ID: old}
	w := newCountingWriter(&at)
	w.append("set", "a", "1")
	w.tick()
	w.config.Journal.Reset(1000)
	at = ancestry.Position{ID: strings.Repeat("b", 40)}
	w.renamed.Store(true)
	if err := w.close(); err != nil {
		t.Fatal(err)
	}
	if got, _ := readIncrement(t, string(w.file.data)); got.ID != old {
		t.Errorf("the old file has the position %v", got)
	}
}
