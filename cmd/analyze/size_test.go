package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/diff"
	"slotbench/internal/app/analyze/size"
	"slotbench/internal/base/typed"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// bareNode describes nodes with room for 1 MB of keys.
var bareNode = []string{"--node-memory", "1mb", "--headroom", "0%", "--empty-server", "0", "--key-overhead", "0"}

func numbered(pattern string, n, bytes int) (keys []stored) {
	for i := range n {
		keys = append(keys, stored{name: fmt.Sprintf(pattern, i), bytes: bytes})
	}
	return keys
}

func TestSizeTakesGrowthFromADiff(t *testing.T) {
	testkit.Long(t)
	before := numbered("user:%d", 1000, 1000)
	sizeAfter := func(added []stored) []string {
		now := writeKeys(t, append(added, before...))
		week := expect(t, []string{"diff", writeKeys(t, before), now, "--interval", "7d", "--format", "json"})
		return append([]string{"size", now, "--growth", writeFile(t, "week.json", week), "--horizon", "20w"}, bareNode...)
	}
	expect(t, sizeAfter(numbered("job:%d", 1000, 100)), "4 nodes of 1.00 MB, for 3.10 MB", "+100 kB in 7 days, continued for 140 days")
	code, stdout, _ := analyze(t, "", sizeAfter(numbered("job:{mail}:%d", 1000, 100))...)
	if code != exitFailed || !strings.Contains(stdout, "No number of nodes helps") || !strings.Contains(stdout, "{mail}") {
		t.Errorf("growth in one hash tag: exit %d: %s", code, stdout)
	}
}

func TestSizeTakesTheRateOfACapacityRun(t *testing.T) {
	testkit.Long(t)
	keys := writeKeys(t, numbered("user:%d", 3000, 10))
	folder := func(c results.Capacity) string {
		c.Schema = results.CapacitySchema
		c.Objective = "p99<2ms"
		text, err := json.Marshal(c)
		if err != nil {
			t.Fatal(err)
		}
		return filepath.Dir(writeFile(t, results.CapacityFile, string(text)))
	}
	found := results.CapacityFinding{PerSec: 150_000}
	args := append([]string{"size", keys, "--rate", "100k", "--growth", "50%"}, bareNode...)
	expect(t, append(args, "--node-rate", folder(results.Capacity{Primaries: 3, Idle: found})), "4 nodes of", "Requests decide", "50,000/s")
	for format, want := range map[string]string{"html": "limit of requests", "csv": ",true,4,", "markdown": " 4 |"} {
		expect(t, append(args, "--node-rate", "50k", "--format", format), want)
	}
	for want, c := range map[string]results.Capacity{
		"how many nodes": {Idle: found},
		"no rate met":    {Primaries: 3},
		"did not end":    {Primaries: 3, Idle: found, Partial: "interrupted"},
	} {
		if code, _, stderr := analyze(t, "", append(args, "--node-rate", folder(c))...); code != exitUsage || !strings.Contains(stderr, want) {
			t.Errorf("exit %d, want %q: %s", code, want, stderr)
		}
	}
}

func TestSizePrintsACommandForTheSameKeys(t *testing.T) {
	keys := writeKeys(t, append(numbered("user:%d", 30, 10), numbered("job:%d", 30, 10)...))
	args := []string{"size", keys, "--match", "user:*", "--input", "csv", "--map", "a=b", "--map", "c=d", "--node-memory", "1gb"}
	expect(t, args, "--match 'user:*' --input csv --map a=b --map c=d --memory-sizes -o sized.yaml")
}

func TestSizePrintsATestThatFitsItsNodes(t *testing.T) {
	dump := dumpUsing(t, 10, 2e6)
	const capacity = "loadgen capacity -w sized.yaml --target redis://HOST:PORT --keep --key-prefix="
	fit := "analyze fit " + shell.Word(dump)
	for flags, want := range map[string][]string{
		"--node-memory 1gb":                   {fit + " -o sized.yaml", capacity},
		"--node-memory 1gb --server valkey-9": {fit + " --server valkey-9 -o sized.yaml", capacity},
		"--node-memory 4.5mb --headroom 0%":   {fit + " -o sized.yaml", capacity + " -c 8"},
	} {
		if got := sizeOf(t, append(strings.Fields(flags), dump)...).Commands; !slices.Equal(got, want) {
			t.Errorf("%s: the commands are %q, want %q", flags, got, want)
		}
	}
	expect(t, []string{"size", dump, "--node-memory", "3.85mb", "--headroom", "0%"}, "raise maxmemory")
	expect(t, []string{"size", dump, "--node-memory", "1gb", "--nodes", "2"}, "Test it on 2 such nodes", "!raise maxmemory")
}

func sizeOf(t *testing.T, args ...string) *size.Report {
	t.Helper()
	var r size.Report
	if err := json.Unmarshal([]byte(expect(t, append([]string{"size", "--format", "json"}, args...))), &r); err != nil {
		t.Fatal(err)
	}
	return &r
}

// TestSizePrintsStepsThatPlaceTheSlots runs them on an empty cluster. With even ranges,
// the first node would get three keys, each of which fills a node.
func TestSizePrintsStepsThatPlaceTheSlots(t *testing.T) {
	testkit.Long(t)
	var keys []stored
	for i := 0; len(keys) < 3; i++ {
		if name := fmt.Sprint("big:", i); slot.Of([]byte(name)) < 8 {
			keys = append(keys, stored{name: name, bytes: 6e6})
		}
	}
	commands := sizeOf(t, writeKeys(t, keys), "--node-memory", "10mb", "--headroom", "0%").Commands
	if len(commands) != 4 {
		t.Fatalf("the commands are %q, want two before the usual two", commands)
	}
	addr := redistest.Launch(t, 3).Access().Addrs[0]
	t.Chdir(t.TempDir())
	for _, command := range commands[:2] {
		words, err := shell.Split(strings.ReplaceAll(command, "HOST:PORT", addr))
		if err != nil {
			t.Fatal(err)
		}
		if words[1] == "balance" {
			words = append(words, "--max-latency", "off")
		}
		expect(t, words[1:])
	}
	cluster, err := redis.Connect(t.Context(), "redis://"+addr, redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	topology, err := cluster.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	owners := map[int]bool{}
	for _, k := range keys {
		owners[topology.Owner(slot.Of([]byte(k.name)))] = true
	}
	if len(owners) != len(keys) {
		t.Errorf("the slots of the keys are on the nodes %v, want one on each", owners)
	}
}

func TestSizeAndDiffNoticeMissingNodes(t *testing.T) {
	all := numbered("user:%d", 2000, 10)
	var halves [2][]stored
	for _, k := range all {
		half := slot.DefaultCount.Of([]byte(k.name)) / 8192
		halves[half] = append(halves[half], k)
	}
	whole, low, high := writeKeys(t, all), writeKeys(t, halves[0]), writeKeys(t, halves[1])
	expect(t, []string{"size", low, "--node-memory", "1gb"}, "#missing_keys")
	expect(t, []string{"size", low, high, "--node-memory", "1gb"}, "!#missing_keys")
	expect(t, []string{"diff", low, high}, "#used_slots_differ")
	expect(t, []string{"diff", whole, high}, "#used_slots_differ")
	expect(t, []string{"diff", writeKeys(t, all[:500]), whole}, "!#used_slots_differ")
}

func TestSizeSaysThatAClusterHasOneDatabase(t *testing.T) {
	dump := writeFile(t, "dump.rdb", "REDIS0009\xfe\x01\x00\x01k\x01v\xff"+strings.Repeat("\x00", 8))
	expect(t, []string{"size", dump, "--node-memory", "1gb", "--min-nodes", "3"}, "#other_databases")
	expect(t, []string{"size", dump, "--node-memory", "1gb"}, "!#other_databases")
}

func TestSizeRefuses(t *testing.T) {
	keys := writeKeys(t, numbered("user:%d", 3, 10))
	for args, want := range map[string]string{
		"":                                       "want --node-memory",
		"--node-memory 1gb " + keys:              "given twice",
		"--node-memory 4mb":                      "a smaller --empty-server",
		"--node-memory lots":                     "want bytes",
		"--node-memory 1gb --headroom 100%":      "--headroom",
		"--node-memory 1gb --growth 2":           "want percent",
		"--node-memory 1gb --growth -5%":         "--growth",
		"--node-memory 1gb --growth " + keys:     "want the output of analyze diff",
		"--node-memory 1gb --horizon 1y":         "--horizon needs --growth",
		"--node-memory 1gb --rate 5k":            "--rate needs --node-rate",
		"--node-memory 1gb --node-rate fast":     "the folder of a loadgen capacity run",
		"--node-memory 1gb --node-rate 5k":       "add --rate",
		"--node-memory 1gb --input lines":        "the inputs have no sizes",
		"--node-memory 1gb " + keys + ".missing": "any answer would be too small",
	} {
		code, stdout, stderr := analyze(t, "", append([]string{"size", keys}, strings.Fields(args)...)...)
		if code == exitOK || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit %d, want %q: %s%s", args, code, want, stdout, stderr)
		}
	}
}

func FuzzSizeFlags(f *testing.F) {
	f.Add("80k")
	f.Add("1.5y")
	f.Add(`{"slotbench_diff":1,"seconds":60,"unit":"bytes","growth":5,"new":{"bytes":9},"slots":[{"slot":1,"growth":5}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		if perSec, ok := parseRequestRate(text); ok && !(perSec >= 1 && perSec <= maxRequestRate) {
			t.Errorf("a rate of %v", perSec)
		}
		if g, err := diff.Extend([]byte(text), 365*typed.Day); err == nil && !(g.Share >= 0) {
			t.Errorf("a growth of %v", g.Share)
		}
	})
}

func TestSizeFromASample(t *testing.T) {
	sample := func(pattern string) []string {
		return append([]string{"size", writeKeys(t, numbered(pattern, 2, 100)), "--keys", "35k"}, bareNode...)
	}
	// Growth within the two slots of the sample would fit on no node.
	expect(t, sample("user:%d"), "4 nodes of 1.00 MB, for 3.50 MB", "--keys 35000")
	expect(t, sample("{shop}:%d"), "#growth_in_doubt")
	for flags, want := range map[string]int{"--keys 1": exitFailed, "--keys 0": exitUsage, "--growth 5%": exitUsage, "--node-rate 5k": exitUsage} {
		if code, _, stderr := analyze(t, "", append(sample("user:%d"), strings.Fields(flags)...)...); code != want || !strings.Contains(stderr, "--keys") {
			t.Errorf("%s: exit code %d, want %d: %s", flags, code, want, stderr)
		}
	}
}
