package sides

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/redis/glob"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
)

// numbered returns n keys with a prefix, and some more keys and their values.
func numbered(prefix string, n int, more ...string) keyspace {
	keys := keyspace{}
	for i := range n {
		keys[fmt.Sprint(prefix, i)] = "v"
	}
	for i := 0; i < len(more); i += 2 {
		keys[more[i]] = more[i+1]
	}
	return keys
}

// emptyTarget starts a server, and changes into a folder without logs.
func emptyTarget(t *testing.T) *testServer {
	t.Chdir(t.TempDir())
	return startServer(t)
}

func (s *testServer) mustCopy(t *testing.T, source string, o keycopy.Options) *Report {
	t.Helper()
	r, err := s.copyFrom(t, source, o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (s *testServer) want(t *testing.T, keys keyspace) {
	t.Helper()
	if got := s.keys(); !maps.Equal(got, keys) {
		t.Errorf("the target has %v, want %v", got, keys)
	}
}

func wantWarning(t *testing.T, r *Report, part string) {
	t.Helper()
	if !strings.Contains(strings.Join(r.Warnings, " "), part) {
		t.Errorf("the warnings are %q, want %q", r.Warnings, part)
	}
}

func TestDryRunNamesAConflict(t *testing.T) {
	target := emptyTarget(t)
	target.Text("SET", "k0", "theirs")
	writeDump(t, "dump.rdb", numbered("k", 2), 0, "")
	wantWarning(t, target.mustCopy(t, "dump.rdb", keycopy.Options{DryRun: true}), `would fail: the target already has the key "k0"`)
	if r := target.mustCopy(t, "dump.rdb", keycopy.Options{DryRun: true, OnConflict: keycopy.Skip}); len(r.Warnings) > 0 {
		t.Errorf("with skip, the warnings are %q", r.Warnings)
	}
}

func TestWarningsAreShownOnce(t *testing.T) {
	target := emptyTarget(t)
	target.Text("SET", "k0", "theirs")
	writeDump(t, "dump.rdb", numbered("k", 1), 0, "")
	var told []string
	for _, tell := range []func(string){nil, func(text string) { told = append(told, text) }} {
		r := target.mustCopy(t, "dump.rdb", keycopy.Options{DryRun: true, Tell: tell})
		shown := append(r.document(output.View{Medium: human.OnTerminal}).Notices.Texts(), told...)
		if strings.Count(strings.Join(shown, " "), "would fail") != 1 {
			t.Errorf("the user reads %q, want the warning once", shown)
		}
	}
}

// commandIn returns the flags of the command that an error gives for a purpose.
func commandIn(t *testing.T, err error, purpose string) []string {
	t.Helper()
	found := regexp.MustCompile("To " + purpose + "[^`]*, run `loadgen copy ([^`]*)`").FindStringSubmatch(fmt.Sprint(err))
	if found == nil {
		t.Fatalf("the error is %v, want a command to %s", err, purpose)
	}
	return strings.Fields(found[1])
}

func TestNothingIsDeletedUnasked(t *testing.T) {
	target, source := emptyTarget(t), startServer(t)
	target.Text("SET", "own", "v")
	source.hold(numbered("k", 5))
	target.mustCopy(t, source.url, keycopy.Options{})
	source.hold(numbered("k", 3, "k0", "changed"))

	wantWarning(t, target.mustCopy(t, source.url, keycopy.Options{DryRun: true}), "no longer has (2)")
	_, err := target.copyFrom(t, source.url, keycopy.Options{})
	if flags := commandIn(t, err, "delete them"); !slices.Equal(flags, []string{"--delete"}) {
		t.Errorf("the command has the flags %q", flags)
	}
	if _, err := target.copyFrom(t, source.url, keycopy.Options{OnConflict: keycopy.Replace, Assume: []string{keycopy.AssumeDeleted}}); err == nil {
		t.Error("other flags than --delete end the error")
	}
	wantWarning(t, target.mustCopy(t, source.url, skip), "stay on the target (2)")
	target.want(t, numbered("k", 5, "k0", "changed", "own", "v"))
	target.mustCopy(t, source.url, keycopy.Options{Delete: true})
	target.want(t, numbered("k", 3, "k0", "changed", "own", "v"))
}

// TestOnlyFactsContinueALog copies two sources that share most of their keys. The second has another balance.
func TestOnlyFactsContinueALog(t *testing.T) {
	target, server := startServer(t), startServer(t)
	id := strings.Repeat("a", 40)
	file := func(format, id string) func(*testing.T, keyspace, int) string {
		return func(t *testing.T, keys keyspace, day int) string {
			return writeDump(t, firstDay.AddDate(0, 0, day).Format(format), keys, day, id)
		}
	}
	for name, c := range map[string]struct {
		source    func(t *testing.T, keys keyspace, day int) string
		continues bool
	}{
		"the same path": {source: file("dump.rdb", "")},
		"dated folders": {source: file("2006-01-02/dump.rdb", "")},
		"a pipe": {source: func(t *testing.T, keys keyspace, day int) string {
			return piped(t, writeDump(t, "dump.rdb", keys, day, ""))
		}},
		"the same address": {source: func(t *testing.T, keys keyspace, _ int) string {
			server.restart(t)
			server.hold(keys)
			return server.url
		}},
		"a replication id": {source: file("Monday.rdb", id), continues: true},
		"the same process": {continues: true, source: func(_ *testing.T, keys keyspace, _ int) string {
			server.hold(keys)
			return server.url
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			target.hold(nil)
			first, second := numbered("k", 9, "balance", "1"), numbered("k", 9, "balance", "2", "new", "v")
			log := target.mustCopy(t, c.source(t, first, 0), keycopy.Options{}).Log
			before := logSizes(t)
			_, err := target.copyFrom(t, c.source(t, second, 1), keycopy.Options{})
			if c.continues {
				target.want(t, second)
				return
			}
			target.want(t, first)
			if flags := commandIn(t, err, "continue that copy"); !slices.Equal(flags, []string{"--log", log}) || !maps.Equal(before, logSizes(t)) {
				t.Errorf("the command has the flags %q, and the logs went from %v to %v", flags, before, logSizes(t))
			}
			target.mustCopy(t, c.source(t, second, 1), keycopy.Options{Log: log})
			target.want(t, second)
		})
	}
}

func TestTheSameFileContinuesItsLog(t *testing.T) {
	target := emptyTarget(t)
	first := target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 3), 0, ""), keycopy.Options{})
	target.mustCopy(t, writeDump(t, "dump.rdb", numbered("other", 3), 1, ""), keycopy.Options{})
	if again := target.mustCopy(t, piped(t, writeDump(t, "moved", numbered("k", 3), 0, "")), keycopy.Options{}); again.Log != first.Log {
		t.Errorf("the log is %s, want %s", again.Log, first.Log)
	}
}

func TestEqualKeysStayTheTargetsOwn(t *testing.T) {
	target := emptyTarget(t)
	target.Text("SET", "shared", "v")
	if r := target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 2, "shared", "v"), 0, ""), mirror); r.Keys != 2 || r.Unchanged != 1 {
		t.Errorf("%+v, want two keys copied and one unchanged", r.Summary)
	}
	_, err := target.copyFrom(t, writeDump(t, "dump.rdb", numbered("k", 2, "shared", "changed"), 1, ""), mirror)
	commandIn(t, err, "take the source's")
	target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 1), 2, ""), mirror)
	target.want(t, numbered("k", 1, "shared", "v"))

	target.Value("EXPIRE", "shared", "3600")
	_, err = target.copyFrom(t, writeDump(t, "dump.rdb", numbered("k", 1, "shared", "v"), 3, ""), mirror)
	commandIn(t, err, "take the source's")
}

func TestReplaceTakesOverOnlyKeysThatDiffer(t *testing.T) {
	target := emptyTarget(t)
	target.Text("MSET", "equal", "v", "different", "own")
	replacing := mirror
	replacing.OnConflict = keycopy.Replace
	target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 2, "equal", "v", "different", "v"), 0, ""), replacing)
	target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 2), 1, ""), replacing)
	target.want(t, numbered("k", 2, "equal", "v"))
}

// A restarted source looks like another one. If its mirror began a new log, no older key would ever be deleted.
func TestDeleteBeginsNoLogBesideAnother(t *testing.T) {
	target, source, restarted := emptyTarget(t), startServer(t), startServer(t)
	source.hold(numbered("k", 3))
	first := target.mustCopy(t, source.url, keycopy.Options{Delete: true})
	restarted.hold(numbered("k", 2))
	_, err := target.copyFrom(t, restarted.url, keycopy.Options{Delete: true})
	if flags := commandIn(t, err, "continue that copy"); !slices.Equal(flags, []string{"--log", first.Log}) {
		t.Errorf("the command has the flags %q", flags)
	}
	wantWarning(t, target.mustCopy(t, restarted.url, keycopy.Options{Delete: true, Log: "new.jsonl"}), "--delete never removes them")
}

func TestDeleteNeedsALogForABackup(t *testing.T) {
	target := emptyTarget(t)
	log := target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 3), 0, ""), keycopy.Options{}).Log
	_, err := target.copyFrom(t, "dump.rdb", keycopy.Options{Delete: true})
	if flags := commandIn(t, err, "use the log"); !slices.Equal(flags, []string{"--log", log}) {
		t.Errorf("the command has the flags %q", flags)
	}
}

func TestOtherFiltersGetAnotherLog(t *testing.T) {
	target, source := emptyTarget(t), startServer(t)
	source.hold(numbered("k", 3, "tenant", "v"))
	log := target.mustCopy(t, source.url, keycopy.Options{Names: glob.Selection{Match: []string{"tenant"}}}).Log
	source.Value("DEL", "tenant")
	_, err := target.copyFrom(t, source.url, keycopy.Options{Log: log, Delete: true})
	commandIn(t, err, "begin another log")
	target.mustCopy(t, source.url, keycopy.Options{Delete: true})
	target.want(t, numbered("k", 3, "tenant", "v"))
}

func TestMirrorOfOneType(t *testing.T) {
	target := emptyTarget(t)
	o := mirror
	o.Kinds = []rdb.Kind{rdb.String}
	for day := range 2 {
		target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 3-day), day, ""), o)
		target.want(t, numbered("k", 3-day))
	}
}

// TestBackAndForth replaces the keys of a save by those of another, which has its own log, and copies the first again.
func TestBackAndForth(t *testing.T) {
	target := emptyTarget(t)
	monday := writeDump(t, "mon.rdb", numbered("k", 2, "counter", "1"), 0, "")
	tuesday := writeDump(t, "tue.rdb", numbered("k", 3, "counter", "2"), 1, "")
	target.mustCopy(t, tuesday, keycopy.Options{})
	target.mustCopy(t, monday, replace)
	_, err := target.copyFrom(t, tuesday, keycopy.Options{})
	commandIn(t, err, "take the source's")
	target.mustCopy(t, tuesday, replace)
	target.want(t, numbered("k", 3, "counter", "2"))
}

// TestKeysOfOldLogs continues logs of schemas 1 and 2 with a backup that has only the key k.
func TestKeysOfOldLogs(t *testing.T) {
	target := emptyTarget(t)
	const (
		unfiltered = `{"event":"begin","schema":1,"target":["TARGET"]}`
		all        = `{"event":"begin","schema":2,"target":["TARGET"],"named":true,"guessed":true}`
		some       = `{"event":"begin","schema":2,"target":["TARGET"],"filters":"match [\"a*\"]"}`
		write      = `{"event":"write","batch":1,"keys":[{"key":"a","sum":"1"}]}`
		lacked     = `{"event":"lacked","keys":[{"key":"a"}]}`
		found      = `{"event":"found","keys":[{"key":"a"}]}`
	)
	writeDump(t, "dump.rdb", numbered("k", 1), 0, "")
	for name, c := range map[string]struct {
		lines   []string
		kinds   []rdb.Kind
		deletes bool
	}{
		"the same filters":            {lines: []string{all, write, some}, deletes: true},
		"other filters":               {lines: []string{some, write, all}},
		"found with these filters":    {lines: []string{some, write, all, found}, deletes: true},
		"rewritten with others":       {lines: []string{all, write, some, write}},
		"lacked":                      {lines: []string{all, write, lacked, all}},
		"lacked, and written again":   {lines: []string{all, write, lacked, all, write}, deletes: true},
		"schema 1":                    {lines: []string{unfiltered, write}, deletes: true},
		"schema 1, and other filters": {lines: []string{unfiltered, write, some, all}},
		"schema 1, and a type":        {lines: []string{unfiltered, write}, kinds: []rdb.Kind{rdb.String}},
	} {
		t.Run(name, func(t *testing.T) {
			target.hold(keyspace{"a": "v"})
			text := strings.ReplaceAll(strings.Join(c.lines, "\n")+"\n", "TARGET", strings.TrimPrefix(target.url, "redis://"))
			if err := os.WriteFile(mirror.Log, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			o := mirror
			o.Kinds = c.kinds
			o.Assume = []string{keycopy.AssumeUnchanged}
			want := numbered("k", 1, "a", "v")
			if c.deletes {
				delete(want, "a")
			}
			for range 2 {
				target.mustCopy(t, "dump.rdb", o)
				target.want(t, want)
			}
		})
	}
}
