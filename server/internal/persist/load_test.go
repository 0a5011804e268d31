package persist

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"slotbench/internal/redis/rdb"
)

// fileOf returns an RDB file with the keys that write encodes.
func fileOf(t *testing.T, write func(e *rdb.Encoder)) *bytes.Buffer {
	t.Helper()
	var out bytes.Buffer
	w := rdb.NewWriter(&out, rdb.Format{Checksum: true})
	_ = w.Begin() // the Writer keeps its first error
	_ = w.Database(0, 1, 0)
	var e rdb.Encoder
	write(&e)
	_ = w.Chunk(e.Chunk)
	if err := w.End(); err != nil {
		t.Fatal(err)
	}
	return &out
}

func textKey(e *rdb.Encoder, key string, expireAtMillis int64) {
	e.Key(rdb.TypeString, []byte(key), expireAtMillis)
	e.Text([]byte("text"))
}

// TestDueKeys checks that Load leaves out expired keys, and loads them if
// KeepDue is set.
func TestDueKeys(t *testing.T) {
	file := fileOf(t, func(e *rdb.Encoder) {
		textKey(e, "due", nowMillis)
		textKey(e, "later", nowMillis+1)
		textKey(e, "always", 0)
	}).Bytes()
	for _, keep := range []bool{false, true} {
		n := newNode()
		n.Retain(keep)
		got, err := Load(t.Context(), bytes.NewReader(file), LoadOptions{Store: n, Limits: &limits, NowMillis: clock, KeepDue: keep})
		if err != nil {
			t.Fatal(err)
		}
		keys, due := int64(2), int64(1)
		if keep {
			keys, due = 3, 0
		}
		if total := n.count(); got.Keys != keys || got.Due != due || total != keys {
			t.Errorf("KeepDue %v: %d keys loaded, %d skipped, %d stored; want %d, %d, %d", keep, got.Keys, got.Due, total, keys, due, keys)
		}
	}
}

// TestLoadLeavesTheRest loads a snapshot that is followed by commands, as in an
// append-only file. Load must return the commands as Rest.
func TestLoadLeavesTheRest(t *testing.T) {
	file := fileOf(t, func(e *rdb.Encoder) { textKey(e, "k", 0) })
	file.WriteString("*1\r\n$4\r\nPING\r\n")
	got, err := Load(t.Context(), file, LoadOptions{Store: newNode(), Limits: &limits, NowMillis: clock})
	if err != nil {
		t.Fatal(err)
	}
	if rest, err := io.ReadAll(got.Rest); err != nil || string(rest) != "*1\r\n$4\r\nPING\r\n" {
		t.Errorf("Rest = %q, %v; want the PING command", rest, err)
	}
}

func TestLoadRefuses(t *testing.T) {
	large := func(e *rdb.Encoder, twice bool) {
		e.Key(rdb.TypeSet, []byte("large"), 0)
		e.Count(2 * rdb.HeldBytes / 10)
		for i := range 2 * rdb.HeldBytes / 10 {
			if twice && i == 7 {
				i = 6
			}
			e.Text(fmt.Appendf(nil, "%010d", i))
		}
	}
	for _, test := range []struct {
		name, want string
		write      func(e *rdb.Encoder)
	}{
		{"a key twice", `in the value of "k": the key occurs twice`, func(e *rdb.Encoder) { textKey(e, "k", 0); textKey(e, "k", 0) }},
		{"a member twice", `in the value of "s": Bad data format`, func(e *rdb.Encoder) {
			e.Key(rdb.TypeSet, []byte("s"), 0)
			e.Count(2)
			e.Text([]byte("x"))
			e.Text([]byte("x"))
		}},
		{"a member of a large set twice", `in the value of "large": an element occurs twice`, func(e *rdb.Encoder) { large(e, true) }},
		{"a large set", "", func(e *rdb.Encoder) { large(e, false) }},
		{"another database", `the key "other" is in database 3`, func(e *rdb.Encoder) {
			e.Data = append(e.Data, "\xfe\x03"...)
			textKey(e, "other", 0)
		}},
		{"an empty set", "", func(e *rdb.Encoder) {
			e.Key(rdb.TypeSet, []byte("s"), 0)
			e.Count(0)
			textKey(e, "k", 0)
		}},
	} {
		_, err := Load(t.Context(), fileOf(t, test.write), LoadOptions{Store: newNode(), Limits: &limits, NowMillis: clock})
		var format *rdb.FormatError
		if test.want == "" && err != nil || test.want != "" && (!errors.As(err, &format) || !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%s: %v, want %q", test.name, err, test.want)
		}
	}
}
