package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

// written returns a file of strings and collections, some of them compressed,
// and a description of each key.
func written(t testing.TB, f Format, keys int) (file []byte, want []string) {
	t.Helper()
	var out bytes.Buffer
	w := NewWriter(&out, f)
	_ = w.Begin() // End returns the error
	_ = w.Aux("redis-ver", "7.0.15")
	_ = w.AuxInt("repl-offset", 1<<40)
	_ = w.Database(0, uint64(keys), 1)
	e := Encoder{Notes: true}
	flush := func() {
		if err := w.Chunk(e.Chunk); err != nil {
			t.Fatal(err)
		}
		e.Chunk = Chunk{}
	}
	e.Full = flush
	random := rand.New(rand.NewPCG(1, 2))
	for i := range keys {
		key := fmt.Sprint("key:", i)
		text := strings.Repeat(fmt.Sprint(random.IntN(1000)), random.IntN(200))
		switch i % 3 {
		case 0:
			e.Key(TypeString, []byte(key), int64(i))
			e.Text([]byte(text))
			want = append(want, fmt.Sprintf("%s %d string %q", key, i, []string{text}))
		case 1:
			e.Key(TypeSortedSet, []byte(key), 0)
			e.Count(2)
			for score, member := range []string{text + "a", text + "b"} {
				e.Text([]byte(member))
				e.Score(float64(score))
			}
			want = append(want, fmt.Sprintf("%s 0 zset %q", key, []string{text + "a", text + "b"}))
		case 2:
			e.Key(TypeHash, []byte(key), 0)
			e.Count(1)
			e.Text([]byte(text))
			e.Text([]byte(key))
			want = append(want, fmt.Sprintf("%s 0 hash %q", key, []string{text, key}))
		}
	}
	flush()
	if err := w.End(); err != nil || w.Written() != int64(out.Len()) {
		t.Fatal(err, w.Written(), out.Len())
	}
	return out.Bytes(), want
}

// readAll returns a description of every key in a file.
func readAll(in io.Reader, sums bool) (all []string, err error) {
	r := NewReader(in, sums)
	var v Value
	for {
		key, err := r.Next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return all, err
		}
		head := fmt.Sprint(string(key.Key), " ", key.ExpireMillis, " ", key.Kind)
		if err := r.Read(&v); err != nil {
			return all, err
		}
		var texts []string
		for i := range v.ends {
			texts = append(texts, string(v.Text(i)))
		}
		all = append(all, fmt.Sprintf("%s %q", head, texts))
	}
}

func TestReaderReadsWhatWriterWrites(t *testing.T) {
	for _, f := range []Format{{true, true}, {false, true}, {true, false}, {false, false}} {
		file, want := written(t, f, 4500)
		if !f.Compression && len(file) <= windowBytes {
			t.Fatalf("the file has only %d bytes; the test needs one larger than the window", len(file))
		}
		for _, in := range []io.Reader{bytes.NewReader(file), iotest.HalfReader(bytes.NewReader(file))} {
			if got, err := readAll(in, true); err != nil || !slices.Equal(got, want) {
				t.Fatalf("%+v: %d keys, %v; want %d", f, len(got), err, len(want))
			}
		}
	}
	packed, _ := written(t, Format{Compression: true}, 300)
	plain, _ := written(t, Format{}, 300)
	if len(packed) > len(plain)/2 {
		t.Errorf("%d bytes compressed, %d bytes uncompressed; want compression to save at least half", len(packed), len(plain))
	}
}

// TestDamageIsFound truncates a file at every position, and changes each of its
// bytes.
func TestDamageIsFound(t *testing.T) {
	file, _ := written(t, Format{Compression: true, Checksum: true}, 6)
	for i := range file {
		var format *FormatError
		if _, err := readAll(bytes.NewReader(file[:i]), true); !errors.As(err, &format) {
			t.Fatalf("truncated to %d of %d bytes: got %v, want a *FormatError", i, len(file), err)
		}
		damaged := bytes.Clone(file)
		damaged[i] ^= 1 << (i % 8)
		if _, err := readAll(bytes.NewReader(damaged), true); !errors.As(err, &format) {
			t.Fatalf("with byte %d of %d changed: got %v, want a *FormatError", i, len(file), err)
		}
	}
}

// TestReaderNamesUnsupportedData reads files with data that a Value can't hold.
func TestReaderNamesUnsupportedData(t *testing.T) {
	file := func(version string, parts ...string) string {
		return "REDIS" + version + strings.Join(parts, "") + "\xff12345678"
	}
	const module = "\x81\x04\xae\x0b\x5c\x37\xb2\x9c\x01" // the id of a module
	for _, test := range []struct{ name, file, want string }{
		{"a function", file("0010", "\xf5\x1c#!lua name=mylib\nreturn 1234"), `the function library "mylib"`},
		{"a stream", file("0010", "\x0f\x01s"), `in the value of "s": Bad data format: streams`},
		{"a module's value", file("0010", "\x07\x01m"), `in the value of "m": Bad data format: values of modules`},
		{"a module's data", file("0010", "\xf7"+module), "data of the module"},
		{"a module's data about a key", file("0014", "\xf3\x01abcd"), "a module's key metadata"},
		{"an array", file("0014", "\x1c\x01a"), `in the value of "a": Bad data format: arrays`},
		{"a template-encoded hash", file("0015", "\xf2\x01\x02\x01f\x01g", "\x1e\x01h"), `in the value of "h": Bad data format: template-encoded hashes`},
		{"a path hash", "VALKEY081\x17\x01p\xff12345678", `in the value of "p": Bad data format: path hashes`},
		{"a command within the file", "VALKEY081\xf2*1\r\n$4\r\nPING\r\n\xff12345678", "commands that arrived while it was written"},
		{"a newer version", file("0018"), "the file has Redis's format version 18"},
		{"a newer Valkey", "VALKEY083\xff12345678", "the file has Valkey's format version 83"},
		{"an unknown type", file("0010", "\x40\x01k"), "value type 64"},
		{"not an RDB file", "hello, this is text", "no RDB file"},
	} {
		if _, err := readAll(strings.NewReader(test.file), false); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %s", test.name, err, test.want)
		}
	}
}

// TestNewestVersions reads keys of known types in files of Redis 8.12 and Valkey
// 9.2, and their DUMP payloads.
func TestNewestVersions(t *testing.T) {
	for _, file := range [][]byte{
		newDumpFile("REDIS0017").op(opTemplate).lengths(1, 2).texts("f", "g").op(0).texts("a", "v").end(),
		newDumpFile("VALKEY081").op(0).texts("a", "v").end(),
	} {
		got, err := readAll(bytes.NewReader(file), true)
		if want := []string{`a 0 string ["v"]`}; err != nil || !slices.Equal(got, want) {
			t.Errorf("%.9q: %q, %v, want %q", file, got, err, want)
		}
	}
	for _, version := range []uint16{14, 15, 17, 80, 81} {
		var v Value
		if err := v.ReadDump(seal([]byte("\x00\x01v"), version)); err != nil {
			t.Errorf("a payload of version %d: %v", version, err)
		}
	}
}

// TestLargeValuesGoToAVisitor reads a set that is larger than HeldBytes, and the
// keys after it.
func TestLargeValuesGoToAVisitor(t *testing.T) {
	var out bytes.Buffer
	w := NewWriter(&out, Format{})
	_ = w.Begin() // End returns the error
	e := Encoder{Full: nil}
	const members = 100_000
	e.Key(TypeSet, []byte("large"), 0)
	e.Count(members)
	for i := range members {
		e.Text(fmt.Appendf(nil, "member:%010d", i))
	}
	e.Key(TypeString, []byte("next"), 0)
	e.Text(bytes.Repeat([]byte("long"), windowBytes)) // longer than the window
	_ = w.Chunk(e.Chunk)
	if err := w.End(); err != nil {
		t.Fatal(err)
	}
	r := NewReader(&out, false)
	var got textList
	v := Value{Large: func(kind Kind) Visitor {
		if kind != Set {
			t.Errorf("Large was called for a %s, want only the set", kind)
		}
		return &got
	}}
	for _, want := range []string{"large", "next"} {
		if key, err := r.Next(); err != nil || string(key.Key) != want {
			t.Fatal(err)
		}
		if err := r.Read(&v); err != nil {
			t.Fatal(err)
		}
	}
	if len(got) != members || got[members-1] != "member:0000099999" {
		t.Errorf("the Visitor received %d members; want 100000, ending with member:0000099999", len(got))
	}
	if len(v.Text(0)) != 4*windowBytes {
		t.Errorf("the long string has %d bytes, want %d", len(v.Text(0)), 4*windowBytes)
	}
	if _, err := r.Next(); !errors.Is(err, io.EOF) {
		t.Error(err)
	}
}

// FuzzReader reads arbitrary data, and compares the result with that of a
// Skimmer: whatever the Reader accepts, the Skimmer must accept too.
func FuzzReader(f *testing.F) {
	file, _ := written(f, Format{Compression: true, Checksum: true}, 6)
	f.Add(file)
	f.Add(redisFile())
	f.Add(valkeyFile())
	f.Fuzz(func(t *testing.T, file []byte) {
		got, err := readAll(bytes.NewReader(file), false)
		if err != nil {
			return
		}
		if skimmed, err := skimAll(NewMemorySkimmer(file)); err != nil || len(skimmed) != len(got) {
			t.Errorf("the Reader found %d keys, but the Skimmer found %d (error: %v)", len(got), len(skimmed), err)
		}
	})
}

// FuzzCompress compresses several strings with one compressor, and decompresses
// them.
func FuzzCompress(f *testing.F) {
	f.Add([]byte("abcabcabcabcabcabcabcabc"), []byte(strings.Repeat("x", 1000)))
	f.Add([]byte(strings.Repeat("0123456789abcdef", 1000)), []byte{})
	c := new(compressor)
	f.Fuzz(func(t *testing.T, first, second []byte) {
		for _, text := range [][]byte{first, second, append(bytes.Clone(first), second...)} {
			packed, ok := c.append([]byte("before"), text, len(text))
			if !ok {
				if string(packed) != "before" {
					t.Error("compression exceeded the limit but still changed dst")
				}
				continue
			}
			if len(packed)-6 > len(text) {
				t.Errorf("%d bytes compressed to %d, which exceeds the limit", len(text), len(packed)-6)
			}
			if back, err := appendLZF(nil, packed[6:], len(text)); err != nil || !bytes.Equal(back, text) {
				t.Fatalf("%q comes back as %q: %v", text, back, err)
			}
		}
	})
}

// BenchmarkCompress compresses a string that resembles a typical cached value.
func BenchmarkCompress(b *testing.B) {
	text := []byte(strings.Repeat(`{"id":12345,"name":"somebody","tags":["a","b"]},`, 20))
	c := new(compressor)
	dst := make([]byte, 0, len(text))
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		dst, _ = c.append(dst[:0], text, len(text))
	}
}
