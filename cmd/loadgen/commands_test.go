package main

import (
	"encoding/json"
	"maps"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
	"slotbench/internal/text/shell"
)

// session runs command lines against one real server, which is ADDR or PORT in them.
type session struct {
	t     *testing.T
	addr  string
	admin *redis.Client
}

func newSession(t *testing.T, options ...string) session {
	testkit.Long(t)
	t.Parallel()
	addr := peer.Start(t, options...)
	return session{t, addr, clientOf(t, addr)}
}

// run runs a line with new statistics, and checks its exit code and a part of its output.
func (s session) run(line string, exit int, says string) *loadgenProcess {
	s.t.Helper()
	_, port, _ := strings.Cut(s.addr, ":")
	args, err := shell.Split(strings.NewReplacer("ADDR", s.addr, "PORT", port).Replace(line))
	if err != nil {
		s.t.Fatal(err)
	}
	s.admin.ConfigResetStat(s.t.Context())
	p := start(s.t, args...)
	if got := p.wait(); got != exit || !strings.Contains(p.stdout.String()+p.stderr.String(), says) {
		s.t.Fatalf("%s: exit code %d, want %d and %q:\n%s%s", line, got, exit, says, p.stdout.String(), p.stderr.String())
	}
	return p
}

// counts checks how often the server has run commands.
func (s session) counts(want map[string]int) {
	s.t.Helper()
	info := s.admin.Info(s.t.Context(), "commandstats").Val()
	for name, calls := range want {
		got := 0
		if found := regexp.MustCompile(`cmdstat_` + name + `:calls=(\d+)`).FindStringSubmatch(info); found != nil {
			got, _ = strconv.Atoi(found[1])
		}
		if got != calls {
			s.t.Errorf("the server ran %s %d times, want %d", name, got, calls)
		}
	}
}

const closedLoop = " --rate 0 --warmup 0s -c 4 -n 400 --keys 50 --files=false --format json "

func TestCommandsLeaveOtherKeys(t *testing.T) {
	s := newSession(t)
	s.admin.RPush(t.Context(), "jobs", "theirs")
	s.admin.Set(t.Context(), "user:1", "theirs", 0)
	before := contents(t, s.admin)
	const beside = "run ADDR --allow-data" + closedLoop

	record := s.run(beside+"--command 'HGET user:{n} f' --command 'HSET user:{n} f {value}' --command-weight 0", 0, "").record()
	s.counts(map[string]int{"hset": 50, "hget": 400})
	if record.Totals.Misses > 0 || record.Preload.Requests != 50 {
		t.Errorf("%d misses after a preload of %d", record.Totals.Misses, record.Preload.Requests)
	}
	s.run(beside+"--command 'LPUSH jobs {value}' --command-clients 2 --command 'BRPOP jobs 30' --command-clients 2", 0, "BRPOP may block")
	s.counts(map[string]int{"lpush": 200, "brpop": 200})
	s.run(beside+"--preload 'SADD once a' --preload 'GEOADD map 1 {decimal:1..2} {key}' --command 'GEOPOS map {key}' --command TIME --command-weight 0", 0, "")
	s.counts(map[string]int{"sadd": 1, "geoadd": 50, "geopos": 400})
	s.run(beside+"--keep --key-prefix '' --command 'GET user:1'", 0, `"hits": 400`)

	s.run(beside+"--command 'HGETALL {key}'", exitUsage, "add a --preload")
	s.run(beside+"--command 'HGET {key} {field}'", exitUsage, "has {field}")
	s.run(beside+"--keep --key-prefix '' --command 'DEL user:{n}'", exitUsage, `holds the key "user:1"`)
	s.run(beside+"--keep --key-prefix '' --command 'LPOP jobs'", exitUsage, `holds the key "jobs"`)
	s.run(beside+`--command "EVAL 'return redis.call(\"DEL\", \"jobs\")' 0"`, exitUsage, "add --overwrite")
	s.run(beside+"--command 'FCALL f 0'", exitUsage, "add --overwrite")
	if after := contents(t, s.admin); !maps.Equal(before, after) {
		t.Errorf("the keys are %q, and were %q", slices.Sorted(maps.Keys(after)), slices.Sorted(maps.Keys(before)))
	}
}

func TestCommandsScanALargeServerOnlyIfTheyMust(t *testing.T) {
	s := newSession(t)
	const theirs = 30_000
	s.admin.Eval(t.Context(), "for i = 1, ARGV[1] do redis.call('SET', 'user:' .. i, 1) end", nil, theirs)
	const beside = "run ADDR --allow-data" + closedLoop
	for commands, scans := range map[string]bool{
		"--command 'MSET {key} 1 a{key} 2'":                 false,
		"--command 'SET {unique} 1'":                        false,
		"--preload 'SET p{key} 1' --command 'RPUSH jobs 1'": false,
		"--preload 'SET {key}{seq} 1' --command PING":       true,
	} {
		s.admin.ConfigResetStat(t.Context())
		s.run(beside+commands, 0, "")
		scanned := serverinfo.Parse(s.admin.Info(t.Context(), "commandstats").Val()).Subfields("cmdstat_scan").Int("calls") > 10
		if keys := s.admin.DBSize(t.Context()).Val(); keys != theirs || scanned != scans {
			t.Errorf("%s: %d keys are left; scanned: %v", commands, keys, scanned)
		}
	}
	s.run("run ADDR --dry-run --command 'FCALL f 1 {key}'", 0, "the clean-up goes through all keys")
	s.run(beside+"--keep --key-prefix '' --command 'DEL user:{number:30000-30009}'", exitUsage, `holds the key "user:30000"`)
	s.run(beside+"--keep --key-prefix '' --command 'DEL user:{number:30001-30009}'", 0, "")
}

func TestKeptKeysAreReused(t *testing.T) {
	s := newSession(t)
	const reads = "run ADDR -w uniform --ratio 0:1" + closedLoop
	s.run(reads+"--reuse", exitUsage, "run it once with --keep")
	s.run("run ADDR --reuse --command 'HGET {key} f'"+closedLoop, exitUsage, "run it once with --keep")
	s.run(reads+"--keep", 0, "")
	s.run(reads, exitUsage, "add --reuse --key-prefix slotbench:1:0iin:")
	record := s.run(reads+"--reuse", 0, "keys_reused").record()
	if keys := s.admin.DBSize(t.Context()).Val(); keys != 50 || record.Preload != nil || record.Totals.Hits != 400 {
		t.Errorf("%d keys, %d hits, preload %v; want the 50 kept keys", keys, record.Totals.Hits, record.Preload)
	}
	s.run(reads+"--reuse --keys 100", exitUsage, "holds only 50 of 100")
	s.run(reads+"--reuse --seed 2", exitUsage, "add --key-prefix slotbench:1:0iin:")
	s.run(reads+"--reuse --value-size 9000", 0, "reused_sizes_differ")
}

// TestKeptKeysOfReleasesAreReused crosses the prefix of earlier releases, which was only the
// stem, with today's.
func TestKeptKeysOfReleasesAreReused(t *testing.T) {
	s := newSession(t)
	const stem, whole = "slotbench:1:", "slotbench:1:0iin:"
	for _, load := range []string{"-w uniform --ratio 0:1", "--command 'SET {key} 1' --preload none"} {
		for _, kept := range []string{stem, whole} {
			line := "run ADDR " + load + closedLoop
			s.admin.FlushAll(t.Context())
			s.run(line+"--keep --key-prefix "+kept, 0, "")
			s.run(line, exitUsage, "add --reuse --key-prefix "+kept+"\n")
			s.run("run ADDR --reuse --dry-run --keys 50 "+load, 0, "")
			for _, flags := range []string{"", "--allow-data", "--key-prefix " + stem} {
				record := s.run(line+"--reuse "+flags, 0, "").record()
				if record.Config.KeyPrefix != kept || record.Totals.Misses > 0 {
					t.Errorf("%s --reuse %s: prefix %q, %d misses; want %q", load, flags, record.Config.KeyPrefix, record.Totals.Misses, kept)
				}
			}
		}
	}
}

func TestCommandsInACluster(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	p := start(t, slices.Concat(strings.Fields("run"+closedLoop), []string{"--command", "MGET {key} {key}"})...)
	if exit := p.wait(); exit != exitUsage || !strings.Contains(p.stderr.String(), "Give them one hash tag") {
		t.Errorf("exit code %d:\n%s", exit, p.stderr.String())
	}
	p = start(t, slices.Concat(strings.Fields("run"+closedLoop), []string{"--command", "MSET {{slot}}{key} 1 {{slot}}{key} 2", "--command", "PING"})...)
	p.expectExit(exitOK)
	record := p.record()
	if record.Totals.Succeeded != 400 || record.Totals.Redirects.Moved > 0 || record.Nodes[0].Ops < 90 || record.Nodes[2].Ops < 90 {
		t.Errorf("totals %+v, nodes %+v; want a third on each node", record.Totals, record.Nodes)
	}
}

func TestMemtierLine(t *testing.T) {
	s := newSession(t)
	const load = "memtier -p PORT -t 2 -c 2 --ratio 1:0 --key-pattern P:P -n allkeys --key-minimum 1 --key-maximum 100 -d 7 "
	s.run(load+"-x 2", 0, "AGGREGATED AVERAGE RESULTS (2 runs)")
	s.counts(map[string]int{"set": 200, "get": 0})
	if keys, last := s.admin.DBSize(t.Context()).Val(), s.admin.Get(t.Context(), "memtier-100").Val(); keys != 100 || last != "xxxxxxx" {
		t.Errorf("%d keys, memtier-100 is %q", keys, last)
	}
	s.admin.Set(t.Context(), "user:1", "theirs", 0)
	s.run(load, exitUsage, "-d 7 -- --allow-data")
	s.run(load+"-- --vs-flag '-P 2'", exitUsage, "the run may overwrite or delete")
	s.run(load+"-- --allow-data", exitUsage, "the run may overwrite or delete")
	s.run(load+"--cluster-mode -- --allow-data --overwrite", exitUsage, "the line is for a cluster")
	s.counts(map[string]int{"set": 0})

	s.admin.Do(t.Context(), "ACL", "SETUSER", "u", "on", ">hush", "+@all", "~*")
	p := s.run("memtier -p PORT -a u:hush -c 3 -t 1 -n 110 --key-minimum 1 --key-maximum 100 --json-out-file out.json --hide-histogram --print-percentiles 75 "+
		"-- --allow-data --overwrite --out run --gate 'errors < 0.1%' --gate 'throughput < 1'", exitGate, "p75 Latency")
	s.counts(map[string]int{"set": 30, "get": 300})
	var out struct {
		All map[string]struct {
			Count       int
			Sent        float64        `json:"KB/sec TX"`
			PerSec      float64        `json:"Ops/sec"`
			Percentiles map[string]any `json:"Percentile Latencies"`
		} `json:"ALL STATS"`
	}
	text := testkit.ReadFile(t, filepath.Join(p.dir, "out.json"))
	if err := json.Unmarshal(text, &out); err != nil || out.All["Gets"].Count != 300 || out.All["Sets"].Percentiles["p75.00"] == nil {
		t.Errorf("out.json: %+v, %v", out, err)
	}
	if gets := out.All["Gets"]; math.Abs(gets.Sent*1024/gets.PerSec-29.8) > 0.3 { // 30 bytes, or 28 and 31 for one and three digits
		t.Errorf("%v KB for %v GETs", gets.Sent, gets.PerSec)
	}
	for file, text := range testkit.ReadTree(t, filepath.Join(p.dir, "run")) {
		if strings.Contains(text+p.stdout.String()+p.stderr.String(), "hush") {
			t.Errorf("%s or a message has the password", file)
		}
	}
}

func TestRedisBenchmarkLine(t *testing.T) {
	s := newSession(t)
	p := s.run("redis-benchmark -p PORT -n 200 -c 4 -t ping,incr,lrange_100 --csv", 0, "")
	s.counts(map[string]int{"incr": 200, "lpush": 200, "lrange": 200})
	titles := regexp.MustCompile(`(?m)^"([^"]+)"(,"[^"]+"){7}$`).ReplaceAllString(p.stdout.String(), "$1")
	if want := "test\nPING_INLINE\nPING_MBULK\nINCR\nLPUSH (needed to benchmark LRANGE)\nLRANGE_100 (first 100 elements)\n"; titles != want {
		t.Errorf("stdout:\n%s", p.stdout.String())
	}
	if got := s.admin.Get(t.Context(), "counter:__rand_int__").Val(); got != "200" {
		t.Errorf("the counter is %q", got)
	}
	s.admin.FlushAll(t.Context())
	p = s.run("redis-benchmark -p PORT -n 200 -r 99 -t set,get -- --vs-flag '-P 2' --runs 2 --details", 0, "GET")
	s.counts(map[string]int{"set": 800, "get": 800})
	if strings.Contains(p.stdout.String(), "memory per key") {
		t.Errorf("the buffers of 50 clients count as the memory of 99 keys:\n%s", p.stdout.String())
	}
	// A launched server is new for each test, and must still have the keys of SET.
	p = s.run("redis-benchmark -n 200 -c 4 -t set,get -q -- --target reference --out run", 0, "GET: ")
	if text := testkit.ReadFile(t, filepath.Join(p.dir, "run", "02-get", "run.json")); !strings.Contains(string(text), `"hits": 200`) {
		t.Errorf("GET did not find its key:\n%.2000s", text)
	}
	s.run("run --rps 100", exitUsage, "loadgen has --rate")
}
