package sides

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/app/keycopy"
)

var (
	skip          = keycopy.Options{OnConflict: keycopy.Skip}
	assumeDeleted = keycopy.Options{Assume: []string{keycopy.AssumeDeleted}}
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

func TestRestoringFromTwoBackups(t *testing.T) {
	target := emptyTarget(t)
	target.mustCopy(t, writeDump(t, "dump-2023-11-01.rdb", numbered("k", 6), 0, ""), skip)
	tuesday := writeDump(t, "dump-2023-11-02.rdb", numbered("k", 4, "k0", "changed"), 1, "")
	var r *Report
	for range 2 { // as after an interruption
		r = target.mustCopy(t, tuesday, skip)
		wantWarning(t, r, "stay on the target (2)")
		wantWarning(t, r, "pass --log "+r.Log)
		target.want(t, numbered("k", 6, "k0", "changed"))
	}
	target.mustCopy(t, tuesday, keycopy.Options{OnConflict: keycopy.Skip, Log: r.Log})
	target.want(t, numbered("k", 4, "k0", "changed"))
	target.mustCopy(t, writeDump(t, tuesday, numbered("k", 3), 2, ""), skip)
	target.want(t, numbered("k", 3))
}

// TestRestoredKeysOutlastALaterSave deletes k3, which both paths had, and the key that only Tuesday's had.
func TestRestoredKeysOutlastALaterSave(t *testing.T) {
	target := emptyTarget(t)
	target.mustCopy(t, writeDump(t, "2023-11-01/dump.rdb", numbered("k", 4, "monday", "v"), 0, ""), skip)
	target.mustCopy(t, writeDump(t, "2023-11-02/dump.rdb", numbered("k", 4, "tuesday", "v"), 1, ""), skip)
	for day := 2; day < 4; day++ {
		r := target.mustCopy(t, writeDump(t, "2023-11-02/dump.rdb", numbered("k", 3), day, ""), skip)
		wantWarning(t, r, "stay on the target (1)")
		target.want(t, numbered("k", 3, "monday", "v"))
	}
}

// TestStaleSaveInARotation copies Monday's file again a week later, since its backup job has failed.
func TestStaleSaveInARotation(t *testing.T) {
	for _, log := range []string{"", "nightly.jsonl"} {
		target := emptyTarget(t)
		nightly := keycopy.Options{Log: log}
		if log == "" {
			nightly = assumeDeleted
		}
		monday := writeDump(t, "mon/dump.rdb", numbered("k", 6, "counter", "1", "old", "v"), 0, "")
		target.mustCopy(t, monday, nightly)
		target.mustCopy(t, writeDump(t, "sun/dump.rdb", numbered("k", 7, "counter", "2"), 6, ""), nightly)
		wantWarning(t, target.mustCopy(t, monday, keycopy.Options{Log: log, DryRun: true}), "nothing was copied")
		before := logSizes(t)
		if _, err := target.copyFrom(t, monday, nightly); !refusesOlder(err) || !maps.Equal(before, logSizes(t)) {
			t.Errorf("log %q: the error is %v, and the logs went from %v to %v", log, err, before, logSizes(t))
		}
		target.want(t, numbered("k", 7, "counter", "2"))
		for range 2 {
			target.mustCopy(t, monday, keycopy.Options{Log: log, OnConflict: keycopy.Skip, Verify: true})
			target.want(t, numbered("k", 7, "counter", "2", "old", "v"))
		}
		target.Text("DEL", "old")
		target.mustCopy(t, writeDump(t, monday, numbered("k", 6, "counter", "3"), 14, ""), nightly)
		target.want(t, numbered("k", 6, "counter", "3"))
	}
}

func refusesOlder(err error) bool {
	return err != nil && strings.Contains(err.Error(), "this save is older")
}

func TestRollingBackOnPurpose(t *testing.T) {
	target := emptyTarget(t)
	copyDay := func(day int, rule keycopy.Conflict) {
		t.Helper()
		target.mustCopy(t, writeDump(t, "dump.rdb", numbered("k", 3+day), day, ""), keycopy.Options{Log: "log", OnConflict: rule})
		target.want(t, numbered("k", 3+day))
	}
	copyDay(2, keycopy.Fail)
	copyDay(0, keycopy.Replace)
	copyDay(1, keycopy.Fail)
	target.hold(nil)
	copyDay(0, keycopy.Fail)
}

func TestKeysIdentifyALaterSave(t *testing.T) {
	target := startServer(t)
	for name, c := range map[string]struct {
		path      string
		pipe      bool
		day, same int
		updates   bool
	}{
		"a weekday":         {path: "tue/dump.rdb", day: 1, same: 4, updates: true},
		"a pipe":            {path: "tue/dump.rdb", pipe: true, day: 1, same: 4, updates: true},
		"only half":         {path: "tue/dump.rdb", pipe: true, day: 1, same: 3},
		"the same time":     {path: "tue/dump.rdb", same: 4},
		"another file name": {path: "tue/clone.rdb", day: 1, same: 4},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			target.hold(nil)
			argument := func(path string) string {
				if c.pipe {
					return piped(t, path)
				}
				return path
			}
			want, later := numbered("k", 6), numbered("k", c.same, "k5", "changed")
			target.mustCopy(t, argument(writeDump(t, "mon/dump.rdb", want, 0, "")), keycopy.Options{})
			if _, err := target.copyFrom(t, argument(writeDump(t, c.path, later, c.day, "")), keycopy.Options{}); (err == nil) != c.updates {
				t.Errorf("the error is %v", err)
			}
			if c.updates {
				maps.Copy(want, later)
			}
			target.want(t, want)
		})
	}
}

// TestPipeAfterARestore has two logs whose keys the save has. With skip, a pipe only adds.
func TestPipeAfterARestore(t *testing.T) {
	target := emptyTarget(t)
	night := func(day int, keys keyspace) { target.mustCopy(t, piped(t, writeDump(t, "file", keys, day, "")), skip) }
	night(1, numbered("k", 6))
	night(0, numbered("k", 6, "lost", "v"))
	night(2, numbered("k", 5, "lost", "v", "k0", "changed"))
	target.want(t, numbered("k", 6, "lost", "v"))
}

func TestManyServersThroughPipes(t *testing.T) {
	target := emptyTarget(t)
	for day := range 2 {
		want := keyspace{}
		for _, server := range []string{"a", "b", "c", "d", "e"} {
			keys := numbered(server, 4-day)
			maps.Copy(want, keys)
			target.mustCopy(t, piped(t, writeDump(t, server, keys, day, "")), assumeDeleted)
		}
		target.want(t, want)
	}
}

// TestWarningOfSharedKeys has two servers with the same seed data.
func TestWarningOfSharedKeys(t *testing.T) {
	target := emptyTarget(t)
	first := numbered("seed", 3, "eu", "v")
	target.mustCopy(t, writeDump(t, "eu/dump.rdb", first, 0, ""), keycopy.Options{})
	var whenTold keyspace
	r := target.mustCopy(t, writeDump(t, "us/dump.rdb", numbered("seed", 3, "us", "v"), 1, ""), keycopy.Options{Tell: func(text string) {
		if strings.Contains(text, "3 of the 4 logged keys") {
			whenTold = target.keys()
		}
	}})
	wantWarning(t, r, "--log with a new name")
	if !maps.Equal(whenTold, first) {
		t.Errorf("at the warning the target has %v, want %v", whenTold, first)
	}
}
