package main

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"slotbench/internal/app/run/rundir"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/compare"
)

// expectOutput executes a line, and checks its exit code and that its two streams match some patterns.
func expectOutput(t *testing.T, line string, exit int, patterns ...string) {
	t.Helper()
	var stdout, stderr strings.Builder
	got := execute(strings.Fields(line), &stdout, &stderr)
	both := stdout.String() + stderr.String()
	for _, pattern := range patterns {
		if got != exit || !regexp.MustCompile(pattern).MatchString(both) {
			t.Errorf("%s: exit code %d, want %d and %s:\n%s", line, got, exit, pattern, both)
		}
	}
}

func TestStoredSuites(t *testing.T) {
	testkit.Long(t)
	t.Chdir(t.TempDir())
	for folder, slower := range map[string]float64{"before/get": 1, "before/set": 3, "before/pilots": 9, "after/line/get": 1, "after/line/set": 6} {
		runs, err := rundir.ReadRuns(writeRuns(t, folder, "one", 5, slower), nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, run := range runs {
			run.Record.Name = filepath.Base(folder)
			if err := results.WriteRun(run.Path, run.Record); err != nil {
				t.Fatal(err)
			}
		}
	}
	expectOutput(t, "compare before after --gate throughput>-25%", exitGate, "2 tests", `set .* worse −50.0 %.*\n get .* ~`, "in set: failed", "in get: passed")
	expectOutput(t, "compare before after/line/get --gate throughput>-25% --cannot-tell-exit 4", gate.ExitCannotTell, `set .* no run`)
	writeRuns(t, "before", "single", 1, 1)
	expectOutput(t, "compare before after/line/get --format json", exitOK, "folders_left_out", "before/get, before/set;")
	expectOutput(t, "report before --format csv-summary", exitOK, "before/set is a folder of runs, and is left out")
}

// TestRepeatedLineDrawsAsTheOriginal has so many possible keys that no GET finds one by chance.
func TestRepeatedLineDrawsAsTheOriginal(t *testing.T) {
	testkit.Long(t)
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	const (
		benchmark = "redis-benchmark -u URL -c 1 -n 50 -r 100000000 "
		memtier   = "memtier --uri URL -t 1 -c 1 -n 50 "
	)
	for _, test := range []struct{ fill, repeated, hits string }{
		{"", benchmark + "-t set,get -- --seed 7", "0"}, // loadgen's seed stands for the clock
		{benchmark + "--seed 7 -t set", benchmark + "--seed 7 -t get --", "150"},
		{memtier + "--ratio 1:0", memtier + "--ratio 0:1 --", "150"},
	} {
		address := peer.Start(t)
		at := strings.NewReplacer("URL", "redis://"+address)
		if test.fill != "" {
			expectOutput(t, at.Replace(test.fill), exitOK, "(?i)set")
		}
		expectOutput(t, at.Replace(test.repeated)+" --runs 3", exitOK, "throughput")
		stats := peer.Dial(t, address).Text("INFO", "stats")
		if got := regexp.MustCompile(`keyspace_hits:(\d+)`).FindStringSubmatch(stats)[1]; got != test.hits {
			t.Errorf("%s: the server counts %s hits, want %s", test.repeated, got, test.hits)
		}
	}
}

func TestRepeatedLineOnOneServer(t *testing.T) {
	testkit.Long(t)
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	address := peer.Start(t)
	peer.Dial(t, address).Do("SET", "of-an-application", "1")
	line := "redis-benchmark -u redis://" + address + " -c 1 -n 50 -r 1000 -t set,get -- --runs 2"
	expectOutput(t, line, exitUsage, `count only the first \(SET\)`)
	expectOutput(t, line+" --allow-data --out s", exitOK, `\n throughput .*\n SET`, `p50 .*\n SET`, `p99 .*\n SET`)
	expectOutput(t, "report s", exitOK, `hit ratio .*\n SET +–\n GET +[\d.]+ %`)
}

func TestTurnsKeepTheDurationOfALine(t *testing.T) {
	testkit.Long(t)
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	line := "memtier --uri redis://" + peer.Start(t) + " -t 1 -c 1 --rate-limiting 200 --test-time 1"
	expectOutput(t, line+" -- --runs 1 --turns 50ms --out s --vs "+peer.Start(t), exitOK, "throughput")
	runs, err := rundir.ReadRuns([]string{"s/001-A"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if turns := runs[0].Record.Turns; turns == nil || turns.Count != 20 {
		t.Errorf("the run had the turns %+v, want 20 of 50 ms", turns)
	}
}

func TestLineOnTwoServers(t *testing.T) {
	testkit.Long(t)
	t.Chdir(t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	own, other := peer.Start(t), peer.Start(t)
	line := "redis-benchmark -u redis://" + own + " -c 1 -n 20 -q -t set,get -- --runs 1 --vs " + other
	// One pause can make a run of 20 requests ten times as long, and such a change is shown as a factor.
	const table = `(?m)^\| throughput .*\n.*\n(\| [GS]ET .*/s.*/s.*[%×].*cannot tell.*\n){2}\n`
	expectOutput(t, line+" --out s --format markdown --gate throughput>-5%", exitGate, table, "--runs 10")
	expectOutput(t, "report s --format markdown", exitOK, table)
	expectOutput(t, "report s --format csv-summary", exitOK, `^kind,time,name,test,(.*\n){5}$`)
	expectOutput(t, "report s --format csv-table", exitOK, `^name,kind,time,test,.*\n(01-set.*Z,SET,.*\n){2}(02-get.*Z,GET,.*\n){2}$`)
	expectOutput(t, line+" --format json --quiet", exitOK, `(?s)^\{.*-set".*\n\}\n\{.*-get"`)
	if !rundir.IsFile("s/suite.html") {
		t.Error("the suite has no page")
	}

	peer.Dial(t, own).Do("CONFIG", "SET", "requirepass", "secret")
	peer.Dial(t, other).Do("CONFIG", "SET", "requirepass", "secret")
	p := start(t, strings.Fields(strings.Replace(line, "-q", "-a secret", 1))...)
	if p.wait() == exitOK || !strings.Contains(p.stderr.String(), "--vs 'HOST:PORT --password-file FILE'") {
		t.Errorf("the second server must not get the password: %s", p.stderr.String())
	}
}

func TestInterruptedLineKeepsItsTests(t *testing.T) {
	testkit.Long(t)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	out := t.TempDir()
	p := start(t, "redis-benchmark", "-c", "1", "--rps", "100", "--duration", "1", "-t", "set,get,incr,hset",
		"--", "--target", "reference", "--vs-flag", "--pipeline 2", "--runs", "1", "--out", out)
	p.reach("test 2 of 4: GET")
	if err := p.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	const lastRow = ` HSET +no run +no run`
	if p.wait() == exitOK || !regexp.MustCompile(`(?s) SET .*`+lastRow).MatchString(p.stdout.String()) {
		t.Errorf("want a failure and a row for each test:\n%s%s", p.stdout.String(), p.stderr.String())
	}
	var stdout, stderr strings.Builder
	execute([]string{"compare", "--format", "json", out}, &stdout, &stderr)
	var suite compare.Comparison // how the table shows a figure depends on how busy the machine was
	if err := json.Unmarshal([]byte(stdout.String()), &suite); err != nil || len(suite.Tests) != 4 {
		t.Fatalf("want four tests (%v):\n%.2000s%s", err, &stdout, &stderr)
	}
	if first := suite.Tests[0]; first.Test != "SET" || len(first.Sides) != 2 || first.Sides[1].Figure("throughput") == nil {
		t.Errorf("the finished test is %s, with the systems %+v", first.Test, first.Sides)
	}
	if last := suite.Tests[3]; last.Test != "HSET" || len(last.Sides) != 0 || len(last.Unmeasured) != 2 {
		t.Errorf("the last test is %s, and lacks runs of %+v", last.Test, last.Unmeasured)
	}
	expectOutput(t, "compare --gate errors<1% "+out, exitGate, lastRow, "in SET: passed", "in HSET: cannot tell")
}
