package sides

import (
	"fmt"
	"maps"
	"os"
	"regexp"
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

func TestTypeSaysThatItDeletesNothing(t *testing.T) {
	target := emptyTarget(t)
	o := keycopy.Options{Kinds: []rdb.Kind{rdb.String}}
	target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 3), 0, ""), o)
	wantWarning(t, target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 2), 1, ""), o), "with --type")
	target.want(t, numbered("k", 3))
}

// TestLeavingASharedLog follows the advice to give a server its own log.
func TestLeavingASharedLog(t *testing.T) {
	target := emptyTarget(t)
	target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 3), 0, ""), keycopy.Options{})
	r, _ := target.copyFrom(t, "dump.rdb", keycopy.Options{Log: "own.jsonl"})
	wantWarning(t, r, "pass --on-conflict replace once")
	target.mustCopy(t, "dump.rdb", keycopy.Options{Log: "own.jsonl", OnConflict: keycopy.Replace})
	target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 2), 1, ""), keycopy.Options{Log: "own.jsonl"})
	target.want(t, numbered("k", 2))
}

// TestTheLogInAConflictWorks follows the advice after a first attempt has already written a key.
func TestTheLogInAConflictWorks(t *testing.T) {
	target := emptyTarget(t)
	target.mustCopy(t, writeDump(t, "mon/dump.rdb", numbered("k", 5), 0, ""), keycopy.Options{})
	later := numbered("k", 4, "k0", "changed", "k1", "changed", "new", "v")
	r, err := target.copyFrom(t, writeDump(t, "tue/dump.rdb", later, 1, ""), keycopy.Options{})
	advice := regexp.MustCompile(`pass --log (\S+)`).FindStringSubmatch(strings.Join(r.Warnings, " "))
	if err == nil || !strings.Contains(err.Error(), "--log") || advice == nil {
		t.Fatalf("%v with the warnings %q, want a conflict that names a log", err, r.Warnings)
	}
	wantWarning(t, r, "from now on")
	target.want(t, numbered("k", 5, "new", "v"))
	target.mustCopy(t, "tue/dump.rdb", keycopy.Options{Log: advice[1]})
	target.want(t, later)
}

// TestBackAndForth replaces the keys of a save by those of an older one, and copies the later one again.
func TestBackAndForth(t *testing.T) {
	target := emptyTarget(t)
	monday := writeDump(t, "20231101/dump.rdb", numbered("k", 2, "counter", "1"), 0, "")
	tuesday := writeDump(t, "20231102/dump.rdb", numbered("k", 3, "counter", "2"), 1, "")
	target.mustCopy(t, tuesday, keycopy.Options{})
	target.mustCopy(t, monday, keycopy.Options{OnConflict: keycopy.Replace})
	target.want(t, numbered("k", 3, "counter", "1"))
	target.mustCopy(t, tuesday, keycopy.Options{})
	target.want(t, numbered("k", 3, "counter", "2"))
}

// TestTwoServersAtOnePath fetches the dumps of two servers, which share one name, to the same path again and again.
func TestTwoServersAtOnePath(t *testing.T) {
	target := emptyTarget(t)
	shop, blog := numbered("shop:", 12, "version", "v"), numbered("blog:", 15, "version", "v")
	both := maps.Clone(shop)
	maps.Copy(both, blog)
	target.mustCopy(t, writeDump(t, "dump.rdb", shop, 0, ""), keycopy.Options{})
	for day, keys := range []keyspace{blog, shop, blog} {
		if _, err := target.copyFrom(t, writeDump(t, "dump.rdb", keys, 1+day, ""), keycopy.Options{}); err == nil {
			t.Errorf("copy %d has no error", 2+day)
		}
		target.want(t, both)
	}
}

// TestForeignBackupAfterAnInterruption ends the first copy of the second server before it looks for deleted keys.
func TestForeignBackupAfterAnInterruption(t *testing.T) {
	target := emptyTarget(t)
	target.Text("SET", "theirs", "v")
	target.mustCopy(t, writeDump(t, "dump.rdb", numbered("shop:", 3), 0, ""), keycopy.Options{})
	writeDump(t, "dump.rdb", numbered("blog:", 3, "theirs", "v"), 1, "")
	for _, rule := range []keycopy.Conflict{keycopy.Fail, keycopy.Skip} {
		if _, err := target.copyFrom(t, "dump.rdb", keycopy.Options{OnConflict: rule}); err == nil || len(target.keys()) != 7 {
			t.Errorf("%s: the target has %v after the error %v", rule, target.keys(), err)
		}
	}
}

// TestLogOfSchemaOne continues a log that knows neither paths nor filters.
func TestLogOfSchemaOne(t *testing.T) {
	target := emptyTarget(t)
	log := target.mustCopy(t, writeDump(t, "mon/dump.rdb", numbered("a", 3, "b", "v"), 0, ""), keycopy.Options{}).Log
	text, err := os.ReadFile(log)
	if err == nil {
		text = regexp.MustCompile(`"schema":2(.*),"backup":.*`).ReplaceAll(text, []byte(`"schema":1$1}`))
		err = os.WriteFile(log, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	writeDump(t, "tue/dump.rdb", numbered("a", 2), 1, "")
	for _, dry := range []bool{true, false} {
		r := target.mustCopy(t, "tue/dump.rdb", keycopy.Options{Names: glob.Selection{Match: []string{"a*"}}, DryRun: dry})
		wantWarning(t, r, "is from an earlier release")
	}
	target.want(t, numbered("a", 2, "b", "v"))
	target.mustCopy(t, "tue/dump.rdb", keycopy.Options{})
	target.mustCopy(t, writeDump(t, "wed/dump.rdb", numbered("a", 1), 2, ""), keycopy.Options{OnConflict: keycopy.Skip})
	target.want(t, numbered("a", 2, "b", "v"))
}
