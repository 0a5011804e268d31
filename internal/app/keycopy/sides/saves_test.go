package sides

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/testkit"
)

var (
	skip    = keycopy.Options{OnConflict: keycopy.Skip}
	replace = keycopy.Options{OnConflict: keycopy.Replace}
	mirror  = keycopy.Options{Log: "mirror.jsonl", Delete: true}
)

// logSizes returns the length of each log in the current folder.
func logSizes(t *testing.T) map[string]int64 {
	sizes := map[string]int64{}
	paths, _ := filepath.Glob("*.jsonl") // the pattern is valid
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		sizes[path] = info.Size()
	}
	return sizes
}

// piped makes a file the standard input, and returns the argument for that.
func piped(t *testing.T, path string) string {
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	stdin := os.Stdin
	os.Stdin = file
	t.Cleanup(func() {
		os.Stdin = stdin
		file.Close()
	})
	return "-"
}

// TestNightlyMirror replaces most keys each night, and changes the others.
func TestNightlyMirror(t *testing.T) {
	testkit.Long(t)
	target := startServer(t)
	for name, source := range map[string]func(t *testing.T, s *testServer, night int) string{
		"a pipe": func(t *testing.T, s *testServer, _ int) string { return piped(t, s.save()) },
		"dated folders": func(t *testing.T, s *testServer, night int) string {
			folder := firstDay.AddDate(0, 0, night).Format("backups/2006-01-02")
			if err := os.CopyFS(folder, os.DirFS(filepath.Dir(s.save()))); err != nil {
				t.Fatal(err)
			}
			return filepath.Join(folder, "dump.rdb")
		},
		"the saves of a restarted server": func(t *testing.T, s *testServer, _ int) string {
			s.save()
			s.restart(t)
			return s.save()
		},
		"a restarted server that has had a replica": func(t *testing.T, s *testServer, night int) string {
			if night == 0 {
				host, port, _ := strings.Cut(strings.TrimPrefix(s.url, "redis://"), ":")
				startServer(t).Text("REPLICAOF", host, port)
				testkit.Until(t, "the replica is online", func() bool { return strings.Contains(s.Text("INFO", "replication"), "state=online") })
				s.Text("SET", "counter", "counts in the offset")
			}
			s.save()
			s.restart(t)
			return s.url
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			target.hold(nil)
			server := startServer(t)
			for night := range 5 {
				keys := numbered(fmt.Sprintf("night%d:", night), 30, "counter", fmt.Sprint(night), "constant", "v")
				server.hold(keys)
				target.mustCopy(t, source(t, server, night), mirror)
				target.want(t, server.keys())
			}
		})
	}
}

func TestRestoringFromTwoBackups(t *testing.T) {
	for _, id := range []string{"", strings.Repeat("a", 40)} {
		target := emptyTarget(t)
		target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 20), 0, id), skip)
		target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 1, "tuesday", "v"), 1, id), skip)
		target.want(t, numbered("k", 20, "tuesday", "v"))
	}
}

// TestStaleSaveInARotation copies Monday's file again a week later, since its backup job has failed.
func TestStaleSaveInARotation(t *testing.T) {
	target := emptyTarget(t)
	monday := writeDump(t, "mon/dump.rdb", numbered("k", 6, "counter", "1", "old", "v"), 0, "")
	target.mustCopy(t, monday, mirror)
	target.mustCopy(t, writeDump(t, "sun/dump.rdb", numbered("k", 7, "counter", "2"), 6, ""), mirror)
	wantWarning(t, target.mustCopy(t, monday, keycopy.Options{Log: mirror.Log, DryRun: true}), "nothing was copied")
	before := logSizes(t)
	for _, o := range []keycopy.Options{mirror, {Log: mirror.Log}} {
		if _, err := target.copyFrom(t, monday, o); !refusesOlder(err) || !maps.Equal(before, logSizes(t)) {
			t.Errorf("the error is %v, and the logs went from %v to %v", err, before, logSizes(t))
		}
	}
	target.want(t, numbered("k", 7, "counter", "2"))
	for range 2 {
		target.mustCopy(t, monday, keycopy.Options{Log: mirror.Log, Delete: true, OnConflict: keycopy.Skip, Verify: true})
		target.want(t, numbered("k", 7, "counter", "2", "old", "v"))
	}
	target.mustCopy(t, writeDump(t, monday, numbered("k", 6, "counter", "3"), 14, ""), mirror)
	target.want(t, numbered("k", 6, "counter", "3"))
}

func TestSaveThatIsOlderThanALiveCopy(t *testing.T) {
	target, source := emptyTarget(t), startServer(t)
	source.hold(numbered("k", 3, "counter", "2"))
	target.mustCopy(t, source.url, mirror)
	if _, err := target.copyFrom(t, writeDump(t, "dump.rdb", numbered("k", 2, "counter", "1"), 0, ""), mirror); !refusesOlder(err) {
		t.Errorf("the error is %v", err)
	}
	target.want(t, source.keys())
}

func refusesOlder(err error) bool {
	return err != nil && strings.Contains(err.Error(), "this save is older")
}

func TestRollingBackOnPurpose(t *testing.T) {
	target := emptyTarget(t)
	copyDay := func(day int, rule keycopy.Conflict) {
		t.Helper()
		o := mirror
		o.OnConflict = rule
		target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 3+day), day, ""), o)
		target.want(t, numbered("k", 3+day))
	}
	copyDay(2, keycopy.Fail)
	copyDay(0, keycopy.Replace)
	copyDay(1, keycopy.Fail)
	target.hold(nil)
	copyDay(0, keycopy.Fail)
}

// TestMirrorOfFewerFiles leaves out one of two shards, and repeats that.
func TestMirrorOfFewerFiles(t *testing.T) {
	target := emptyTarget(t)
	a, b := writeDump(t, "a.rdb", keyspace{"a": "v"}, 0, ""), writeDump(t, "b.rdb", keyspace{"b": "v"}, 0, "")
	o := mirror
	o.Assume = []string{keycopy.AssumePartial}
	if _, err := target.run(t, Source{paths: []string{a, b}}, o); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		_, err := target.copyFrom(t, a, mirror)
		commandIn(t, err, "delete them this once")
		target.want(t, keyspace{"a": "v", "b": "v"})
	}
}
