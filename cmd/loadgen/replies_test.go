package main

import (
	"fmt"
	"math"
	"strings"
	"syscall"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
	"slotbench/results"
)

func outcomeCount(rec *results.Record, name string) (count int64) {
	for _, o := range rec.Totals.Outcomes {
		if o.Name == name {
			count += o.Count
		}
	}
	return count
}

// TestPresetsFollowTheReplies has the server's counters for a witness.
func TestPresetsFollowTheReplies(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for preset, c := range map[string]struct {
		keys               int
		outcome, otherwise string
		command            string // is sent once for each such outcome
		preloaded          int64  // calls of it
	}{
		"lock":        {4, "taken", "busy", "del", 0},
		"queue":       {4, "jobs", "idle", "xack", 0},
		"cache-aside": {50, "miss", "hit", "set", 50},
	} {
		t.Run(preset, func(t *testing.T) {
			addr := peer.Redis7.Start(t)
			rec := recordOfLine(t, "redis://%s -w %s --keys %d -c 8 -n 800 --warmup 0s --timeout 30s --keep", addr, preset, c.keys)
			conn := peer.Dial(t, addr)
			stats := serverinfo.Parse(conn.Text("INFO", "commandstats"))
			calls := func(command string) int64 { return stats.Subfields("cmdstat_" + command).Int("calls") }
			count, it := outcomeCount(rec, c.outcome), rec.Totals.Iterations.All
			ofRunLock := calls(c.command) - c.preloaded - count // the run's own lock sends a few DELs and SETs
			if count == 0 || outcomeCount(rec, c.otherwise) == 0 || ofRunLock < 0 || ofRunLock > 10 || (preset == "queue" && ofRunLock != 0) {
				t.Errorf("the outcomes are %+v, and the server has counted %d × %s", rec.Totals.Outcomes, calls(c.command), c.command)
			}
			if it.Conditional != count || rec.Totals.Requests != 800+count || rec.Totals.Errors > 0 || rec.Probe != nil {
				t.Errorf("%d requests with %d errors, of which %d were conditional; want 800 and %d more", rec.Totals.Requests, rec.Totals.Errors, it.Conditional, count)
			}
			for _, key := range conn.Keys() {
				if preset == "lock" || (preset == "queue" && conn.Value("XPENDING", key, "workers").Elems[0].Text != "0") {
					t.Errorf("%s is still held, or has pending entries", key)
				}
			}
		})
	}
}

// TestEverySenderFollowsTheReplies moves jobs from one list to another. Whoever sent the second step
// after an empty reply, or without its value, would add a job that nobody has pushed.
func TestEverySenderFollowsTheReplies(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const lines = `{command: "RPUSH {q}:in job"}, {weight: 2, iteration: [{command: "LPOP {q}:in", outcomes: {job: "{any}"}, save: {id: 1}},
		{when: job, wait: 1ms}, {when: job, command: "RPUSH {q}:out {saved:id}"}]}`
	url, _ := startAgents(t, "a", "b")
	for name, flags := range map[string]string{
		"the slow start": "--allow-data",
		"the warm-up":    "--warmup 100ms",
		"agents":         "--agents 2 --join " + url,
		"WAIT":           "--wait-replicas 1",
	} {
		t.Run(name, func(t *testing.T) {
			addr := peer.Redis7.Start(t, "--maxmemory", "100mb", "--repl-diskless-sync-delay", "0")
			conn := peer.Dial(t, addr)
			switch name {
			case "the slow start":
				conn.Do("SET", "theirs", "1")
			case "WAIT":
				host, port, _ := strings.Cut(addr, ":")
				peer.Redis7.Start(t, "--replicaof", host, port)
				testkit.Until(t, "the replica is online", func() bool { return strings.Contains(conn.Text("INFO", "replication"), "state=online") })
			}
			rec := recordOfLine(t, "redis://%s -w %s --rate 2000 -n 300 --warmup 0s --timeout 30s --keep --key-prefix t: %s", addr, fileWithLines(t, lines), flags)
			moved := conn.Value("LRANGE", "t:{q}:out", "0", "-1").Elems
			pushes := serverinfo.Parse(conn.Text("INFO", "commandstats")).Subfields("cmdstat_rpush").Int("calls")
			if waiting, _ := conn.Value("LLEN", "t:{q}:in").Int(); pushes != waiting+2*int64(len(moved)) || rec.Totals.Errors > 0 {
				t.Errorf("%d pushes have left %d jobs waiting and %d moved, with %d errors", pushes, waiting, len(moved), rec.Totals.Errors)
			}
			for _, job := range moved {
				if job.Text != "job" {
					t.Fatalf("a job has become %q", job.Text)
				}
			}
			sentBefore := name == "the slow start" || name == "the warm-up"
			if measured := outcomeCount(rec, "job"); measured == 0 || (int64(len(moved)) > measured) != sentBefore {
				t.Errorf("%d of %d jobs were moved in the measurement", measured, len(moved))
			}
		})
	}
}

func TestIterationsInAWaitAreCutOff(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	addr := startBuiltIn(t)
	conn := peer.Dial(t, addr)
	p := start(t, "run", "redis://"+addr, "--format", "json", "--rate", "1000", "--duration", "1h", "--warmup", "0s", "--keep", "--key-prefix", "t:",
		"-w", fileWithLines(t, "iteration: [INCR n, {wait: 1h}, DECR n]"))
	testkit.Until(t, "iterations have begun", func() bool { return len(conn.Value("GET", "t:n").Text) > 1 })
	if err := p.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	p.wait()
	if it := p.record().Totals.Iterations.All; fmt.Sprint(it.CutOff+it.Failed) != conn.Text("GET", "t:n") || it.CutOff == 0 || it.Completed > 0 {
		t.Errorf("%d iterations were cut off, %d failed and %d completed; the server has seen %s", it.CutOff, it.Failed, it.Completed, conn.Text("GET", "t:n"))
	}
}

// TestConditionalStepsHideNoShortfall has 100 pushes, 100 pops and 200 conditional steps, for an -n of 400.
func TestConditionalStepsHideNoShortfall(t *testing.T) {
	testkit.Long(t)
	file := fileWithLines(t, `{command: LPUSH jobs x, clients: 1}, {clients: 3, iteration: [
		{command: BRPOP jobs 0.2, outcomes: {job: "{any}"}}, {when: job, command: INCR n}, {when: job, command: GET n}]}`)
	expectOutput(t, "run redis://"+peer.Redis7.Start(t)+" -n 400 --timeout 30s --out "+t.TempDir()+" -w "+file, exitOK, `fewer\s+than\s+-n\s+400`)
}

// TestRatesWithConditionalSteps sends 200 iterations at even times in a second. Each has a wait of
// half a second, and then two conditional steps.
func TestRatesWithConditionalSteps(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	file := fileWithLines(t, `iteration: [{command: GET n, outcomes: {Cache Miss: null}}, {wait: 500ms},
		{when: Cache Miss, command: EXISTS n}, {when: Cache Miss, command: EXISTS n}]`)
	p := start(t, "run", "redis://"+startBuiltIn(t), "--format", "json", "--rate", "200", "--arrival", "constant", "--duration", "1s", "--warmup", "0s",
		"--timeout", "30s", "-w", file, "--gate", "outcome.cache_miss > 1000/s")
	p.wait()
	rec := p.record()
	totals := &rec.Totals
	if totals.Requests != 600 || totals.Iterations.All.Conditional != 400 || math.Abs(3*totals.CountedPerSec()/totals.OpsPerSec-1) > 1e-9 {
		t.Errorf("%d requests, of which %d were conditional", totals.Requests, totals.Iterations.All.Conditional)
	}
	if gate := rec.Gates[0]; gate.Outcome == "held" || math.Abs(*gate.Value/totals.CountedPerSec()-1) > 1e-3 {
		t.Errorf("the gate has %+v at %g iterations a second", gate, totals.CountedPerSec())
	}
}

func TestWhatStepFieldsDoNotGoWith(t *testing.T) {
	for line, reason := range map[string]string{
		"run -w lock --arrival poisson":              "has no peak throughput",
		"run -w lock --phase steady,for=1s,rate=50%": "has no peak throughput",
		"run -w lock --pipeline 4":                   "use --pipeline 1",
		"run -w shop-checkout --pipeline 4":          "use --pipeline 1",
		"run -w uniform --rate 100it":                "leave out the unit it",
		"run -w uniform -n 100it":                    "leave out the unit it",
		"run -w lock --driver go-redis":              "only the default driver",
		"run -w lock --gate outcome.tkn>1/s":         "has only outcome.busy, outcome.other and outcome.taken",
		"run -w uniform --gate outcome.taken>1%":     "has no outcomes",
	} {
		p := start(t, strings.Fields(line)...)
		p.expectExit(exitUsage)
		if !strings.Contains(p.stderr.String(), reason) {
			t.Errorf("%s: the refusal is %s", line, &p.stderr)
		}
	}
}
