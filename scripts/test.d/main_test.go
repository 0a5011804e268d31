package main

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

// ended returns the events of one test of package p.
func ended(name, outcome string, output ...string) []event {
	events := []event{{Action: "output", Package: "p", Test: name, Output: "=== RUN   " + name + "\n"}}
	for _, line := range output {
		events = append(events, event{Action: "output", Package: "p", Test: name, Output: line + "\n"})
	}
	return append(events, event{Action: outcome, Package: "p", Test: name})
}

func TestReport(t *testing.T) {
	passes := ended("TestA", "pass", "    a_test.go:1: chatter")
	long := ended("TestB", "skip", "    b_test.go:2: "+testkit.LongReason, "--- SKIP: TestB (0.00s)")
	lacks := func(name string) []event {
		return ended(name, "skip", "    c_test.go:3: redis-server not found: "+name, "--- SKIP: "+name)
	}
	packagePasses := []event{{Action: "pass", Package: "p"}}
	packageFails := []event{{Action: "fail", Package: "p"}}
	for name, c := range map[string]struct {
		events      []event
		forbidSkips bool
		wantOutput  string
		wantError   string
	}{
		"skips are counted by reason": {
			events:     slices.Concat(passes, long, lacks("TestC"), lacks("TestD"), packagePasses),
			wantOutput: "1 passed, 0 failed, 3 skipped\n     1  long tests: ./scripts/test --all runs them\n     2  redis-server not found\n",
		},
		"forbidden skips are listed": {
			events:      slices.Concat(passes, lacks("TestC"), packagePasses),
			forbidSkips: true,
			wantOutput:  "SKIP  p TestC: redis-server not found: TestC\n",
			wantError:   "tests were skipped",
		},
		"a test may opt out of the race detector": {
			events:      slices.Concat(passes, long, ended("TestH", "skip", "    h_test.go:1: "+testkit.NoRaceReason+": it counts allocations"), packagePasses),
			forbidSkips: true,
			wantOutput:  "     1  not under the race detector\n",
		},
		"a failed test shows its output": {
			events:     slices.Concat(passes, ended("TestE", "fail", "    e_test.go:5: got 1, want 2"), packageFails),
			wantOutput: "---- p TestE\n    e_test.go:5: got 1, want 2\n",
			wantError:  "failed: p",
		},
		"a crash after another test has passed is shown": {
			events:     slices.Concat(ended("TestI", "pass", "chatter", "--- PASS: TestI (0.00s)", "WARNING: DATA RACE"), packageFails),
			wantOutput: "---- p\nWARNING: DATA RACE\n",
			wantError:  "failed: p",
		},
		"a crash shows the test that never ended": {
			events:     slices.Concat(passes, ended("TestF", "cont", "panic: test timed out"), packageFails),
			wantOutput: "---- p TestF\npanic: test timed out\n",
			wantError:  "failed: p",
		},
		"a failed build shows the compiler's errors": {
			events:     slices.Concat([]event{{Action: "build-output", Output: "a.go:1: undefined: x\n"}}, packageFails),
			wantOutput: "a.go:1: undefined: x\n",
			wantError:  "failed: p",
		},
		"go test was killed": {events: slices.Concat(passes, ended("TestG", "cont")), wantError: "ended before"},
		"nothing ran":        {events: slices.Concat(long, packagePasses), wantError: "no test ran"},
	} {
		t.Run(name, func(t *testing.T) {
			var in, out strings.Builder
			for _, e := range c.events {
				if err := json.NewEncoder(&in).Encode(e); err != nil {
					t.Fatal(err)
				}
			}
			err := report(strings.NewReader(in.String()), &out, c.forbidSkips)
			if (err != nil) != (c.wantError != "") || !strings.Contains(fmt.Sprint(err), c.wantError) {
				t.Errorf("got the error %v, want %q", err, c.wantError)
			}
			if !strings.Contains(out.String(), c.wantOutput) || strings.Contains(out.String(), "chatter") {
				t.Errorf("got\n%s\nwant it to have\n%s\nand nothing that a passed test wrote", out.String(), c.wantOutput)
			}
		})
	}
}

func TestEveryStepMustReport(t *testing.T) {
	for steps, want := range map[string]string{
		"step a true; step b true":                           "all passed",
		"step a true; step b false":                          "FAILED: b",
		"step a true; step b sh -c 'exit 3'":                 "SKIPPED: b\nall passed",
		"FORBID_SKIPS=1; step a true; step b sh -c 'exit 3'": "FAILED: b",
		`(step a sh -c 'kill -9 $PPID'; step b true)`:        "FAILED: a\nFAILED: b",
	} {
		script := exec.Command("bash", "-c", `FORBID_SKIPS=; . ./steps.sh; log=$0; `+steps+"; conclude a b", t.TempDir())
		out, err := script.CombinedOutput()
		if !strings.Contains(string(out), want) || (err == nil) != strings.Contains(want, "all passed") {
			t.Errorf("%s: %v, want %q in\n%s", steps, err, want, out)
		}
	}
}
