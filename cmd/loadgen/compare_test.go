package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/compare"
)

// writeRuns writes the records of n runs of a target, and returns their
// folders. slower is the factor by which the runs are slower than normal.
func writeRuns(t *testing.T, folder, target string, n int, slower float64) (paths []string) {
	t.Helper()
	for i := range n {
		x := slower * (1 + 0.02*math.Sin(float64(3*i+len(target))))
		latency := results.Latency{Count: 1000, P50: 100 * x, P90: 200 * x, P99: 500 * x, P999: 900 * x}
		rec := &results.Record{
			Schema: results.Schema, Name: "mixed", Started: time.Unix(int64(100*i+len(folder)), int64(len(target))),
			Verdict: results.Verdict{Status: results.Valid},
			Config:  results.Config{Target: target, Seed: uint64(i)},
			Target:  results.Target{Product: target, Version: "1"},
			Totals:  results.Totals{Requests: 1000, Succeeded: 1000, OpsPerSec: 5000 / x, Response: latency, Service: latency},
		}
		path := filepath.Join(folder, fmt.Sprintf("%s-%d", target, i))
		if err := results.WriteRun(path, rec); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, path)
	}
	return paths
}

func TestCompareExits(t *testing.T) {
	testkit.Long(t)
	dir := t.TempDir()
	a, b := filepath.Join(dir, "a"), filepath.Join(dir, "bb")
	as, bs := writeRuns(t, a, "one", 6, 1), writeRuns(t, b, "another", 6, 1.3)
	for _, test := range []struct {
		args  []string
		exit  int
		wants string // on stdout or stderr
	}{
		{[]string{a, b}, exitOK, "bb is WORSE"},
		{[]string{b, a}, exitOK, "a is BETTER"},
		{[]string{"--primary", "throughput", a, b}, exitOK, "throughput *"},
		{append(append(append([]string{}, as...), "--"), bs...), exitOK, "B is WORSE"},
		{append(append([]string{}, as...), bs...), exitOK, "another 1 is WORSE"},
		{[]string{filepath.Join(a, "*"), "--", filepath.Join(b, "*", results.RunFile)}, exitOK, "is WORSE"},
		{[]string{as[0], bs[0]}, exitOK, "--runs 5"},
		{[]string{as[0], as[1], "--", bs[0], "--", bs[1]}, exitOK, "C vs A"}, // sides get letters as names, unless each side is a single argument
		{[]string{"--gate", "p99 < +50%", a, b}, exitOK, "passed: p99 +3"},
		{[]string{"--gate", "p99 < +5%", a, b}, exitGate, "failed: p99 +3"},
		{[]string{"--gate", "p99 < 100us", "--gate", "p99 < 10s", a, b}, exitGate, "failed"},
		{[]string{"--gate", "p99 < +30%", a, b}, exitGate, "cannot tell"},
		{[]string{"--gate", "p99 < +30%", "--cannot-tell-exit", "0", a, b}, exitOK, "cannot tell"},
		{[]string{"--gate", "p99 < +30%", "--cannot-tell-exit", "4", a, b}, gate.ExitCannotTell, "cannot tell"},
		{[]string{"--gate", "p99 < +30%", "--gate", "p99 < +5%", "--cannot-tell-exit", "4", a, b}, exitGate, "failed"},
		{[]string{"--gate", "p99 < +5%", as[0], bs[0]}, exitGate, "fewer than 5 runs"},
		{[]string{"--format", "json", a, b}, exitOK, `"outcome": "worse"`},
		{[]string{"--format", "csv", a, b}, exitOK, "kind,time,name,"},
		{[]string{"--format", "md", a, b}, exitOK, "|:--"},
		{[]string{"--format", "benchstat", a, b}, exitOK, "side: bb"},
		{[]string{"--name", "Redis 8", "--name", "Valkey 9", a, b}, exitOK, "Valkey 9 is WORSE"},
		{[]string{"--name", "Redis 8", "--format", "csv", a, b}, exitOK, "Z,Redis 8,"},
		{[]string{"--name", "Redis 8", "--format", "html", a, b}, exitOK, "bb vs Redis 8"},
		{[]string{"--name", "x", "--name", "y", "--name", "z", a, b}, exitUsage, "there are only 2 systems"},
		{[]string{"--name", "bb", a, b}, exitUsage, `two systems would be called "bb"`},
		{[]string{"--name", " ", a, b}, exitUsage, "cannot be empty"},
		{[]string{"--name", "a\x1b[2J", a, b}, exitUsage, "cannot be printed"},
		{nil, exitUsage, "compare wants runs"},
		{[]string{a}, exitUsage, "same configuration and system"},
		{[]string{as[0]}, exitUsage, "is one run"},
		{[]string{as[0], as[1], as[2]}, exitUsage, "which belong together"},
		{[]string{as[0], as[0]}, exitUsage, "same run"},
		{[]string{a, filepath.Join(dir, "none")}, exitUsage, "no run"},
		{[]string{a, t.TempDir()}, exitUsage, "neither a run"},
		{[]string{a, "--"}, exitUsage, "system B has no runs"},
		{[]string{a, "--", b, "--gate", "p99 < 1s"}, exitUsage, "before the first --"},
		{[]string{"--format", "benchstats", a, b}, exitUsage, "did you mean benchstat?"},
		{[]string{"--gate", "p99 < 5%", a, b}, exitUsage, "+5% or -5%"},
		{[]string{"--primary", "speed", a, b}, exitUsage, "speed"},
		{[]string{"--cannot-tell-exit", "0", a, b}, exitUsage, "requires a --gate"},
		{[]string{"--gate", "p99<1s", "--cannot-tell-exit", "7", a, b}, exitUsage, "want 0, 1, 3 or 4"},
	} {
		var stdout, stderr bytes.Buffer
		exit := execute(append([]string{"compare"}, test.args...), &stdout, &stderr)
		if both := stdout.String() + stderr.String(); exit != test.exit || !strings.Contains(both, test.wants) {
			t.Errorf("compare %q: exit %d, want %d and %q:\n%s", test.args, exit, test.exit, test.wants, both)
		}
	}
}

// TestCompareReadsOrder checks that compare reads the sides of a folder from
// order.json, which "run --vs" writes there.
func TestCompareReadsOrder(t *testing.T) {
	dir := t.TempDir()
	type side struct {
		Name string   `json:"name"`
		Runs []string `json:"runs"`
	}
	sides := []side{{Name: "here"}, {Name: "there"}}
	for i, target := range []string{"one", "another"} {
		for _, path := range writeRuns(t, dir, target, 5, 1+0.3*float64(i)) {
			sides[i].Runs = append(sides[i].Runs, filepath.Base(path))
		}
	}
	if err := rundir.WriteJSON(filepath.Join(dir, versus.OrderFile), map[string]any{"schema": 1, "sides": sides}); err != nil {
		t.Fatal(err)
	}
	var stdout, stderr bytes.Buffer
	if exit := execute([]string{"compare", "--format", "json", dir}, &stdout, &stderr); exit != exitOK {
		t.Fatalf("exit %d: %s", exit, stderr.String())
	}
	var c compare.Comparison
	if err := json.Unmarshal(stdout.Bytes(), &c); err != nil || c.Sides[1].Name != "there" || c.Sides[1].Runs != 5 || c.Against[0].Primary().Outcome != compare.Worse {
		t.Errorf("error %v, sides %+v; want the second side to be \"there\", with 5 runs and a worse result", err, c.Sides)
	}
	for text, want := range map[string]string{
		`{"sides":[]}`: "schema",
		`{"schema":9}`: "newer",
		`{"schema":1,"sides":[{"name":"x","runs":["../x"]}]}`: "outside",
		`{`: "unexpected end",
	} {
		if err := os.WriteFile(filepath.Join(dir, versus.OrderFile), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		stderr.Reset()
		if exit := execute([]string{"compare", dir}, &stdout, &stderr); exit != exitUsage || !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: exit %d, %s", text, exit, stderr.String())
		}
	}
}
