package main

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/cache"
	"slotbench/internal/load/tap"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// evenReads returns a MONITOR log that reads each of some keys equally often. A cache then
// hits as often as it has a share of the keys.
func evenReads(t *testing.T, keys, reads int) string {
	var log strings.Builder
	random := rand.New(rand.NewPCG(1, 1))
	for i := range reads {
		fmt.Fprintf(&log, "%d.000000 [0 127.0.0.1:1] \"GET\" \"user:%d\"\n", 1_700_000_000+i/10, random.IntN(keys))
	}
	return writeFile(t, "monitor.log", log.String())
}

func TestCacheAnswers(t *testing.T) {
	testkit.Long(t)
	dump := "key,bytes\n"
	for i := range 500 {
		dump += fmt.Sprintf("user:%d,200000\n", i)
	}
	args := []string{"cache", evenReads(t, 500, 12_000), writeFile(t, "keys.csv", dump)}
	var r cache.Report
	if err := json.Unmarshal([]byte(expect(t, append(args, "--hits", "60%", "--format", "json"))), &r); err != nil {
		t.Fatal(err)
	}
	if len(r.Answers) != 1 || math.Abs(float64(r.Answers[0].Bytes)-64e6) > 4e6 || *r.Doubled.Hits != 1 {
		t.Errorf("60 %% of 100 MB of keys: %+v", r.Answers)
	}
	expect(t, append(args, "--maxmemory", "52mb"), "52.0 MB give ", "All keys so far fit into 110 MB", "100 % from the RDB file", "!too short")
	expect(t, append(args, "--nodes", "2", "--format", "markdown"), "on each of 2 nodes", "misses by eviction")
	expect(t, append(args, "--format", "html"), "<svg")
	expect(t, append(args, "--format", "csv-curve"), "policy,nodes,maxmemory_bytes,hit_share", "allkeys-lfu,1,110000000,1,")
}

func TestCacheGivesNoFigureBeyondItsData(t *testing.T) {
	args := []string{"cache", evenReads(t, 20_000, 3000), "--value-size", "10kb", "--policy", "allkeys-lru"}
	expect(t, append(args, "--maxmemory", "100mb"), "too short for 100 MB", "between", "The curve ends at", "!100 MB give")
	expect(t, append(args, "--maxmemory", "100mb", "--format", "json"), `"maxmemory":100000000,"hit_ratio":null`)
	expect(t, append(args, "--hits", "90%"), "does not show a size")
}

func TestCacheRefuses(t *testing.T) {
	log := evenReads(t, 100, 3000)
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{log}, exitFailed, "--value-size"},
		{[]string{evenReads(t, 100, 500)}, exitFailed, "too few reads"},
		{[]string{log, writeFile(t, "keys.txt", "user:1\n")}, exitFailed, "with their sizes"},
		{[]string{writeFile(t, "keys.txt", "user:1\n"), log}, exitFailed, "want the output of MONITOR"},
		{[]string{writeFile(t, "keys.txt", "user:1\n"), log}, exitFailed, "TRAFFIC comes before KEYSPACE"},
		{[]string{writeFile(t, "monitor.log", "OK\n")}, exitFailed, "has no requests"},
		{[]string{log, log}, exitUsage, "given twice"},
		{[]string{log, "--maxmemory", "8"}, exitUsage, "want a unit"},
		{[]string{log, "--maxmemory", "8gb", "--hits", "90%"}, exitUsage, "one of them"},
		{[]string{log, "--policy", "noeviction"}, exitUsage, "volatile-ttl"},
		{[]string{log, "--server", "dragonfly"}, exitUsage, "valkey-9"},
	} {
		code, stdout, stderr := analyze(t, "", append([]string{"cache"}, c.args...)...)
		if code != c.code || stdout != "" || !strings.Contains(stderr, c.want) {
			t.Errorf("%v: exit %d, want %d and %q: %s%s", c.args, code, c.code, c.want, stdout, stderr)
		}
	}
}

// stampedLog returns the log of a cache that holds 100 of 400 keys. Its application fills
// it with values that have a time stamp and live for 60 s. unlimited is the hit ratio that
// the second half of the reads would have had without evictions.
func stampedLog(t *testing.T) (path string, unlimited float64) {
	const reads, perSecond, ttl = 6000, 10, 60
	var log strings.Builder
	var held []int
	var written, writtenIfUnlimited [400]int
	random := rand.New(rand.NewPCG(1, 1))
	for i := range reads {
		now, key := 1_700_000_000+i/perSecond, random.IntN(len(written))
		line := fmt.Sprintf("%d.000000 [0 127.0.0.1:1] %%q \"page:%d\"%%s\n", now, key)
		fmt.Fprintf(&log, line, "GET", "")
		at := slices.Index(held, key)
		if at < 0 || written[key]+ttl <= now {
			fmt.Fprintf(&log, line, "SET", fmt.Sprintf(` "made at %d"`, now))
			fmt.Fprintf(&log, line, "EXPIRE", fmt.Sprintf(` "%d"`, ttl))
			written[key] = now
		}
		held = append(slices.DeleteFunc(held, func(k int) bool { return k == key }), key)
		held = held[max(0, len(held)-100):]
		if writtenIfUnlimited[key]+ttl <= now {
			writtenIfUnlimited[key] = now
		} else if i >= reads/2 {
			unlimited += 2.0 / reads
		}
	}
	return writeFile(t, "monitor.log", log.String()), unlimited
}

func TestCacheSaysIfFillsPassForUpdates(t *testing.T) {
	log, want := stampedLog(t)
	args := []string{"cache", log, "--maxmemory", "1gb", "--policy", "allkeys-lru"}
	var r cache.Report
	if err := json.Unmarshal([]byte(expect(t, append(args, "--format", "json"))), &r); err != nil {
		t.Fatal(err)
	}
	if r.Refilled == nil || math.Abs(*r.Refilled-want) > 0.01 || *r.Answers[0].Hits < want+0.05 {
		t.Errorf("want %.3f as fills, and more as updates: %+v", want, r)
	}
	expect(t, args, "#updates_or_fills")
}

func TestCacheDoubtsADump(t *testing.T) {
	args := []string{"cache", evenReads(t, 100, 3000), "--policy", "allkeys-lru"}
	expect(t, append(args, writeKeys(t, numbered("user:%d", 95, 1000))), "!#keys_not_in_keyspace")
	expect(t, append(args, writeKeys(t, numbered("user:%d", 50, 1000))), "#keys_not_in_keyspace")
	madeAt := func(unix string) string { // a dump without keys or checksum
		return writeFile(t, "dump.rdb", "REDIS0009\xfa\x05ctime\x0a"+unix+"\xff"+strings.Repeat("\x00", 8))
	}
	expect(t, append(args, madeAt("1700000001")), "!#keys_read_after_traffic")
	expect(t, append(args, madeAt("1700000050")), "#keys_read_after_traffic")
}

func TestCacheTellsOfRefusedWritesWithoutAFigure(t *testing.T) {
	keys := []stored{{name: "queue", bytes: 10e6, ttl: -1}}
	for _, k := range numbered("user:%d", 3000, 1000) {
		k.ttl = 9000
		keys = append(keys, k)
	}
	dump := writeKeys(t, keys)
	expect(t, []string{"cache", evenReads(t, 3000, 3000), dump, "--policy", "volatile-lru", "--maxmemory", "8mb"},
		"too short for 8.00 MB", "#would_refuse_writes")
}

// busyLog returns a log that reads 100 users in database 0 and 300 pages in database 1, and
// has a further command after every 50 reads.
func busyLog(t *testing.T, command string) string {
	var log strings.Builder
	random := rand.New(rand.NewPCG(1, 1))
	for i := range 6000 {
		db := i % 2
		key := []string{fmt.Sprint("user:", random.IntN(100)), fmt.Sprint("page:", random.IntN(300))}[db]
		fmt.Fprintf(&log, "%d.000000 [%d 127.0.0.1:1] \"GET\" %q\n", 1_700_000_000+i, db, key)
		if i%50 == 0 && command != "" {
			words := strings.NewReplacer(" ", `" "`, "#", fmt.Sprint(i)).Replace(command)
			fmt.Fprintf(&log, "%d.000000 [0 127.0.0.1:1] \"%s\"\n", 1_700_000_000+i, words)
		}
	}
	return writeFile(t, "monitor.log", log.String())
}

func TestCacheSelectsKeys(t *testing.T) {
	args := []string{"cache", busyLog(t, ""), "--value-size", "90kb", "--policy", "allkeys-lru", "--maxmemory", "20mb"}
	expect(t, args, "Hit ratio by key pattern", "user:*", "page:*", "!20.0 MB give 100.0 %")
	expect(t, append(args, "--db", "0"), "20.0 MB give 100.0 %", "Only the keys of --db 0")
	expect(t, append(args, "--match", "user:*"), "20.0 MB give 100.0 %", "!page:*")
}

func TestCacheNamesWhatItLeavesOut(t *testing.T) {
	long := strings.Repeat("x", 500)
	for command, want := range map[string][]string{
		"FLUSHDB":                      {"#commands_left_out", "FLUSHDB"},
		"CF.OTHER a":                   {"#commands_left_out", "CF.OTHER"},
		"JSON.ARRAPPEND doc $ " + long: {"#commands_left_out", "JSON.ARRAPPEND"},
		"SADD tag:1 #" + long:          {"#collections_grow", "tag:*"},
	} {
		expect(t, []string{"cache", busyLog(t, command), "--policy", "allkeys-lru", "--value-size", "100"}, want...)
	}
}

func TestCacheSizesTheJobsOfAQueue(t *testing.T) {
	args := []string{"cache", busyLog(t, "HSET job:# a b"), "--match", "[ju]*", "--policy", "allkeys-lru"}
	expect(t, append(args, writeKeys(t, numbered("user:%d", 100, 1000))), "from the traffic", "!#unknown_sizes")
	expect(t, append(args, "--value-size", "100"), "100 % as values of 100 B")
}

func TestCacheTestsItselfOnTheDump(t *testing.T) {
	using := func(bytes string) string { // a dump without keys or checksum
		return writeFile(t, "dump.rdb", "REDIS0009\xfa\x08used-mem\x08"+bytes+"\xff"+strings.Repeat("\x00", 8))
	}
	args := []string{"cache", evenReads(t, 100, 3000), "--policy", "allkeys-lru", "--maxmemory"}
	expect(t, append(args, "2mb", using("01000000")), "1.00 MB for the rest of a node", "agrees with the recorded server")
	expect(t, append(args, "50mb", using("40000000")), "#model_disagrees", "40.0 MB", "give perhaps", "!All keys")
}

func TestCacheFindsASizeBeyondTheCurve(t *testing.T) {
	expect(t, []string{"cache", evenReads(t, 2000, 8000), "--value-size", "10kb", "--hits", "90%"}, "MB give at least 9")
}

func TestCacheSaysThatItCountsKeysAndNotFields(t *testing.T) {
	var log strings.Builder
	random, filled := rand.New(rand.NewPCG(2, 2)), map[string]bool{}
	for i := range 3000 {
		field := fmt.Sprintf(`"user:%d" "f%d"`, random.IntN(150), random.IntN(4))
		fmt.Fprintf(&log, "%d.000000 [0 127.0.0.1:1] \"HGET\" %s\n", dumpedAt+i, field)
		if !filled[field] {
			fmt.Fprintf(&log, "%d.001000 [0 127.0.0.1:1] \"HSET\" %s \"value\"\n", dumpedAt+i, field)
		}
		filled[field] = true
	}
	dump := writeFile(t, "dump.rdb", rdbOf(nil, "used-mem", "1000000"))
	args := []string{"cache", writeFile(t, "monitor.log", log.String()), dump, "--maxmemory", "8mb"}
	expect(t, args, "#fields_not_modelled", "give perhaps", "!agrees")
	expect(t, append(args, "--format", "json"), "#fields_not_modelled", `"hit_ratio":null`, `!"agrees"`)
}

func TestCacheFindsRefusedWrites(t *testing.T) {
	const (
		full    = "used_memory:990\nmaxmemory:1000\n"
		counted = full + "maxmemory_policy:noeviction\ntotal_error_replies:99\n"
	)
	for _, c := range []struct{ before, after, want string }{
		{counted, counted + "errorstat_OOM:count=7", "&{14 noeviction}"},
		{counted + "errorstat_OOM:count=7", counted + "errorstat_OOM:count=9", "&{4 noeviction}"},
		{counted + "errorstat_OOM:count=7", counted + "errorstat_OOM:count=7", "<nil>"},
		{"", full + "maxmemory_policy:noeviction", "&{0 noeviction}"},
		{"", full + "maxmemory_policy:volatile-lru\ndb0:keys=5,expires=0", "&{0 volatile-lru}"},
		{"", full + "maxmemory_policy:volatile-lru\ndb0:keys=5,expires=5", "<nil>"},
		{"", "used_memory:990\nmaxmemory:0\nmaxmemory_policy:noeviction", "<nil>"},
	} {
		node := &tap.Log{Before: c.before, After: c.after}
		if got := fmt.Sprint(refusalsOf([]*tap.Log{node, node}, nil)); got != c.want {
			t.Errorf("two nodes with %q and then %q: %s, want %s", c.before, c.after, got, c.want)
		}
	}
}

func TestCacheDoubtsTheLogOfAFullServer(t *testing.T) {
	s := dialServer(t, peer.Start(t))
	s.lua("for i = 0, 49 do r('set', 'user:' .. i, 'value') end")
	args := []string{"cache", evenReads(t, 100, 3000), s.url, "--maxmemory", "50mb"}
	expect(t, args, "!#writes_refused")
	s.Text("CONFIG", "SET", "maxmemory", "100kb")
	expect(t, args, "#writes_refused", "give perhaps", "!agrees", "!All keys")
	expect(t, append(args, "--match", "user:*", "--format", "json"), "#writes_refused", `"hit_ratio":null`)
}
