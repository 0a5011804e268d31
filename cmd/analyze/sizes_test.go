package main

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/size"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
)

// dataBytes returns used_memory without the clients' buffers, once the server has no work left on its tables.
func (s liveServer) dataBytes(t *testing.T) float64 {
	testkit.Until(t, "the tables are rehashed", func() bool { return !strings.Contains(s.Text("DEBUG", "HTSTATS", "0"), "rehashing target") })
	s.Text("SCRIPT", "FLUSH")
	info := serverinfo.Parse(s.Text("INFO", "memory"))
	used, _ := strconv.ParseFloat(info["used_memory"], 64) // a missing field fails the test by its result
	clients, _ := strconv.ParseFloat(info["mem_clients_normal"], 64)
	return used - clients
}

// The witness is what the keys add to used_memory.
func TestTheKeysAddUpToUsedMemory(t *testing.T) {
	testkit.Long(t)
	const streams = "for i = 1, 8000 do r('XADD', 'log:' .. i, '*', 'event', 'opened') r('XADD', 'log:' .. i, '*', 'event', 'closed') end"
	const pending = `for q = 1, %d do
		for i = 1, %d do r('XADD', 'jobs:' .. q, (1700000000000 + i * i) .. '-0', 'job', i) end
		for g = 1, %[3]d do
			r('XGROUP', 'CREATE', 'jobs:' .. q, g, 0)
			for i = 1, %[2]d / 10 do r('XREADGROUP', 'GROUP', g, 'w' .. i %% 3, 'COUNT', 10, 'STREAMS', 'jobs:' .. q, '>') end
		end
	end`
	const queues = `for i = 1, 4000 do
		for j = 1, 3 do r('XADD', 'inbox:' .. i, (1700000000000 + 70000 * j) .. '-0', 'from', j) end
		r('XGROUP', 'CREATE', 'inbox:' .. i, 'mail', 0)
		%s
	end`
	const read = "r('XREADGROUP', 'GROUP', 'mail', 'w', 'COUNT', 2, 'STREAMS', 'inbox:' .. i, '>')"
	const join = "for j = 1, 8 do r('XGROUP', 'CREATECONSUMER', 'inbox:' .. i, 'mail', 'w' .. j) end"
	for _, c := range []struct {
		name, fill string
		reload     bool
		share      float64
	}{
		{"counters", "for i = 1, 50000 do r('SET', 'rate:' .. i, i % 50, 'EX', 86400) end", false, 0.1},
		{"short strings", "for i = 1, 50000 do r('SET', 'user:' .. i, string.rep('x', 20)) end", false, 0.1},
		{"small hashes", "for i = 1, 25000 do r('HSET', 'user:' .. i, 'name', string.rep('x', i % 40), 'age', i) end", false, 0.1},
		{"large hashes", "for i = 1, 100 do for j = 1, 600 + 7 * i do r('HSET', 'cart:' .. i, 'f' .. j, j) end end", false, 0.17},
		{"sets", "for i = 1, 100 do for j = 1, 600 + 7 * i do r('SADD', 'ids:' .. i, 'member' .. j) end end", false, 0.17},
		{"streams", streams, false, 0.1},
		{"reloaded streams", streams, true, 0.17},
		{"a queue that nobody acknowledges", fmt.Sprintf(pending, 2, 15000, 1), false, 0.1},
		{"a queue with five groups", fmt.Sprintf(pending, 1, 5000, 5), false, 0.1},
		{"many such queues", fmt.Sprintf(pending, 300, 100, 1), false, 0.1},
		{"short streams with pending entries", fmt.Sprintf(queues, read), false, 0.1},
		{"the same after a reload", fmt.Sprintf(queues, read), true, 0.2}, // Valkey reports a group with a consumer 134 bytes too small
		{"short streams with idle consumers", fmt.Sprintf(queues, join), false, 0.1},
	} {
		for _, server := range peer.Servers {
			t.Run(c.name+" on "+server.Name, func(t *testing.T) {
				t.Parallel()
				s := dialServer(t, server.Start(t, "--enable-debug-command", "yes", "--latency-tracking", "no", "--hz", "100"))
				if !strings.HasPrefix(serverinfo.Parse(s.Text("INFO", "memory"))["mem_allocator"], "jemalloc") {
					t.Skip("the model is that of jemalloc")
				}
				empty := s.dataBytes(t)
				s.lua(c.fill)
				if c.reload {
					s.Text("CONFIG", "SET", "replica-lazy-flush", "no") // or Valkey frees the old keys in the background
					s.Text("DEBUG", "RELOAD")
					if pending := serverinfo.Parse(s.Text("INFO", "memory"))["lazyfree_pending_objects"]; pending != "0" {
						t.Fatalf("%s old keys are still in used_memory", pending)
					}
				}
				truth := s.dataBytes(t) - empty
				for _, input := range []string{s.save(), s.url} {
					r := overviewOf(t, input)
					t.Logf("%s: %+.0f %%", input, 100*(float64(r.Bytes)/truth-1))
					if math.Abs(float64(r.Bytes)/truth-1) > c.share || r.Notices.Has(size.OutsideKeys) || (r.FreedBytes > 0 && !c.reload) {
						t.Errorf("%s: %d bytes with the notices %v, but used_memory has gained %.0f", input, r.Bytes, r.Notices.Codes(), truth)
					}
				}
			})
		}
	}
}

// A sampled scan guesses the traits of keys that MEMORY USAGE calls small, and no ranking lists those.
func TestTopRanksByCorrectedSizes(t *testing.T) {
	testkit.Long(t)
	s := dialServer(t, peer.Redis8.Start(t))
	s.lua(`for i = 1, 20000 do r('SET', 'page:' .. i, string.rep('x', 1000)) end
		for i = 1, 1000 do r('XADD', 'log:' .. i, '*', 'event', 'opened') end
		r('EXPIRE', 'log:1', 86400)`)
	rows := rowsByColumn(t, "top", s.url, "--top=1000", "--format=csv-summary")
	streams := lists.Where(rows, func(row map[string]string) bool { return row["type"] == "stream" })
	if len(streams) != 1000 || rows[0]["key"] != "log:1" || rows[0]["expires"] != "true" {
		t.Errorf("%d streams are among the largest keys, led by %v", len(streams), rows[0])
	}
}

// An RDB file does not say whether its used_memory was that of buffers, or of room in its streams.
func TestBuffersDoNotPassForStreams(t *testing.T) {
	testkit.Long(t)
	s := dialServer(t, peer.Redis7.Start(t, "--enable-debug-command", "yes"))
	s.lua("for i = 1, 4000 do r('XADD', 'log:' .. i, '*', 'event', 'opened') end")
	s.Text("DEBUG", "RELOAD")
	plain := writeFile(t, "plain.rdb", readFile(t, s.save()))
	s.Text("SCRIPT", "LOAD", "return '"+strings.Repeat("x", 6e6)+"'")
	inflated := writeFile(t, "inflated.rdb", readFile(t, s.save()))
	if before, after := overviewOf(t, plain).Bytes, overviewOf(t, inflated).Bytes; after < 2*before {
		t.Fatalf("the script has changed the streams only from %d to %d bytes", before, after)
	}
	if r := diffOfADay(t, plain, inflated, "--match=log:*", "--gate=growth<5%"); r.Growth != 0 || r.Gates[0].Outcome == gate.Broken {
		t.Errorf("unchanged streams: %+v", r)
	}
	for _, format := range []string{"csv", "jsonl"} {
		export := writeFile(t, "export."+format, expect(t, []string{"dump", plain, "--format", format}))
		if r := diffOfADay(t, export, inflated, "--gate=growth<5%"); r.Growth != 0 || r.Gates[0].Outcome == gate.Broken {
			t.Errorf("unchanged streams in %s: %+v", export, r)
		}
	}
	s.Text("SCRIPT", "FLUSH")
	s.lua("for i = 1, 2000 do r('SET', 'page:' .. i, string.rep('x', 1000)) end")
	for _, now := range []string{s.save(), s.url} {
		if r := diffOfADay(t, inflated, now, "--gate=growth<5%"); r.Growth < 2e6 || r.Gates[0].Outcome == gate.Held {
			t.Errorf("new pages in %s: %+v", now, r)
		}
	}
}

func TestReloadedStreamsHideNoGrowth(t *testing.T) {
	testkit.Long(t)
	s := dialServer(t, peer.Redis7.Start(t, "--enable-debug-command", "yes"))
	const write = "for i = 1, %d do r('DEL', 'log:' .. i) r('XADD', 'log:' .. i, '1-1', 'event', 'opened') end"
	s.lua(fmt.Sprintf(write, 4000))
	s.Text("DEBUG", "RELOAD")
	s.lua(fmt.Sprintf(write, 500))
	before := writeFile(t, "before.rdb", readFile(t, s.save()))
	s.lua(fmt.Sprintf(write, 900)) // 400 more get their room back
	if r := diffOfADay(t, before, s.save(), "--gate=growth<5%"); r.Gates[0].Outcome == gate.Held {
		t.Errorf("a growth of 1.6 MB passes: %+v", r)
	}
}

func TestAnExportIsComparedWithItsSource(t *testing.T) {
	testkit.Long(t)
	s := dialServer(t, peer.Redis8.Start(t))
	grow := func(from, to int) {
		s.lua(fmt.Sprintf("for i = 1, 20 do for j = %d, %d do r('HSET', 'cart:' .. i, 'f' .. j, j) end end", from, to))
	}
	grow(1, 700)
	export := writeFile(t, "export.csv", expect(t, []string{"dump", s.url}))
	usage := "key,type,bytes\n" // as in the exports of earlier releases
	for i := 1; i <= 20; i++ {
		usage += fmt.Sprintf("cart:%d,hash,%s\n", i, s.Text("MEMORY", "USAGE", fmt.Sprint("cart:", i)))
	}
	table := writeFile(t, "usage.csv", usage)
	judge := func(old, now, want string) {
		if r := diffOfADay(t, old, now, "--gate=growth<5%"); r.Gates[0].Outcome != want {
			t.Errorf("%s against %s: %+v, want %s", old, now, r.Gates[0], want)
		}
	}
	judge(export, s.url, gate.Held)
	judge(table, s.url, gate.Held)
	grow(701, 850)
	judge(export, s.url, gate.Broken)
	judge(table, s.url, gate.Broken)
	judge(table, writeFile(t, "later.csv", expect(t, []string{"dump", s.url})), gate.CannotTell)
}

// Redis up to 8.0 keeps one idle time for all keys that hold the same small integer.
func TestSharedIntegersHaveNoIdleTime(t *testing.T) {
	s := dialServer(t, peer.Redis7.Start(t))
	s.lua("r('SET', 'shared', 7) r('SET', 'own', 70000)")
	for _, row := range rowsByColumn(t, "dump", s.url) {
		if (row["idle"] == "") != (row["key"] == "shared") {
			t.Errorf("got %v", row)
		}
	}
	expect(t, []string{"keys", s.url, "--idle=<1h"}, "1 key read", "#shared_integers_left_out")
}

// The statistics of Redis 8's slots have the errors of its MEMORY USAGE, which only a scan corrects.
func TestBalanceTrustsOnlySlotStatisticsThatAddUp(t *testing.T) {
	testkit.Long(t)
	start := func() string {
		return peer.Redis8.Start(t, "--cluster-enabled", "yes", "--cluster-slot-stats-enabled", "yes", "--latency-tracking", "no")
	}
	first, second := start(), start()
	peer.DialCluster(t, first, second).Form(peer.EvenSlots(2)...)
	s := dialServer(t, second) // it has the slot of {a}
	s.lua("for i = 1, 20000 do r('SET', '{a}page:' .. i, string.rep('x', 200), 'EX', 86400) end")
	args := []string{"balance", s.url, "--format=json"}
	expect(t, args, `"measured_by":"slot-stats"`, fmt.Sprintf(`"bytes":%d,`, overviewOf(t, s.url).Bytes))
	s.lua("for i = 1, 30 do for j = 1, 1000 do r('HSET', '{a}cart:' .. i, 'f' .. j, j) end end")
	expect(t, args, `!"measured_by":"slot-stats"`, fmt.Sprintf(`"bytes":%d,`, overviewOf(t, s.url).Bytes))
}

func TestWhatBelongsToNoKeyHasItsOwnRow(t *testing.T) {
	testkit.Long(t)
	s := dialServer(t, peer.Valkey.Start(t, "--cluster-enabled", "yes"))
	s.Text("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	testkit.Until(t, "the cluster is up", func() bool { return strings.Contains(s.Text("CLUSTER", "INFO"), "cluster_state:ok") })
	s.lua("for i = 1, 30000 do r('SET', 'rate:' .. i, i, 'EX', 86400) end")
	for _, input := range []string{s.save(), s.url} {
		shares := map[string]float64{}
		all := 0.0
		for _, row := range rowsByColumn(t, "keys", input, "--format=csv-memory") {
			if row["in_used_memory"] == "true" {
				shares[row["purpose"]], _ = strconv.ParseFloat(row["memory_share"], 64)
				all += shares[row["purpose"]]
			}
		}
		if shares["keys"] < 0.1 || shares["tables"] < 0.2 || math.Abs(all-1) > 0.02 {
			t.Errorf("%s: the shares of used_memory are %v", input, shares)
		}
		expect(t, []string{"keys", input}, "slot tables")
	}
}

// fourPatterns are those of the summary files in testdata/0.15.0, which that release wrote.
const fourPatterns = `for i = 1, 15 do
	r('SET', 'rate:' .. i, i, 'EX', 864000)
	r('SET', 'seen:' .. i, 1700000000 + i)
	r('SET', 'page:' .. i, string.rep('x', 100), 'EX', 864000)
	r('HSET', 'user:' .. i, 'name', 'n' .. i)
end`

func TestAnOldSummaryFileGetsItsTables(t *testing.T) {
	s := dialServer(t, peer.Redis7.Start(t))
	s.lua(fourPatterns)
	dump := writeFile(t, "dump.rdb", readFile(t, s.save()))
	s.lua("for i = 16, 30 do r('SET', 'rate:' .. i, i, 'EX', 864000) end")
	grown := s.save()
	want := diffOfADay(t, dump, grown)
	for _, old := range []string{"testdata/0.15.0/dump.part", "testdata/0.15.0/scan.part"} {
		for _, format := range []string{"csv-summary", "csv-types", "csv-ttls"} {
			bytes := func(input string) []string {
				rows := rowsByColumn(t, "keys", input, "--format="+format)
				return slices.Sorted(slices.Values(lists.Map(rows, func(row map[string]string) string { return row["memory_bytes"] })))
			}
			if got, want := fmt.Sprint(bytes(old)), fmt.Sprint(bytes(dump)); got != want {
				t.Errorf("%s as %s: %s bytes, but its keys have %s", old, format, got, want)
			}
		}
		if r := diffOfADay(t, old, dump, "--gate=growth<1%"); r.Changed || r.LeftOut != 0 || len(r.Keys) > 0 || r.Gates[0].Outcome != gate.Held {
			t.Errorf("%s against the same keys: %+v", old, r)
		}
		if r := diffOfADay(t, old, grown); r.Unit != "bytes" || r.Growth != want.Growth {
			t.Errorf("%s: a growth of %.0f %s, want %.0f bytes", old, r.Growth, r.Unit, want.Growth)
		}
		again := makePart(t, t.TempDir()+"/again.part", old)
		if got, want := overviewOf(t, again).Bytes, overviewOf(t, dump).Bytes; got != want {
			t.Errorf("%s has %d bytes once it is written again, want %d", old, got, want)
		}
	}
	nameless := diffOfADay(t, "testdata/0.15.0/nameless.part", dump)
	if nameless.Growth != 0 || math.Abs(nameless.LeftOut) > 15*16 {
		t.Errorf("without names: %+v", nameless)
	}
}

func TestOldSizesOfRedis8CollectionsPassNoGate(t *testing.T) {
	const old = "testdata/0.15.0/scan8.part"
	if r := diffOfADay(t, old, old, "--gate=growth<5%"); r.Unit != "keys" || r.Gates[0].Outcome != gate.CannotTell {
		t.Errorf("got %+v", r)
	}
	expect(t, []string{"keys", old}, "#collections_uncorrected")
}

// An export, a summary file and a table of MEMORY USAGE all describe the same keys.
func TestTablesAreCountedOnce(t *testing.T) {
	s := dialServer(t, peer.Redis7.Start(t))
	s.lua(fourPatterns)
	dump := s.save()
	usage := "key,bytes\n"
	for _, row := range rowsByColumn(t, "dump", dump) {
		bytes, _ := strconv.Atoi(row["size_in_bytes"])
		tableBytes, _ := strconv.Atoi(row["table_bytes"])
		usage += fmt.Sprintf("%s,%d\n", row["key"], bytes-tableBytes)
	}
	inputs := []string{
		writeFile(t, "keys.csv", expect(t, []string{"dump", dump})),
		writeFile(t, "keys.jsonl", expect(t, []string{"dump", dump, "--format=jsonl"})),
		makePart(t, t.TempDir()+"/keys.part", dump),
	}
	needed := func(input string) float64 {
		var r size.Report
		if err := json.Unmarshal([]byte(expect(t, []string{"size", input, "--node-memory=1gb", "--key-overhead=100", "--format=json"})), &r); err != nil {
			t.Fatal(err)
		}
		return math.Round(r.MemoryBytes)
	}
	table := writeFile(t, "usage.csv", usage)
	want := float64(overviewOf(t, table).Bytes + 60*100)
	for _, input := range append(inputs, table, dump) {
		if got := needed(input); got != want {
			t.Errorf("size %s: %.0f bytes, want %.0f", input, got, want)
		}
		r := diffOfADay(t, input, dump, "--gate=growth<5%")
		if r.Changed || r.Gates[0].Outcome != gate.Held {
			t.Errorf("diff %s: %+v", input, r)
		}
	}
}

// A scan that may not ask for pending entries gives an unchanged queue seven times its size.
func TestUnaskedStreamsDecideNoGate(t *testing.T) {
	testkit.Long(t)
	s := dialServer(t, peer.Redis7.Start(t))
	s.lua(`for i = 1, 20000 do r('XADD', 'jobs', i .. '-0', 'job', i) end
		r('XGROUP', 'CREATE', 'jobs', 'workers', 0)
		for i = 1, 40 do r('XREADGROUP', 'GROUP', 'workers', 'w', 'COUNT', 500, 'STREAMS', 'jobs', '>') end`)
	s.lua("r('SET', 'blob', string.rep('x', 2e6))")
	asked := writeFile(t, "asked.part", expect(t, []string{"keys", s.url, "--partial"}))
	s.Text("ACL", "SETUSER", "default", "-xpending")
	if r := diffOfADay(t, asked, s.url, "--gate=growth<25%"); r.Growth != 0 || len(r.Keys) > 0 || r.Outside != nil || r.Gates[0].Outcome != gate.Held {
		t.Errorf("an unchanged queue: %+v", r)
	}
	for limit, want := range map[string]int{"largest<5MB": 4, "jobs: bytes<5MB": 4, "blob: largest<1MB": 3, "blob: bytes<1MB": 3} {
		if code, stdout, _ := analyze(t, "", "keys", s.url, "--gate", limit, "--cannot-tell-exit=4"); code != want {
			t.Errorf("%s, with a queue and a string of 2 MB each: exit %d: %s", limit, code, stdout)
		}
	}
}

func TestDiffLeavesIdleStreamsAlone(t *testing.T) {
	testkit.Long(t)
	s := dialServer(t, peer.Redis7.Start(t))
	s.lua("for i = 1, 2000 do r('XADD', 'log', i .. '-0', 'event', i) end")
	before := writeFile(t, "before.part", expect(t, []string{"keys", s.url, "--partial"}))
	s.lua("for i = 2001, 8000 do r('XADD', 'log', i .. '-0', 'event', i) end")
	s.lua("r('RESTORE', 'log', 0, r('DUMP', 'log'), 'REPLACE', 'IDLETIME', 86400)")
	if r := diffOfADay(t, before, s.url); len(r.Keys) != 1 {
		t.Errorf("the keys that grew are %+v, want the stream", r.Keys)
	}
	s.lua("assert(r('OBJECT', 'IDLETIME', 'log') >= 86400, 'the stream was used')")
}

// The witness is the RDB file, whose model knows nothing of MEMORY USAGE.
func TestAScanSizesEmptyStreams(t *testing.T) {
	s := dialServer(t, peer.Redis7.Start(t))
	s.lua(`r('XADD', 'trimmed', 'MAXLEN', 0, '*', 'job', 1)
		r('XGROUP', 'CREATE', 'created', 'workers', 0, 'MKSTREAM')
		r('XGROUP', 'CREATE', 'awaited', 'workers', 0, 'MKSTREAM')
		r('XGROUP', 'CREATECONSUMER', 'awaited', 'workers', 'w')`)
	dump := s.save()
	for _, key := range []string{"trimmed", "created", "awaited"} {
		got, want := overviewOf(t, s.url, "--match", key).Bytes, overviewOf(t, dump, "--match", key).Bytes
		if math.Abs(float64(got)/float64(want)-1) > 0.1 {
			t.Errorf("%s has %d bytes in a scan, and %d in a file", key, got, want)
		}
	}
}

// inboxes fills the streams of testdata/0.15.0/inboxes.part up to a number. That release did not correct their groups.
const inboxes = `for i = %d, %d do
	r('XADD', 'inbox:' .. i, '1700000000000-0', 'from', 'ann')
	r('XGROUP', 'CREATE', 'inbox:' .. i, 'mail', 0)
	r('XREADGROUP', 'GROUP', 'mail', 'reader', 'STREAMS', 'inbox:' .. i, '>')
	r('RESTORE', 'inbox:' .. i, 0, r('DUMP', 'inbox:' .. i), 'REPLACE')
end`

func TestOldSizesOfGroupsHideNoGrowth(t *testing.T) {
	const old = "testdata/0.15.0/inboxes.part"
	s := dialServer(t, peer.Redis7.Start(t))
	s.lua(fmt.Sprintf(inboxes, 1, 20))
	if r := diffOfADay(t, old, s.url); r.Growth != 0 {
		t.Errorf("the same streams: %+v", r)
	}
	s.lua(fmt.Sprintf(inboxes, 21, 34))
	s.lua("for i = 1, 34 do r('XACK', 'inbox:' .. i, 'mail', '1700000000000-0') end") // what the file overstates is gone
	for _, now := range []string{s.url, s.save(), makePart(t, t.TempDir()+"/now.part", s.url)} {
		if r := diffOfADay(t, old, now, "--gate=growth<10%"); r.Gates[0].Outcome == gate.Held {
			t.Errorf("%s has grown by a third: %+v", now, r)
		}
	}
}

func TestADumpOfShortStreamsGivesNoRangeOfZero(t *testing.T) {
	s := dialServer(t, peer.Redis8.Start(t))
	s.lua("for i = 1, 1000 do r('XADD', 'log:' .. i, '*', 'event', 'opened') end")
	if code, _, stderr := analyze(t, "", "dump", s.url); code != 0 || strings.Contains(stderr, "0 B") {
		t.Errorf("exit %d: %s", code, stderr)
	}
}

func TestAScanSparesShortStreamsWithoutGroups(t *testing.T) {
	testkit.Long(t)
	s := dialServer(t, peer.Redis7.Start(t))
	s.lua(`for i = 1, 2000 do for j = 0, i % 60 do r('XADD', 'log:' .. i, '*', 'event', 'opened') end end
		for i = 1, 1000 do r('RESTORE', 'log:' .. i, 0, r('DUMP', 'log:' .. i), 'REPLACE') end`)
	expect(t, []string{"keys", s.url}, "!#streams_unasked")
	if stats := s.Text("INFO", "commandstats"); strings.Contains(stats, "xinfo") {
		t.Errorf("the scan has used the streams: %s", stats)
	}
}

// MEMORY USAGE gives these sets about a tenth less than they take.
func TestAGateAllowsForTheRoughSizesOfAScan(t *testing.T) {
	testkit.Long(t)
	s := dialServer(t, peer.Redis7.Start(t))
	s.lua("for i = 1, 100 do for j = 1, 1000 do r('SADD', 'ids:' .. i, 'member' .. j) end end r('SET', 'blob', string.rep('x', 1e6))")
	reported, _ := s.Value("MEMORY", "USAGE", "ids:1", "SAMPLES", "0").Int() // 0 would fail every gate
	each := float64(reported)
	for limit, want := range map[string]int{
		fmt.Sprintf("ids:*: bytes < %.0fB", 105*each):    4,
		fmt.Sprintf("ids:*: bytes < %.0fB", 125*each):    0,
		fmt.Sprintf("ids:*: bytes < %.0fB", 75*each):     3,
		fmt.Sprintf("ids:*: largest < %.0fB", 1.05*each): 4,
		fmt.Sprintf("ids:*: largest < %.0fB", 0.95*each): 4,
		"largest < 1.1MB": 0,
		"largest < 1MB":   3,
	} {
		if code, _, stderr := analyze(t, "", "keys", s.url, "--gate", limit, "--cannot-tell-exit=4"); code != want {
			t.Errorf("%s: exit %d, want %d: %s", limit, code, want, stderr)
		}
	}
	expect(t, []string{"keys", writeFile(t, "all.part", expect(t, []string{"keys", s.url, "--partial"})), "--gate", "largest < 1.1MB"})
	summary := writeFile(t, "ids.part", expect(t, []string{"keys", s.url, "--partial", "--match=ids:*"}))
	for _, limit := range []string{fmt.Sprintf("bytes < %.0fB", 105*each), fmt.Sprintf("largest < %.0fB", 1.05*each)} {
		if code, _, stderr := analyze(t, "", "keys", summary, "--gate", limit, "--cannot-tell-exit=4"); code != 4 {
			t.Errorf("%s on a summary file: exit %d, want 4: %s", limit, code, stderr)
		}
	}
}

// An RDB file does not show that reads have ended the rehashing of these sets, so both tables count.
func TestNoGateFailsOnBytesThatTheServerDoesNotHave(t *testing.T) {
	testkit.Long(t)
	s := dialServer(t, peer.Redis7.Start(t))
	s.lua("for i = 1, 400 do for j = 1, 1030 do r('SADD', 'ids:' .. i, 'm' .. j) end for j = 1, 1030 do r('SISMEMBER', 'ids:' .. i, j) end end")
	s.Text("CONFIG", "SET", "repl-diskless-sync-delay", "0")
	used := serverinfo.Parse(s.Text("INFO", "memory"))["used_memory"]
	if code, _, stderr := analyze(t, "", "keys", s.url, "--replication", "--gate", "bytes < "+used+"B", "--cannot-tell-exit=4"); code != 4 {
		t.Errorf("a limit at used_memory: exit %d, want 4: %s", code, stderr)
	}
}
