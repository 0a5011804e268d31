package persist

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"slotbench/internal/redis/aof"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
)

// writeAOF creates a folder with an append-only file that consists of the given
// increments.
func writeAOF(t testing.TB, increments ...string) (dir string, names []string) {
	t.Helper()
	dir = t.TempDir()
	folder := filepath.Join(dir, "appendonlydir")
	manifest := ""
	files := map[string]string{}
	for i, text := range increments {
		name := fmt.Sprintf("appendonly.aof.%d.incr.aof", i+1)
		manifest += fmt.Sprintf("file %s seq %d type i\n", name, i+1)
		files[name] = text
		names = append(names, filepath.Join(folder, name))
	}
	files["appendonly.aof.manifest"] = manifest
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir, names
}

func commands(lines ...string) (text string) {
	for _, line := range lines {
		text += string(resp.AppendCommand(nil, strings.Fields(line)...))
	}
	return text
}

// TestTruncatedAtEveryByte loads files that end within their last command or
// transaction. Load must remove the incomplete part, and the file must accept
// new commands afterwards.
func TestTruncatedAtEveryByte(t *testing.T) {
	whole := commands("SELECT 0", "set a 1") + "#TS:1700000000\r\n"
	for _, last := range []string{commands("set a 2"), "#TS:1700000001\r\n" + commands("MULTI", "set a 2", "set b 3", "EXEC")} {
		for cut := range len(last) {
			dir, names := writeAOF(t, whole+last[:cut])
			m, loaded, err := loadFolder(t, dir)
			if err != nil || !maps.Equal(m.keys, map[string]string{"a": "1"}) {
				t.Fatalf("cut to %q: %v, %v", last[:cut], m.keys, err)
			}
			left, err := os.ReadFile(names[0])
			m.must(err)
			if !strings.HasPrefix(whole+last[:cut], string(left)) || loaded.CutBytes != int64(len(whole)+cut-len(left)) {
				t.Fatalf("cut to %q: the file now holds %q, but CutBytes = %d", last[:cut], left, loaded.CutBytes)
			}
			m.must(m.aof.Start(t.Context()))
			m.do("set", "c", "4")
			m.must(m.aof.TurnOff())
			same(t, dir, map[string]string{"a": "1", "c": "4"}, "after a further write")
		}
	}
}

func TestDamagedFilesAreRefused(t *testing.T) {
	first := commands("set a 1")
	for _, c := range []struct {
		files   []string
		lenient bool
		file    int
		want    string
	}{
		{[]string{first + "\x00\x00\x00"}, true, 0, fmt.Sprintf("offset %d: '\\x00' where a command", len(first))},
		{[]string{first + "*1\r\n+x\r\n" + first}, true, 0, fmt.Sprintf("offset %d: ", len(first))},
		{[]string{first + "*0\r\n" + first}, true, 0, "without arguments"},
		{[]string{first + commands("xadd s * f v") + first}, true, 0, fmt.Sprintf("offset %d: \"xadd\" is answered", len(first))},
		{[]string{first, first + commands("select 1")}, true, 1, `"select" is answered`},
		{[]string{first + "*3\r\n$3\r\nset", first}, true, 0, "other files follow"},
		{[]string{first + commands("MULTI") + first, first}, true, 0, "other files follow"},
		{[]string{first + "*3\r\n$3\r\nset"}, false, 0, fmt.Sprintf("offset %d: the file ends within a command. Set aof-load-truncated", len(first))},
		{[]string{"#" + strings.Repeat("x", 2000) + "\r\n"}, true, 0, "annotation"},
	} {
		dir, names := writeAOF(t, c.files...)
		m := newModel(t, dir)
		m.options.LoadTruncated = c.lenient
		_, err := m.aof.Load(t.Context(), m)
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), names[c.file]) {
			t.Errorf("%q: %v, want %s", c.files, err, c.want)
		}
		for i, name := range names {
			if left := testkit.ReadFile(t, name); string(left) != c.files[i] {
				t.Errorf("%q was changed to %q", c.files[i], left)
			}
		}
	}
	dir, names := writeAOF(t, first)
	if err := os.Remove(names[0]); err != nil {
		t.Fatal(err)
	}
	if _, _, err := loadFolder(t, dir); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), names[0]) {
		t.Errorf("Load with a missing file = %v, want ErrDamaged with the file's name", err)
	}
}

// FuzzAOF truncates files. Load must accept the complete part, and load the
// same keys again when only that part is left.
func FuzzAOF(f *testing.F) {
	f.Add(commands("SELECT 0", "set a 1", "MULTI", "set b 1", "EXEC")+"#TS:1\r\n*1\r\n$", byte(0))
	f.Add("*2\r\n$3\r\ndel\r\n$1\r\na\r\n*3\r\n$6\r\nappend\r\n$536870912\r\n", byte(3))
	f.Fuzz(func(t *testing.T, text string, pieces byte) {
		read := func(text string) (map[string]string, int64, error) {
			m := &model{keys: map[string]string{}}
			l := aofLoader{keys: m}
			in := io.Reader(strings.NewReader(text))
			if pieces > 0 {
				in = iotest.OneByteReader(in)
			}
			whole, err := l.apply(t.Context(), &aof.Reader{In: in})
			return m.keys, whole, err
		}
		keys, whole, err := read(text)
		if err == nil && whole != int64(len(text)) || whole > int64(len(text)) {
			t.Fatalf("apply consumed %d bytes of a %d-byte input", whole, len(text))
		}
		again, all, failed := read(text[:whole])
		if failed != nil || all != whole || !maps.Equal(keys, again) {
			t.Fatalf("the complete part has %d bytes (%v), but reading it again gives a different result: %d bytes (%v)", whole, err, all, failed)
		}
	})
}
