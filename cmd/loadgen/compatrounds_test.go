package main

import (
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

func inScratchFolder(t *testing.T) {
	testkit.Long(t)
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
}

func TestExistingServerGetsTheWholeLineInEachRound(t *testing.T) {
	inScratchFolder(t)
	for _, other := range []string{peer.Start(t), "reference"} {
		address := peer.Start(t)
		server := peer.Dial(t, address)
		line := "redis-benchmark -u redis://" + address + " -c 2 -n 50 -d 1000 -t lpush,rpush,lpop,sadd,spop -- --runs 3 --vs " + other
		expectOutput(t, line+" --dry-run", exitOK, `All runs together leave up to [12]\d\d kB on redis://`+address)
		expectOutput(t, line, exitOK, "SPOP")
		if left := server.Text("LLEN", "mylist"); left != "150" {
			t.Errorf("beside %s, the list has %s elements, and three calls of the original leave 150", other, left)
		}
		// Without -r, each call adds one member 50 times, which the first SPOP removes.
		if changes := server.Text("INFO", "persistence"); !strings.Contains(changes, "rdb_changes_since_last_save:456\r") {
			t.Errorf("beside %s, want 450 changes of the list and 6 of the set:\n%s", other, changes)
		}
	}
}

func TestFCALLLoadsItsFunctionOnAnExistingServer(t *testing.T) {
	inScratchFolder(t)
	address := peer.Start(t)
	expectOutput(t, "valkey-benchmark -u redis://"+address+" -c 2 -n 50 -t fcall -q", exitOK, "FCALL")
	if stats := peer.Dial(t, address).Text("INFO", "commandstats"); !regexp.MustCompile(`cmdstat_fcall:calls=50,.*failed_calls=0`).MatchString(stats) {
		t.Errorf("want 50 calls, of which none has failed:\n%s", stats)
	}
}

func TestDryRunSaysThatAllRoundsMayNotFit(t *testing.T) {
	inScratchFolder(t)
	small := peer.Start(t, "--maxmemory", "30mb")
	expectOutput(t, "redis-benchmark -u redis://"+small+" -n 5000 -d 1000 -t rpush -- --runs 10 --dry-run --vs "+peer.Start(t), exitOK,
		small+`\.\s+It\s+has\s+room\s+for\s+only\s+\d\d\.\d\s+MB`)
}

func TestLackingCommandFailsOnlyItsTest(t *testing.T) {
	inScratchFolder(t)
	lacking := peer.Start(t, "--rename-command", "INCR", "")
	for _, sides := range [][2]string{{lacking, peer.Start(t)}, {peer.Start(t), lacking}} {
		expectOutput(t, "redis-benchmark -u redis://"+sides[0]+" -c 1 -n 20 -t incr,lpush -- --runs 2 --vs "+sides[1], exitFailed,
			`\n LPUSH +\S+ ops/s\S* +\S+ ops/s`, "the system has no INCR")
	}
	if pushed := peer.Dial(t, lacking).Text("LLEN", "mylist"); pushed != "80" {
		t.Errorf("the server without INCR got %s pushes, want 80", pushed)
	}
}

func TestInterruptedRoundsKeepTheirRuns(t *testing.T) {
	inScratchFolder(t)
	address := peer.Start(t)
	p := start(t, "redis-benchmark", "-u", "redis://"+address, "-c", "1", "--rps", "100", "--duration", "1", "-t", "set,incr",
		"--", "--runs", "300", "--out", "s")
	p.reach("test 2 of 2, run 1 of 300: redis://" + address)
	if err := p.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if p.wait() != exitFailed || !regexp.MustCompile(`\n SET +\S*\d`).MatchString(p.stdout.String()) {
		t.Errorf("want a failure and the run of SET:\n%s%s", p.stdout.String(), p.stderr.String())
	}
}

func TestComparisonTakesTheOutputOptionsOfALine(t *testing.T) {
	inScratchFolder(t)
	own, other := peer.Start(t), peer.Start(t)
	expectOutput(t, "redis-benchmark -u redis://"+own+" -c 1 -n 20 -t set,get --csv -- --quiet --runs 1 --vs "+other, exitOK, `^kind,time,name,test,`)

	memtier := "memtier --uri redis://" + own + " -t 1 -c 1 -n 20 --print-percentiles 50,99.99,99.999 --statsd-host a --statsd-port 1 --json-out-file "
	expectOutput(t, memtier+"vs.json -- --runs 2 --vs "+other, exitOK,
		`\n p99.99 latency .*\n max latency `, "no row for p99.999", "only the runs of the first system", "StatsD have no effect")
	expectOutput(t, memtier+"alone.json -- --format markdown", exitOK, `\| throughput`)
	for name, part := range map[string]string{"vs.json": "BEST RUN RESULTS", "alone.json": "ALL STATS"} {
		if text, err := os.ReadFile(name); !strings.Contains(string(text), part) {
			t.Errorf("%s lacks %s (%v)", name, part, err)
		}
	}
}
