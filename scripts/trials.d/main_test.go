package main

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/testkit"
	"slotbench/internal/text/shell"
	"slotbench/scripts/trials.d/trial"
)

func TestEveryTrialIsListed(t *testing.T) {
	packages, _ := filepath.Glob("*/trial.go")
	scripts, _ := filepath.Glob("shell/*")
	if len(packages) == 0 || len(scripts) == 0 {
		t.Fatalf("found the packages %v and the scripts %v", packages, scripts)
	}
	listed := []string{"trial/trial.go"}
	for _, e := range trials {
		listed = append(listed, strings.ReplaceAll(e.name, "-", "")+"/trial.go", "shell/"+e.name, "shell/"+e.name+".d")
	}
	for _, path := range slices.Concat(packages, scripts) {
		if !slices.Contains(listed, path) {
			t.Errorf("%s has no row in list.go", path)
		}
	}
}

func TestRowsAreValid(t *testing.T) {
	t.Chdir("../..")
	names := map[string]bool{}
	for _, e := range trials {
		if names[e.name] || e.does == "" || e.after == "" {
			t.Errorf("%s is listed twice, or does not say what it does and when to run it", e.name)
		}
		names[e.name] = true
		if trial.Installed(e.program()[0]) == nil {
			t.Errorf("%s: %s is no program", e.name, e.program()[0])
		}
		for _, form := range append(e.shortForms(), e.full) {
			args, err := shell.Split(form)
			if err == nil && e.define != nil && linux.isMet() { // elsewhere, bench has no flags
				flags := flag.NewFlagSet(e.name, flag.ContinueOnError)
				e.define(flags)
				err = flags.Parse(args)
			}
			if err != nil {
				t.Errorf("%s %s: %v", e.name, form, err)
			}
		}
		for _, path := range regexp.MustCompile(`[a-z]+(/[a-z-]+)+(\.[a-z]+)?`).FindAllString(e.after, -1) {
			if _, err := os.Stat(path); err != nil {
				t.Errorf("%s: %v", e.name, err)
			}
		}
	}
}

func TestSummary(t *testing.T) {
	t.Setenv(trial.ProgramsVariable, t.TempDir())
	t.Setenv(trial.FolderVariable, t.TempDir())
	passes := entry{name: "passes", command: "sh -c", short: `'test -d "$PROGRAMS" && test -d SCRATCH && test "$A" = b'`, shortEnv: []string{"A=b"}}
	fails := entry{name: "fails", command: "sh -c", short: "'echo lost a key; exit 1'"}
	gone := entry{name: "gone", command: "sh -c", short: `'echo "ok [no tests to run]"'`}
	skips := entry{name: "skips", command: "false", needs: []need{program("no-such-program", "install it")}}
	hangs := entry{name: "hangs", command: "sh -c", short: "'sleep 1000 & wait'"}
	for _, test := range []struct {
		runner          runner
		chosen          []entry
		want, wantError string
	}{
		{runner{limit: testkit.Timeout}, []entry{passes, skips},
			"ok passes N s\nskip skips needs no-such-program: install it\n\n1 passed, 0 failed, 1 skipped in N s\n", ""},
		{runner{limit: testkit.Timeout, forbidSkips: true}, []entry{skips},
			"skip skips needs no-such-program: install it\n\n0 passed, 0 failed, 1 skipped in N s\n", "FORBID_SKIPS forbids to skip skips"},
		{runner{limit: testkit.Timeout}, []entry{fails, gone, passes},
			"FAIL fails N s exit status 1\n lost a key\nFAIL gone N s its test no longer exists\n ok [no tests to run]\n" +
				"ok passes N s\n\n1 passed, 2 failed, 0 skipped in N s\n",
			"to repeat what has failed: scripts/trials -short fails gone"},
		{runner{limit: 50 * time.Millisecond}, []entry{hangs},
			"FAIL hangs N s stopped after 50ms\n\n0 passed, 1 failed, 0 skipped in N s\n", "to repeat what has failed: scripts/trials -short hangs"},
	} {
		var out strings.Builder
		test.runner.out = &out
		gotError := ""
		if err := test.runner.runShort(t.Context(), test.chosen); err != nil {
			gotError = err.Error()
		}
		got := regexp.MustCompile(` +`).ReplaceAllString(regexp.MustCompile(`\d+ s\b`).ReplaceAllString(out.String(), "N s"), " ")
		if got != test.want || gotError != test.wantError {
			t.Errorf("got:\n%s%s\nwant:\n%s%s", got, gotError, test.want, test.wantError)
		}
	}
}
