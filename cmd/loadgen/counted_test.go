package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results/tables"
)

const countedRun = "run ADDR --rate 0 --files=false "

func TestDefaultWarmupLeavesTheJobOfACountedRun(t *testing.T) {
	s := newSession(t)
	const pops = countedRun + "-c 3 -n 300 --keys 300 --preload 'RPUSH jobs job-{n}' --command 'LPOP jobs' --format json"
	rec := s.run(pops, exitOK, "no warm-up").record()
	s.counts(map[string]int{"rpush": 300, "lpop": 300})
	if empty := rec.Operations[0].Misses; empty > 0 {
		t.Errorf("%d pops were empty", empty)
	}
	if texts := strings.Join(rec.Notices.Texts(), "\n"); strings.Contains(texts, "reaches only 1 key") {
		t.Errorf("--keys sizes the preload, but: %s", texts)
	}
	if c := s.run(pops+" --warmup 10ms", exitOK, "").record().Config; c.WarmupSeconds != 0.01 || c.SkippedWarmupSeconds != 0 {
		t.Errorf("a given warm-up of 10 ms became %g s, and %g s were skipped", c.WarmupSeconds, c.SkippedWarmupSeconds)
	}

	s.run("sweep ADDR --rate 0 -n 50 --keys 50 --preload 'RPUSH jobs {n}' --command 'LPOP jobs' --vary connections=1,2 --runs 1", exitOK,
		"the first round shows how long they take")
	s.counts(map[string]int{"lpop": 100})
}

func TestConsumersEndWhenTheWorkHasRunOut(t *testing.T) {
	s := newSession(t)
	for _, consumer := range []string{
		`{command: "BRPOP jobs 0.2", clients: 3}`,
		`{name: work, iteration: ["BRPOP jobs 0.2", "INCR done"], clients: 3}`,
	} {
		path := workloadFile(t, "name: queue\nkeys: 1\ncommands:\n  send:\n    - {command: LPUSH jobs x, clients: 1}\n    - "+consumer+"\n")
		rec := s.run("run ADDR --files=false -n 4000 --format json -w "+path, exitOK, "").record()
		pushes, pops := rec.Operations[0], rec.Operations[1]
		if pushes.Requests != 1000 || pops.Requests-pops.Misses != 1000 || rec.Config.Connections != 4 || !rec.Notices.Has(tables.ConsumersEnded) {
			t.Errorf("%s: %d pushes, and %d pops of which %d were empty, by %d clients; notices: %q",
				consumer, pushes.Requests, pops.Requests, pops.Misses, rec.Config.Connections, rec.Notices.Texts())
		}
	}
	s.run(countedRun+"-n 400 --command 'LPUSH jobs x' --command-clients 1 --command 'BRPOP jobs 0.2' --command-clients 3", exitOK, "fewer than -n 400")
}

// A driver hears nothing while endless waits for one empty queue follow those for another.
func TestEmptyQueuesAreNoOutage(t *testing.T) {
	testkit.Long(t)
	path := workloadFile(t, `name: queues
keys: 1
preload: [{send: [{command: LPUSH high x}]}]
commands:
  send:
    - {name: high, iteration: ["BRPOP high 0", "INCR done"], weight: 1000}
    - {name: low, iteration: ["BRPOP low 0", "INCR done"]}
`)
	rec := newSession(t).run("run ADDR --files=false --format json -n 400 -c 4 --timeout 1s --outage-limit 200ms -w "+path, exitOK, "").record()
	if rec.Totals.Requests != 2 || rec.Totals.Errors > 0 {
		t.Errorf("%d requests and %d errors, want the two steps of the only job", rec.Totals.Requests, rec.Totals.Errors)
	}
}

func TestCountedPopsNeedNoFurtherFlag(t *testing.T) {
	s := newSession(t)
	const run = "run ADDR --files=false --format json -c 3 "
	s.run(run+"--rate 0 -n 300 --command 'LPUSH jobs x' --keep", exitOK, "")
	rec := s.run(run+"-n 300 --command 'RPOP jobs' --reuse", exitOK, "a search for the peak would use up its jobs").record()
	s.counts(map[string]int{"rpop": 300})
	if empty := rec.Operations[0].Misses; empty > 0 {
		t.Errorf("%d pops were empty", empty)
	}
}

func TestConsumersEndWithTheirPreload(t *testing.T) {
	const pops = "run ADDR --files=false --format json -c 2 --keys 40 --preload 'LPUSH jobs {n}' "
	s := newSession(t)
	for _, c := range []struct {
		flags string
		want  int64
	}{
		{"-n 100 --command 'BRPOP jobs 0.01'", 40},
		{"-n 10 --command 'BRPOP other 0.01'", 10},                            // the waits are what is measured
		{"-n 50 --command 'BRPOP jobs 0.01' --key-prefix shared: --keep", 50}, // another program may push
	} {
		if sent := s.run(pops+c.flags, exitOK, "").record().Totals.Requests; sent != c.want {
			t.Errorf("%s: %d requests were recorded, want %d", c.flags, sent, c.want)
		}
	}
}

func TestComparisonOfOneQueueWantsNoMoreKeys(t *testing.T) {
	s := newSession(t)
	for _, command := range []string{"versus ADDR ADDR", "sweep ADDR --vary pipeline=1,2 --runs 1"} {
		if screen := s.run(command+" -n 20 -c 2 --command 'LPUSH jobs x'", exitOK, "").stderr.String(); strings.Contains(screen, "reaches only") {
			t.Errorf("%s warns of a --keys that nobody gave:\n%s", command, screen)
		}
	}
}

func TestEmptyQueueIsNoMissOfACache(t *testing.T) {
	s := newSession(t)
	const queue = countedRun + "-n 200 --warmup 0s --preload none --command 'LLEN jobs' "
	if screen := s.run(queue, exitOK, "").stdout.String(); strings.Contains(screen, "hit ratio") {
		t.Errorf("LLEN has a hit ratio:\n%s", screen)
	}
	s.run(queue+"--command 'GET {key}'", exitOK, "hit ratio")
}

var manyPings = regexp.MustCompile(`cmdstat_ping:calls=\d{3}`)

func TestPingsStartTheThreadsForARepeatedLine(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	address := peer.Valkey.Start(t, "--io-threads", "2")
	s := session{t, address, clientOf(t, address)}
	const line = "valkey-benchmark -p PORT -c 2 -n 10 -t get -q"
	s.run(line+" -- --runs 1 --dry-run", exitOK, "PINGs that start the I/O threads")
	for flags, pinged := range map[string]bool{"": false, " -- --runs 1": true, " -- --runs 1 --warmup 0s": false} {
		s.run(line+flags, exitOK, "")
		calls := s.admin.Info(t.Context(), "commandstats").Val()
		if got := manyPings.MatchString(calls); got != pinged {
			t.Errorf("with %q, the server has run:\n%s", flags, calls)
		}
	}
}

func TestSecondWorkloadIsNamed(t *testing.T) {
	t.Parallel()
	expectOutput(t, "run reference -w mixed -w session --dry-run", exitOK, "only the last --workload runs, session")
}

func TestPresetThatHidesAFileIsNamed(t *testing.T) {
	inScratchFolder(t)
	if err := os.WriteFile("queue", []byte("name: mine\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	expectOutput(t, "run -w queue --dry-run", exitOK, `For your file, write \./queue`)
	expectOutput(t, "workloads check queue", exitOK, `For your file, write \./queue`)
}

// TestLibraryConnectsBeforeACountedRun checks that the first request finds an open connection.
func TestLibraryConnectsBeforeACountedRun(t *testing.T) {
	addr := peer.Start(t, "--slowlog-log-slower-than", "0", "--slowlog-max-len", "10000")
	path := workloadFile(t, "name: pops\nkeys: 1\ncommands:\n  send:\n    - {command: LPOP jobs}\n")
	inScratchFolder(t)
	expectOutput(t, "run redis://"+addr+" --files=false --driver go-redis -c 1 --rate 0 -n 20 -w "+path, exitOK, "")
	opened := map[string]bool{} // the connections that have sent a PING
	for _, entry := range slices.Backward(peer.Dial(t, addr).Value("SLOWLOG", "GET", "-1").Elems) {
		command, client := strings.ToUpper(string(entry.Elems[3].Elems[0].Text)), string(entry.Elems[4].Text)
		if command == "PING" {
			opened[client] = true
		}
		if command == "LPOP" {
			if !opened[client] {
				t.Errorf("the first pop came from %s, which was not among the open connections %v", client, opened)
			}
			return
		}
	}
	t.Error("the server has logged no pop")
}

// The pool of 50 fits, but not together with the 10 of go-redis's pool for pipelines.
func TestPoolForPipelinesCountsOnlyIfTheLoadUsesIt(t *testing.T) {
	testkit.Long(t)
	addr := peer.Start(t, "--maxclients", "60")
	server := peer.Dial(t, addr)
	server.Do("SET", "app:1", "x")
	inScratchFolder(t)
	line := "run redis://" + addr + " --allow-data --keys 5000 --driver go-redis --driver-option PoolSize=50 -c 100 --rate 0 --warmup 0s --duration 300ms"
	expectOutput(t, line+" --pipeline 2", exitUsage, "would be locked out")
	expectOutput(t, line, exitOK, "throughput")
	if stats := server.Text("INFO", "stats"); !strings.Contains(stats, "rejected_connections:0\r") {
		t.Errorf("the server has rejected connections:\n%s", stats)
	}
}
