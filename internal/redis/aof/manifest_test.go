package aof

import (
	"errors"
	"reflect"
	"strings"
	"testing"
)

func TestManifests(t *testing.T) {
	for text, want := range map[string]string{ // maps a manifest to the text written for it, or to a part of the error
		"file a.aof.1.base.rdb seq 1 type b\nfile a.aof.1.incr.aof seq 1 type i\n": "",
		"file \"my app.aof\" seq 1 type b\n":                                       "",
		"file \"it's \\\"new\\\".aof\" seq 1 type b\n":                             "",
		"# a remark\nfile a seq 3 type h\nfile b seq 4 type i later x\n":           "file a seq 3 type h\nfile b seq 4 type i\n",
		"file i seq 1 type i\nfile b seq 2 type b\n":                               "file b seq 2 type b\nfile i seq 1 type i\n",
		"SEQ 1 TYPE b FILE a\n":                                                    "file a seq 1 type b\n",
		"":                                                                         "it is empty",
		"\n":                                                                       "line 1: want file",
		"file a seq 1 type b":                                                      "line 1: its end is missing",
		"file a seq 1 type b\nfile b seq 2 type b\n":                               "line 2: a second base",
		"file a seq 2 type i\nfile b seq 2 type i\n":                               "line 2: seq 2 does not come after 2",
		"file a seq 1 type x\n":                                                    "want b, i or h",
		"file a seq 0 type b\n":                                                    "want a number from 1 on",
		"file ../a seq 1 type b\n":                                                 "without a folder",
		"file a\\b seq 1 type b\n":                                                 "without a folder",
		"file \"a seq 1 type b\n":                                                  "a quote is not closed",
		"file a seq 1 typ b\n":                                                     "want file",
		"file " + strings.Repeat("a", 1024) + " seq 1 type b\n":                    "longer than 1024",
	} {
		m, err := ParseManifest([]byte(text))
		if want == "" {
			want = text
		}
		if err != nil {
			if !errors.Is(err, ErrManifest) || !strings.Contains(err.Error(), want) {
				t.Errorf("%q: %v, want %q", text, err, want)
			}
		} else if got := string(m.Append(nil)); got != want {
			t.Errorf("%q is written as %q, want %q", text, got, want)
		}
	}
}

// A rewrite changes the manifest as in Redis: it adds an increment, then a new
// base, and then deletes the old files.
func TestRewriteChangesTheManifest(t *testing.T) {
	m := Upgraded("a.aof")
	if !m.IsUpgrade("a.aof") || m.IsUpgrade("b.aof") {
		t.Error("IsUpgrade of an upgraded manifest: want true for a.aof and false for b.aof")
	}
	steps := []struct {
		change func()
		want   string
	}{
		{func() {}, "file a.aof seq 1 type b\n"},
		{func() { m, _ = m.WithIncrement("a.aof") }, "file a.aof seq 1 type b\nfile a.aof.1.incr.aof seq 1 type i\n"},
		{func() { m, _ = m.WithIncrement("a.aof") },
			"file a.aof seq 1 type b\nfile a.aof.1.incr.aof seq 1 type i\nfile a.aof.2.incr.aof seq 2 type i\n"},
		{func() { m, _ = m.WithBase("a.aof", RDB, 2) },
			"file a.aof.2.base.rdb seq 2 type b\nfile a.aof seq 1 type h\nfile a.aof.1.incr.aof seq 1 type h\nfile a.aof.2.incr.aof seq 2 type i\n"},
		{func() { m = m.WithoutHistory() }, "file a.aof.2.base.rdb seq 2 type b\nfile a.aof.2.incr.aof seq 2 type i\n"},
		{func() { m, _ = m.WithBase("a.aof", Commands, 3) },
			"file a.aof.3.base.aof seq 3 type b\nfile a.aof.2.base.rdb seq 2 type h\nfile a.aof.2.incr.aof seq 2 type h\n"},
		// The manifest has no increments any more, so their numbers
		// start at 1 again. Number 2 is skipped, because an old file
		// with its name still exists.
		{func() { m, _ = m.WithIncrement("a.aof"); m, _ = m.WithIncrement("a.aof") },
			"file a.aof.3.base.aof seq 3 type b\nfile a.aof.2.base.rdb seq 2 type h\nfile a.aof.2.incr.aof seq 2 type h\n" +
				"file a.aof.1.incr.aof seq 1 type i\nfile a.aof.3.incr.aof seq 3 type i\n"},
	}
	for i, step := range steps {
		step.change()
		if got := string(m.Append(nil)); got != step.want {
			t.Fatalf("step %d: %s\nwant %s", i, got, step.want)
		}
	}
}

// A change to a copy must not affect the original manifest.
func TestChangesAreCopies(t *testing.T) {
	var m Manifest
	for range 5 {
		m, _ = m.WithIncrement("a")
	}
	before := string(m.Append(nil))
	one, _ := m.WithIncrement("b")
	two, _ := m.WithIncrement("c")
	if string(m.Append(nil)) != before || one.Increments[5].Name != "b.6.incr.aof" || two.Increments[5].Name != "c.6.incr.aof" {
		t.Errorf("copies are not independent: the original was %s and is now %s; the copies are %s and %s", before, m.Append(nil), one.Append(nil), two.Append(nil))
	}
}

// Every manifest that can be parsed must be unchanged by writing it and parsing
// it again.
func FuzzManifest(f *testing.F) {
	f.Add("file a.aof.1.base.rdb seq 1 type b\nfile a.aof.1.incr.aof seq 1 type i\nfile \"a b\" seq 9 type h\n")
	f.Add("# x\nfile '\\x41' seq 1 type b extra \"\\x00\"\n")
	f.Fuzz(func(t *testing.T, text string) {
		m, err := ParseManifest([]byte(text))
		if err != nil {
			return
		}
		written := m.Append(nil)
		if len(written) == 0 {
			return // the manifest only has comments
		}
		again, err := ParseManifest(written)
		if err != nil && len(text) < maxLineBytes/4 || err == nil && !reflect.DeepEqual(m, again) {
			t.Errorf("%q is written as %q, which does not parse to the same manifest: %v", text, written, err)
		}
	})
}
