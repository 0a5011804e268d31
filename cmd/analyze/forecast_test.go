package main

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
)

// living returns keys of 100 bytes with a time to live.
func living(pattern string, n, ttl int) []stored {
	keys := numbered(pattern, n, 100)
	for i := range keys {
		keys[i].ttl = ttl
	}
	return keys
}

// In each case, 100 kB of keys stay, and a node has room for 1 MB.
func TestForecastContinuesWhatCanGoOn(t *testing.T) {
	testkit.Long(t)
	const day, never = 86400, -1
	users, leak := living("user:%d", 1000, never), living("lock:%d", 100, never)
	mixed := func(short, long int) []stored {
		return slices.Concat(living("s:%d", short, 1800), living("s:9999%d", long, 30*day))
	}
	// One set of 100 kB or more, among small ones of its pattern.
	sets := func(small, bytes, ttl int) []stored {
		return append(living("conj:t:a=1%d", small, ttl), stored{name: "conj:t:a=0", bytes: bytes, ttl: ttl})
	}
	for name, c := range map[string]struct {
		before, after []stored
		days          float64 // until the node is full; 0: never
	}{
		"sessions":                    {living("s:%d", 100, 1800), living("s:%d", 2000, 1800), 0},
		"sessions and a leak":         {living("s:%d", 100, 1800), slices.Concat(living("s:%d", 2000, 1800), leak), 69},
		"a leak, fewer visits":        {living("s:%d", 2000, 1800), slices.Concat(living("s:%d", 100, 1800), leak), 88},
		"a lost TTL":                  {living("s:%d", 200, 1800), slices.Concat(living("s:%d", 100, 1800), living("s:9999%d", 100, never)), 88},
		"a week to live":              {nil, living("s:%d", 1000, 7*day), 0},
		"a month to live":             {nil, living("s:%d", 1000, 30*day), 8},
		"a cleanup and a leak":        {living("old:%d", 3000, never), leak, 89},
		"a renaming":                  {living("cart:%d", 500, never), living("basket:%d", 500, never), 0},
		"no TTL, another name":        {living("job:%d", 1000, 1800), living("event:%d", 1000, never), 8},
		"no TTL, the same name":       {living("job:%d", 1000, 1800), living("job:%d", 1000, never), 8},
		"a much longer TTL":           {living("job:%d", 1000, 1800), living("event:%d", 1000, 30*day), 8},
		"mixed TTLs, short gain":      {mixed(100, 50), mixed(2000, 50), 0},
		"mixed TTLs, both gain":       {mixed(100, 50), mixed(2000, 550), 12.9},
		"sessions beside a cache":     {living("s:%d", 100, 1800), slices.Concat(living("s:%d", 2000, 1800), living("c:%d", 1000, 30*day)), 6},
		"a batch ages beside a cache": {living("b:%d", 1000, day+600), slices.Concat(living("b:%d", 1000, 600), living("c:%d", 1000, 30*day)), 7},
		"a renewed TTL, more keys":    {sets(500, 1e5, 600), sets(1000, 2e5, 600), 6},
		"a renewed TTL, fewer keys":   {sets(2500, 1e5, 600), sets(1000, 2e5, 600), 6},
		"cache entries with other sizes": {
			append(sets(500, 1e5, 600), stored{name: "conj:t:a=2", bytes: 2e5, ttl: 600}),
			append(sets(1000, 25e4, 600), stored{name: "conj:t:a=2", bytes: 1e5, ttl: 600}), 0,
		},
		"a long TTL, renewed":           {sets(500, 1e5, 2*day), sets(1000, 2e5, 2*day), 5.5},
		"a set is filled until its end": {sets(500, 1e5, 3*day), sets(1000, 2e5, 2*day), 0},
		"a renewed TTL":                 {[]stored{{name: "tags", bytes: 1e5, ttl: 60}}, []stored{{name: "tags", bytes: 2e5, ttl: 60}}, 7},
	} {
		inputs := []string{writeKeys(t, slices.Concat(users, c.before)), writeKeys(t, slices.Concat(users, c.after))}
		if strings.HasSuffix(name, "to live") {
			inputs[1] = makePart(t, inputs[1]+".part", inputs[1])
		}
		got := 0.0
		if days := diffOf(t, slices.Concat(inputs, bareNode, []string{"--interval", "1d"})...).Forecast.DaysToFull; days != nil {
			got = *days
		}
		if math.Abs(got-c.days) > 0.01 {
			t.Errorf("%s: full in %g days, want %g", name, got, c.days)
		}
	}
}

func TestDiffSaysWhatItContinues(t *testing.T) {
	const day, never = 86400, -1
	lists := func(n, bytes, ttl int) []stored {
		keys := numbered("hist:%d", n, bytes)
		for i := range keys {
			keys[i].ttl = ttl
		}
		return keys
	}
	for _, c := range []struct {
		before, after []stored
		interval      string
		want          []string
	}{
		{living("cart:%d", 500, never), living("basket:%d", 500, never), "1d", []string{"#renaming_assumed"}},
		{living("s:%d", 500, 1800), living("s:%d", 500, never), "1d", []string{"a loss hides a growth of 50.0 kB", "19 days after NEW"}},
		{lists(500, 200, 60), lists(750, 400, 60), "1d", []string{"#ttl_renewal_assumed", "7 days after NEW"}},
		{living("c:%d", 500, 30*day), living("c:%d", 1000, 30*day), "1d", []string{"for another 29 days", "18 days after NEW"}},
		{lists(500, 500, day), lists(500, 515, day), "1h", []string{"#ttl_renewal_assumed", "4.1 days after NEW"}},
		{lists(500, 500, 60), lists(500, 515, 60), "1h", []string{"#ttl_renewal_assumed", "4.1 days after NEW"}},
		{lists(500, 500, day), lists(501, 515, day), "1h", []string{"#ttl_renewal_assumed", "4.1 days after NEW"}},
		{lists(500, 500, 1800), lists(510, 515, 1800), "1h", []string{"#ttl_renewal_assumed", "4.1 days after NEW"}},
		{lists(500, 500, 1800), lists(1010, 515, 1800)[500:], "1h", []string{"with the traffic", "within 100 years"}},
	} {
		args := append([]string{"diff", writeKeys(t, c.before), writeKeys(t, c.after), "--interval", c.interval}, bareNode...)
		expect(t, args, c.want...)
	}
}

func TestSizeDoesNotContinueSessions(t *testing.T) {
	now := writeKeys(t, living("s:%d", 2000, 1800))
	day := expect(t, []string{"diff", writeKeys(t, living("s:%d", 100, 1800)), now, "--interval", "1d", "--format", "json"})
	expect(t, append([]string{"size", now, "--growth", writeFile(t, "day.json", day)}, bareNode...), "1 node of 1.00 MB, for 200 kB", "#growth_partly_continued")
}

func TestAnUpgradeHidesNoLeak(t *testing.T) {
	users := numbered("user:%d", 1000, 10)
	before := writeFile(t, "old.rdb", rdbOf(users))
	after := writeFile(t, "new.rdb", rdbOf(append(numbered("lock:%d", 100, 10), users...), "redis-ver", "8.2.0"))
	r := diffOf(t, before, after, "--interval", "1d")
	if r.Growth >= 0 || r.Trend.Lasting.Bytes != r.Kinds[0].Growth || r.Trend.Lasting.Keys != 100 || r.Trend.UpgradeBytes != r.Growth-r.Kinds[0].Growth {
		t.Errorf("a growth of %g, with the trend %+v", r.Growth, r.Trend)
	}
}

func TestUsedMemoryCounts(t *testing.T) {
	dump := func(used int) string {
		return writeFile(t, "dump.rdb", rdbOf(numbered("user:%d", 100, 10), "used-mem", fmt.Sprint(used)))
	}
	before, after := dump(2e6), dump(12e6)
	r := diffOf(t, before, after, "--interval", "1d", "--node-memory", "42mb")
	if f := r.Forecast; f.UsedBytes != 12e6 || math.Abs(*f.DaysToFull-3) > 0.01 {
		t.Errorf("%+v", f)
	}
	expect(t, []string{"size", after, "--nodes", "1", "--headroom", "0%"}, "1 node of 12.1 MB", "#memory_outside_keys")
	expect(t, []string{"size", after, "--node-memory", "5mb", "--empty-server", "1mb"}, "1 node of", "#memory_outside_keys")
}

// dumpUsing returns an RDB file with keys of about 82 kB, of a server that used some memory.
// They share a slot, which spares the planner a search.
func dumpUsing(t *testing.T, keys, used int, aux ...string) string {
	return writeFile(t, "dump.rdb", rdbOf(numbered("{bits}:%d", keys, 80_000), append(aux, "used-mem", fmt.Sprint(used))...))
}

// The buffers that the server of OLD has freed must not make up for new keys.
func TestUsedMemoryNeverReducesTheGrowth(t *testing.T) {
	before, after := dumpUsing(t, 50, 7e6), dumpUsing(t, 100, 7e6)
	if r := diffOfADay(t, before, after, "--gate", "growth < 2mb"); r.Growth < 4e6 || r.Gates[0].Outcome != gate.Broken {
		t.Errorf("50 new keys of 82 kB: %+v", r)
	}
}

func TestUsedMemoryBoundsAPlanOfNodes(t *testing.T) {
	before, after := dumpUsing(t, 10, 1e6), dumpUsing(t, 100, 2e6)
	size := []string{"size", after, "--node-memory", "8mb", "--empty-server", "0", "--key-overhead", "0"}
	expect(t, size, "1 node of 8.00 MB, for 2.00 MB of keys", "#sizes_exceed_used_memory")

	// Release 0.15.0 stored the growth by used_memory beside that of the sizes.
	var report map[string]any
	if err := json.Unmarshal([]byte(expect(t, []string{"diff", before, after, "--interval", "1d", "--format", "json"})), &report); err != nil {
		t.Fatal(err)
	}
	report["slotbench_diff"] = 1
	report["by_used_memory"] = map[string]any{"old_used_memory": 1e6, "new_used_memory": 2e6, "growth": 1e6}
	delete(report, "trend")
	delete(report, "slots")
	stored, err := json.Marshal(report)
	if err != nil {
		t.Fatal(err)
	}
	expect(t, append(size, "--growth", writeFile(t, "day.json", string(stored)), "--horizon", "2d"), "for 4.00 MB of keys")
}

func TestUnusedRoomIsDividedWithTheKeys(t *testing.T) {
	testkit.Long(t)
	size := func(dump string, flags ...string) []string {
		return append([]string{"size", dump, "--nodes", "1"}, flags...)
	}
	alone, replicated := dumpUsing(t, 100, 16e6), dumpUsing(t, 100, 16e6, "repl-id", "a", "repl-offset", "900000000")
	expect(t, size(alone), "for 13.0 MB of keys")
	expect(t, size(alone, "--empty-server", "1mb"), "for 15.0 MB of keys")
	expect(t, size(dumpUsing(t, 100, 11e6), "--empty-server", "1mb"), "for 10.0 MB of keys")
	expect(t, size(replicated), "#memory_outside_keys", "6.9")
	expect(t, size(replicated, "--empty-server", "1mb"), "for 15.0 MB of keys")
	spread := writeFile(t, "dump.rdb", rdbOf(numbered("bits:%d", 100, 80_000), "used-mem", "16000000"))
	if f := diffOf(t, spread, spread, "--interval", "1d", "--nodes", "3", "--node-memory", "1gb").Forecast; f.UsedBytes < 7e6 || f.UsedBytes > 8.5e6 {
		t.Errorf("the fullest of three nodes uses %.0f bytes, want about 3 MB and a third of 13 MB", f.UsedBytes)
	}
}

func TestDiffPassesNoGateOnDoubtedText(t *testing.T) {
	const page = "<html>\n<body>\nBad Gateway\n</body>\n"
	args := []string{"diff", writeFile(t, "old.txt", "a\nb\nc\nd\n"), "-", "--gate", "growth < +50%"}
	if code, stdout, stderr := analyze(t, page, args...); code != gate.ExitBroken || !strings.Contains(stdout+stderr, "HTML page") {
		t.Errorf("exit %d, want %d: %s%s", code, gate.ExitBroken, stdout, stderr)
	}
	if code, _, stderr := analyze(t, page, append(args, "--input", "lines")...); code != exitOK {
		t.Errorf("with --input lines: exit %d: %s", code, stderr)
	}
}

func TestDiffGates(t *testing.T) {
	keys := numbered("user:%d", 2000, 100)
	before, after := writeKeys(t, keys[:1000]), writeKeys(t, keys)
	for text, want := range map[string]int{
		"full > 7d": exitOK, "full>9 days": gate.ExitBroken, "headroom >= 2w": gate.ExitBroken, "growth < +101%": exitOK, "growth < 99kB": gate.ExitBroken,
		"full < 30d": exitUsage, "full > 30": exitUsage, "p99 < 2ms": exitUsage, "soon": exitUsage,
	} {
		if code, _, stderr := analyze(t, "", append([]string{"diff", before, after, "--interval", "1d", "--gate", text}, bareNode...)...); code != want {
			t.Errorf("%s: exit %d, want %d: %s", text, code, want, stderr)
		}
	}
	for text, want := range map[string]int{"headroom > 2d": exitOK, "headroom > 4d": gate.ExitBroken} { // 200 of 500 kB, and 100 more a day
		args := slices.Concat([]string{"diff", before, after, "--interval", "1d", "--gate", text}, bareNode, []string{"--headroom", "50%"})
		if code, _, stderr := analyze(t, "", args...); code != want {
			t.Errorf("%s: exit %d, want %d: %s", text, code, want, stderr)
		}
	}
	code, stdout, _ := analyze(t, "", "diff", after, writeKeys(t, shard(keys, 0, 2)), "--gate", "growth < +1%", "--format", "json")
	if code != gate.ExitBroken || !strings.Contains(stdout, gate.CannotTell) {
		t.Errorf("with a node missing: exit %d: %s", code, stdout)
	}
}

func TestSizeAnswersForGivenNodes(t *testing.T) {
	keys := writeKeys(t, numbered("user:%d", 2500, 1000))
	expect(t, append([]string{"size", keys, "--nodes", "6", "--replicas", "2"}, bareNode...), "It fits: 6 nodes", "3 such nodes would do", "18 servers with 18.0 MB")
	code, stdout, _ := analyze(t, "", append([]string{"size", keys, "--nodes", "2"}, bareNode...)...)
	if code != exitFailed || !strings.Contains(stdout, "It takes 3 such nodes. With 2 nodes, each needs 1.2") {
		t.Errorf("exit %d: %s", code, stdout)
	}
	tagged := writeKeys(t, append(numbered("job:{mail}:%d", 950, 1000), numbered("user:%d", 100, 1000)...))
	expect(t, []string{"size", tagged, "--nodes", "3", "--headroom", "50%", "--empty-server", "0", "--key-overhead", "0"}, "3 nodes of 1.9", "{mail}")
	expect(t, append([]string{"size", tagged}, bareNode...), "{mail}", "#slot_just_fits")
}

func TestSizeForAnotherServer(t *testing.T) {
	keys := numbered("user:%d", 1000, 10)
	first := func(args ...string) string {
		line, _, _ := strings.Cut(expect(t, append([]string{"size", "--nodes", "1", "--empty-server", "0"}, args...)), "\n")
		return line
	}
	older, newer := writeFile(t, "7.rdb", rdbOf(keys)), writeFile(t, "8.rdb", rdbOf(keys, "redis-ver", "8.2.0"))
	if got, want := first(older, "--server", "redis-8.2"), first(newer); got != want || got == first(older) {
		t.Errorf("%s, want %s", got, want)
	}
	expect(t, []string{"size", older, "--nodes", "1", "--server", "valkey-9"}, "Valkey 9 in cluster mode")
	if code, _, stderr := analyze(t, "", "size", writeKeys(t, keys), "--nodes", "1", "--server", "valkey-9"); code == exitOK {
		t.Errorf("sizes in CSV were taken for another server's: %s", stderr)
	}
}
