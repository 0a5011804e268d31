package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/experiment/sweep"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/app/run/system"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// TestSweepGoesOn makes a round in turns and one in whole runs, adds another to
// each, and checks that every run had the values of its point.
func TestSweepGoesOn(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, turns := range []string{"20ms", "0"} {
		out := filepath.Join(t.TempDir(), "sweep")
		run := func(want int, more ...string) *simulation {
			const line = "sweep --vary pipeline=2,1 --vary server.hz=10,20 --keys 100 --rate 500 --duration 200ms --format json"
			return simulate(t, plain, line, append(more, "--turns", turns, "--out", out)...).exits(want)
		}
		run(exitOK, "--runs", "1")
		first := filepath.Join(out, "round01-point001", results.RunFile)
		before := testkit.ReadFile(t, first)
		run(exitUsage, "--runs", "2", "--connections", "7")
		var found sweep.Result
		if err := json.Unmarshal(run(exitOK, "--runs", "2").stdout.Bytes(), &found); err != nil || found.Rounds != 2 {
			t.Fatalf("%d rounds: %v", found.Rounds, err)
		}
		after, err := os.ReadFile(first)
		if err != nil || !bytes.Equal(before, after) || !rundir.IsFile(filepath.Join(out, "report.html")) {
			t.Errorf("the first round was made again, or there is no page: %v", err)
		}
		for _, curve := range found.Curves {
			for i, point := range curve.Points {
				rec, err := results.ReadRun(filepath.Join(out, point.Runs[1]))
				if err != nil {
					t.Fatal(err)
				}
				c := rec.Config
				if c.Pipeline != i+1 || c.Seed != 2 || c.ServerArgs[0] != "hz "+curve.Second || (rec.Turns == nil) != (turns == "0") {
					t.Errorf("%s at pipeline %s: %+v in the turns %+v", curve.Name, point.Value, c, rec.Turns)
				}
			}
		}
	}
}

// TestSweepLeavesOutAFailingPoint has a point whose servers cannot start.
func TestSweepLeavesOutAFailingPoint(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	open := func(o system.Options) (system.Simulated, error) {
		if slices.Contains(o.ServerArgs, "maxmemory-policy wrong") {
			return nil, errors.New("no such policy")
		}
		return plain(o)
	}
	for _, turns := range []string{"20ms", "0"} {
		p := simulate(t, open, "sweep --vary server.maxmemory-policy=noeviction,wrong,allkeys-lru "+
			"--keys 100 --rate 500 --duration 200ms --runs 2 --format json --turns "+turns)
		code := p.exit
		var found sweep.Result
		if err := json.Unmarshal(p.stdout.Bytes(), &found); err != nil || code != exitFailed || found.Rounds != 2 {
			t.Fatalf("--turns %s: exit %d after %d rounds: %v\n%s", turns, code, found.Rounds, err, &p.stderr)
		}
		for _, point := range found.Curves[0].Points {
			if fails := point.Value == "wrong"; fails != (point.Failure != "") || fails != (len(point.Figures) == 0) {
				t.Errorf("--turns %s: %+v", turns, point)
			}
		}
	}
}

// TestSweepOfAnExistingServer measures on kept keys, and then changes a setting of the server.
func TestSweepOfAnExistingServer(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	server := peer.Start(t)
	out := filepath.Join(t.TempDir(), "sweep")
	load := []string{"redis://" + server, "--keys", "100", "--rate", "500", "--warmup", "0s", "--duration", "200ms"}
	run := func(want int, args ...string) *loadgenProcess {
		t.Helper()
		p := start(t, slices.Concat(args, load)...)
		if code := p.wait(); code != want {
			t.Fatalf("%s: exit %d, want %d:\n%s", args, code, want, &p.stderr)
		}
		return p
	}
	rounds := func(want int, n string) *loadgenProcess {
		t.Helper()
		return run(want, "sweep", "--vary", "connections=1,2", "--reuse", "--out", out, "--runs", n)
	}
	run(exitOK, "run", "--keep", "--out", t.TempDir())
	const stored = "nothing new was measured"
	if p := rounds(exitOK, "2"); strings.Contains(p.stdout.String(), stored) {
		t.Errorf("a new sweep says:\n%s", &p.stdout)
	}
	if err := clientOf(t, server).ConfigSet(t.Context(), "maxmemory-policy", "allkeys-lru").Err(); err != nil {
		t.Fatal(err)
	}
	if p := rounds(exitOK, "2"); !strings.Contains(p.stdout.String(), stored) {
		t.Errorf("a finished sweep says:\n%s", &p.stdout)
	}
	if p := rounds(exitFailed, "3"); !strings.Contains(p.stderr.String(), "maxmemory-policy") {
		t.Errorf("a sweep of a changed server says:\n%s", &p.stderr)
	}
}

func TestSweepUsage(t *testing.T) {
	for args, want := range map[string]string{
		"sweep":                                                   "--vary pipeline=",
		"sweep --vary pipline=1,2":                                "--pipeline",
		"sweep --vary io-threads=1,2":                             "server.io-threads",
		"sweep --vary cpus=1,2":                                   "cores=",
		"sweep --vary pipeline=1,x":                               "reference at pipeline x",
		"sweep --vary pipeline=1,2 -P 4":                          "--pipeline is given too",
		"sweep --vary server.hz=1,2 --server-arg hz=5":            "sets hz too",
		"sweep --vary P=1,x":                                      "reference at pipeline x",
		"sweep --vary server.port=1,2":                            "loadgen sets that itself",
		"sweep --vary rate=0,100":                                 "closed loop",
		"sweep --vary arrival=constant,poisson":                   "needs --rate",
		"sweep --vary pipeline=1,2 --runs 0":                      "--runs 0",
		"sweep --vary pipeline=1,2 --warmup 1s --turns 50ms":      "cannot be interleaved",
		"sweep --vary pipeline=1,2 --vary keys=1,2 --vary resp=2": "two values",
		"sweep --vary P=1,2 --vary c=1,2 --vary P=3,4":            "given twice",
		"capacity reference --target reference":                   "both name a system",
		"capacity --curve 1":                                      "a curve of 1 points",
	} {
		var stdout, stderr bytes.Buffer
		if code := execute(strings.Fields(args), &stdout, &stderr); code != exitUsage || !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: exit %d, want %d and %q: %s", args, code, exitUsage, want, &stderr)
		}
	}
}

func TestSweepRefusesOtherValues(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	out, values := t.TempDir(), filepath.Join(t.TempDir(), "values")
	for i, c := range []struct {
		value string
		want  int
	}{{"aaaa", exitOK}, {"aaaa", exitOK}, {"zzzz", exitUsage}} {
		if err := os.WriteFile(values, []byte(c.value), 0o600); err != nil {
			t.Fatal(err)
		}
		simulate(t, plain, "sweep --vary pipeline=1,2 --keys 100 --rate 100 --duration 100ms --turns 0",
			"--value-file", values, "--runs", fmt.Sprint(i+1), "--out", out).exits(c.want)
	}
}

// TestSweepKeepsItsDefaults resumes a sweep whose journal names no defaults, as those of older releases.
// It was interrupted before its first point had a run, so no record tells that point's nodes.
func TestSweepKeepsItsDefaults(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const line = "sweep --vary replicas=0,1 --keys 100 -c 20 --wait-time 250ms --turns 0 --runs 1 --out"
	out := t.TempDir()
	expect := func(nodes int, seconds float64) {
		t.Helper()
		var launched []int
		open := func(o system.Options) (system.Simulated, error) {
			if o.Replicas == 0 {
				launched = append(launched, o.Nodes)
			}
			return plain(o)
		}
		simulate(t, open, line, out).exits(exitOK)
		rec, err := results.ReadRun(filepath.Join(out, "round01-point001"))
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(launched, []int{nodes}) || rec.Config.DurationSeconds != seconds {
			t.Errorf("got %v nodes for %g s, want %d for %g s", launched, rec.Config.DurationSeconds, nodes, seconds)
		}
	}
	expect(3, 2)

	path := filepath.Join(out, "sweep.json")
	var journal map[string]any
	if err := json.Unmarshal(testkit.ReadFile(t, path), &journal); err != nil {
		t.Fatal(err)
	}
	delete(journal, "defaults")
	journal["runs"] = []int{0, 1}
	if err := errors.Join(rundir.WriteJSON(path, journal), os.RemoveAll(filepath.Join(out, "round01-point001"))); err != nil {
		t.Fatal(err)
	}
	expect(1, 1)
}
