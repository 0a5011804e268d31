package main

import (
	"bytes"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/results"
)

// TestTurns loads two systems in turns. Both must have the same number of turns
// and the same seeds.
func TestTurns(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, rate := range []string{"0", "1000"} {
		t.Run("rate "+rate, func(t *testing.T) { checkTurns(t, rate) })
	}
}

func checkTurns(t *testing.T, rate string) {
	p := simulate(t, plain, quickLine, "--rate", rate, "--vs", "reference", "--runs", "2", "--duration", "300ms", "--turns", "10ms", "--seed", "4").exits(exitOK)
	if c := p.comparison(); c.Sides[0].Runs != 2 || c.Sides[1].Runs != 2 {
		t.Errorf("%d and %d runs, want 2 and 2", c.Sides[0].Runs, c.Sides[1].Runs)
	}
	for name, seed := range map[string]uint64{"001-A": 4, "002-B": 4, "003-A": 5, "004-B": 5} {
		rec, err := results.ReadRun(filepath.Join(p.out, name))
		if err != nil {
			t.Fatal(err)
		}
		if rec.Turns == nil || rec.Turns.Count != 30 || rec.Turns.Millis != 10 || rec.Config.Seed != seed || rec.Totals.Succeeded == 0 {
			t.Errorf("%s: turns %+v, seed %d, %d requests", name, rec.Turns, rec.Config.Seed, rec.Totals.Succeeded)
		}
	}
}

// TestTurnsOfRealServers checks that only an open loop reports statistics for the undisturbed periods.
func TestTurnsOfRealServers(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, rate := range []string{"0", "1000"} {
		p := start(t, quickly("--rate", rate, "--vs", "reference", "--runs", "1", "--duration", "300ms", "--turns", "10ms")...)
		p.expectExit(exitOK)
		for _, name := range []string{"001-A", "002-B"} {
			rec, err := results.ReadRun(filepath.Join(p.dir, "vs", name))
			if err != nil {
				t.Fatal(err)
			}
			if u := rec.Undisturbed; (u == nil) != (rate == "0" || runtime.GOOS != "linux") || u != nil && u.Response.Count > rec.Totals.Requests {
				t.Errorf("%s: undisturbed statistics %+v with %d requests in total; want them only in an open loop, and within the total", name, u, rec.Totals.Requests)
			}
		}
	}
}

func TestTurnsUsage(t *testing.T) {
	for _, test := range []struct{ args, want string }{
		{"versus reference", "two systems"},
		{"versus reference reference --turns 1ms", "--turns 1ms"},
		{"versus reference reference --migrate 5 --turns 10ms", "alternate whole runs"},
		{"versus reference reference --phase steady,for=1s,rate=9 --turns 10ms", "alternate whole runs"},
		{"versus reference reference -w uniform --keys 900M", "of memory left"},
		{"versus reference memcached://x", "memcached"},
		{"versus reference reference --vs reference", "--vs does not apply to versus"},
		{"run --turns 50ms", "only with --vs"},
	} {
		var stdout, stderr bytes.Buffer
		if code := execute(append(strings.Fields(test.args), "--quiet"), &stdout, &stderr); code != exitUsage || !strings.Contains(stderr.String(), test.want) {
			t.Errorf("%s: exit %d, want %d and %q: %s", test.args, code, exitUsage, test.want, stderr.String())
		}
	}
}
