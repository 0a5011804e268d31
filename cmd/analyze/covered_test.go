package main

import (
	"encoding/json"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/diff"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// logOfReads reads each key once, within one second.
func logOfReads(t *testing.T, name string, keys []stored) string {
	var log strings.Builder
	for i, k := range keys {
		fmt.Fprintf(&log, "%d.%06d [0 127.0.0.1:1] \"GET\" %q\n", dumpedAt, i*999_999/(len(keys)-1), k.name)
	}
	return writeFile(t, name, log.String())
}

func expectNoPlan(t *testing.T, args ...string) {
	t.Helper()
	if code, stdout, stderr := analyze(t, "", args...); code != exitFailed || stdout != "" || !strings.Contains(stderr, "covers only the slots") {
		t.Errorf("%s: exit %d: %s%.300s", args, code, stderr, stdout)
	}
}

// Each figure is that of the whole cluster, is said to be of the part, or is absent. Package rehearse has the same rows.
func TestAPartOfAClusterInEveryCommand(t *testing.T) {
	testkit.Long(t)
	all := slices.Concat(numbered("user:%d", 1500, 10), numbered("{a}:%d", 200, 30))
	for name, c := range map[string]struct {
		shards []int
		of     int
	}{
		"the first": {[]int{0}, 3}, "the middle one": {[]int{1}, 3}, "one of four": {[]int{2}, 4}, "two of three": {[]int{1, 2}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			shards := lists.Map(c.shards, func(node int) []stored { return shard(all, node, c.of) })
			held, nodes := slices.Concat(shards...), fmt.Sprint("--nodes=", c.of)
			files := tree{}
			for i, keys := range shards {
				files[fmt.Sprint(i, ".rdb")] = rdbOf(keys)
			}
			dumps, log := files.folder(t), logOfReads(t, "log", slices.Repeat(held, 8))
			summary := writeFile(t, "part", expect(t, []string{"keys", "--partial", dumps}))
			skew := float64(len(shards[len(shards)-1])*len(shards)) / float64(len(held)) // the tag is on the last node
			for _, input := range []string{dumps, summary, writeKeys(t, held), log} {
				r := keysReport(t, "", input, nodes)
				if r.Keys != uint64(len(held)) || r.UnknownNodes != c.of-len(shards) || r.Nodes[0].Node != c.shards[0] ||
					math.Abs(r.Skew.Keys.MaxOverMean-skew) > 0.005 || r.BySlots[0].Skew.Empty > 16384*len(shards)/c.of {
					t.Errorf("%s: want a skew of %.3f, got %+v on %+v", input, skew, r.Skew.Keys, r.Nodes)
				}
				if rows := csvRows(t, "skew", "", input, nodes); strings.HasPrefix(rows, "keys,,,") != (len(shards) == 1) {
					t.Errorf("%s: skews %q", input, rows)
				}
				expect(t, []string{"keys", input, "--nodes=3,6,12", "--out", t.TempDir()}, "A part of a cluster", "!Slot skew:", "!analyze plan")
				expectNoPlan(t, "plan", input, nodes, "--emit=plan")
			}
			expect(t, []string{"keys", dumps, nodes, "--templates", "--details"}, "A part of a cluster")
			expect(t, []string{"keys", summary}, "A part of a cluster")
			expectNoPlan(t, "plan", dumps, "--what-if=3..4")
			expectNoPlan(t, "plan", writeKeys(t, all), log, nodes, "--by=ops")
			if r := keysReport(t, "", writeKeys(t, all), log, nodes); len(r.Nodes) != c.of || r.Skew.Ops != nil {
				t.Errorf("all keys, and some logs: %d nodes, and a skew by requests of %+v", len(r.Nodes), r.Skew.Ops)
			}
			expect(t, []string{"plan", dumps, nodes, "--add=1", "--by=count", "--emit=plan"}, "!skew")
			expectNoPlan(t, "size", dumps, "--node-memory=1gb", "--save-plan", filepath.Join(t.TempDir(), "plan"))
			expect(t, []string{"size", dumps, "--node-memory=1gb"}, "For a part of a cluster")
			expect(t, []string{"schemes", dumps, "--timing=1ms", "--format=json"}, "hash_slots_left_out", `!"hash slots"`)
			expect(t, []string{"diff", summary, dumps}, "For a part of a cluster")
			whole := writeFile(t, "all.rdb", rdbOf(all))
			for _, sides := range [][]string{{dumps, whole}, {whole, dumps}} {
				expect(t, append([]string{"diff", "--interval=7d", nodes, "--node-memory=1gb", "--out", t.TempDir()}, sides...),
					"For a part of a cluster", "Nothing has grown", "!user:")
			}
			expect(t, []string{"cache", log, dumps, "--policy=allkeys-lru"}, "For a part of a cluster")
			var change diff.Report
			text, _ := analyzeOK(t, "", "diff", summary, dumps, nodes, "--format=json")
			if err := json.Unmarshal([]byte(text), &change); err != nil || len(change.Nodes) != len(shards) {
				t.Errorf("diff: %v, %+v", err, change.Nodes)
			}
			for _, args := range [][]string{{"top"}, {"templates"}, {"fit"}, {"dump"}, {"cache", log, nodes, "--policy=allkeys-lru"}} {
				expect(t, append(args, dumps), "No key is in the slots", "!its keys fit into", "!times the mean")
			}
		})
	}
}

func TestEmptyNodesCount(t *testing.T) {
	all := numbered("user:%d", 900, 10)
	for input, skew := range map[string]float64{
		writeKeys(t, numbered("{a}:%d", 900, 10)): 3,
		tree{"a.rdb": rdbOf(shard(all, 0, 3)[:200]), "b.rdb": rdbOf(shard(all, 1, 3)[:100]), "c.rdb": rdbOf(nil)}.folder(t): 2,
	} {
		if r := keysReport(t, "", input, "--nodes=3"); r.CoveredSlots != "" || r.Skew.Keys.MaxOverMean != skew {
			t.Errorf("a skew of %g in the slots %q, want %g in all", r.Skew.Keys.MaxOverMean, r.CoveredSlots, skew)
		}
	}
}

func TestLogsOfSixNodesAreSixNodes(t *testing.T) {
	all := slices.Concat(numbered("user:%d", 1200, 10), numbered("{a}:%d", 300, 10))
	var logs []string
	for node := range 6 {
		logs = append(logs, logOfReads(t, fmt.Sprint(node, ".log"), shard(all, node, 6)))
	}
	r, want := keysReport(t, "", logs...), float64(6*len(shard(all, 5, 6)))/float64(len(all))
	if r.Assumed || len(r.Nodes) != 6 || math.Abs(r.Skew.Ops.MaxOverMean-want) > 0.01 {
		t.Errorf("want a skew of %.3f, got %+v", want, r.Skew.Ops)
	}
	expect(t, append([]string{"keys"}, logs[1:]...), "among the 5 covered nodes", "#missing_requests", "!#missing_keys", "!#slots_without_owner")
}

func TestUnreachableNodesAreUnknown(t *testing.T) {
	testkit.Long(t)
	url, _, _ := unbalancedCluster(t)
	all := keysReport(t, "", url).Nodes
	lost := all[len(all)-1].Addr
	code, stdout, stderr := analyze(t, "", "keys", url, "--map", fmt.Sprint(lost, "=127.0.0.1:", testkit.Port(t)))
	if code != exitFailed || !strings.Contains(stdout, "A part of a cluster: only") || strings.Contains(stdout, "analyze plan") {
		t.Errorf("exit %d: %s%s", code, stderr, stdout)
	}
}

// threeOfFour returns the RDB files and the topology of four nodes, of which the last is empty.
func threeOfFour(t *testing.T) (dumps []string, topology string) {
	for node := range 4 {
		var keys []stored
		if node < 3 {
			keys = shard(numbered("user:%d", 1200, 10), node, 4)[:250]
		}
		dumps = append(dumps, writeFile(t, fmt.Sprint(node, ".rdb"), string(rdbOf(keys))))
		topology += fmt.Sprintf("%040d 127.0.0.1:%d@1 master - 0 0 1 connected %d-%d\n", node, 7000+node, node*4096, node*4096+4095)
	}
	return dumps, writeFile(t, "nodes", topology)
}

func TestEmptyFilesCountAgainstNodes(t *testing.T) {
	testkit.Long(t)
	dumps, topology := threeOfFour(t)
	summaries := lists.Map(dumps, func(dump string) string { return writeFile(t, "part", expect(t, []string{"keys", "--partial", dump})) })
	var stats strings.Builder
	for at := range 16384 {
		fmt.Fprintf(&stats, "%d\nkey-count\n%d\n", at, 1-at/12288)
	}
	for _, inputs := range [][]string{dumps, summaries, {writeFile(t, "stats", stats.String())}} {
		expect(t, append([]string{"keys", "--topology", topology}, inputs...), "Slot skew: 1.33")
	}
	expectNoPlan(t, "plan", dumps[0], dumps[3], "--topology", topology)
	grown := writeFile(t, "nodes", readFile(t, topology)+fmt.Sprintf("%040d 127.0.0.1:7004@1 master - 0 0 1 connected\n", 4))
	expectNoPlan(t, append([]string{"plan", "--topology", grown}, dumps...)...)
}

func TestExportsOfAPartStayAPart(t *testing.T) {
	testkit.Long(t)
	dumps, topology := threeOfFour(t)
	rows := func(args ...string) string {
		return writeFile(t, "rows.csv", expect(t, append([]string{"dump"}, args...)))
	}
	expect(t, []string{"keys", rows(dumps[1], "--topology", topology)}, "A part of a cluster", "!covered nodes")
	expect(t, []string{"keys", rows(dumps[0], dumps[3], "--topology", topology)}, "A part of a cluster", "!covered nodes")
	expect(t, []string{"keys", rows(dumps...)}, "Slot skew: 1.33")
	expect(t, []string{"keys", rows(append(dumps, "--topology", topology)...)}, "Slot skew: 1.33")
	for _, format := range []string{"csv-table", "csv-skew", "csv-nodes"} {
		expect(t, []string{"keys", dumps[0], dumps[1], "--topology", topology, "--format", format}, ",covered_slots,", ",0-8191,")
	}
	if n := strings.Count(csvRows(t, "slots", "", dumps[1]), "\n"); n < 3900 || n > 4096 {
		t.Errorf("%d rows for a node with 4096 slots", n)
	}
}

func TestSizeByTheLogOfOneNode(t *testing.T) {
	testkit.Long(t)
	all := numbered("user:%d", 900, 10)
	args := []string{"size", writeKeys(t, all), logOfReads(t, "log", shard(all, 1, 3)), "--node-memory=1gb", "--rate=300k", "--node-rate=80k"}
	expect(t, args, "For a part of a cluster", "!only after a slot migration")
	expectNoPlan(t, append(args, "--save-plan", filepath.Join(t.TempDir(), "plan"))...)
}

func TestTheLogOfAnIdleNode(t *testing.T) {
	logs := []string{writeFile(t, "idle.log", "OK\n")}
	for node := range 3 {
		logs = append(logs, logOfReads(t, fmt.Sprint(node, ".log"), shard(numbered("user:%d", 1200, 10), node, 4)[:250]))
	}
	expect(t, append([]string{"keys"}, logs...), "!#slots_without_owner")
	if r := keysReport(t, "", logs...); r.Keys != 750 || len(r.Nodes) != 4 || r.CoveredSlots != "" {
		t.Errorf("%d keys on %d nodes, in the slots %q", r.Keys, len(r.Nodes), r.CoveredSlots)
	}
}

// taggedCluster returns the keys, the RDB files, the logs and the topology of six nodes, whose keys are under some hash tags.
func taggedCluster(t *testing.T, tags int) (all []stored, dumps, logs []string, topology string) {
	for tag := range tags {
		all = append(all, numbered(fmt.Sprint("{t", tag, "}:%d"), 20, 10)...)
	}
	even := slot.Even(slot.DefaultCount, make([]slot.Node, 6))
	for node := range even.Nodes {
		keys := shard(all, node, 6)
		dumps = append(dumps, writeFile(t, fmt.Sprint(node, ".rdb"), rdbOf(keys)))
		logs = append(logs, writeFile(t, fmt.Sprint(node, ".log"), "OK\n"+readFile(t, logOfReads(t, "log", keys))))
		topology += fmt.Sprintf("%040d 127.0.0.1:%d@1 master - 0 0 1 connected %s\n", node, 7000+node, even.Owned(node)[0])
	}
	return all, dumps, logs, writeFile(t, "nodes", topology)
}

func TestNodesOfATopologyWithoutAFile(t *testing.T) {
	testkit.Long(t)
	all, dumps, logs, topology := taggedCluster(t, 48)
	three, dumpsOfThree, logsOfThree, _ := taggedCluster(t, 3)
	saved := func(keys []stored) string { return writeFile(t, "dump.rdb", rdbOf(keys)) }
	for name, c := range map[string]struct {
		inputs  []string
		unknown int
	}{
		"five dumps":            {dumps[:5], 1},
		"five logs":             {logs[:5], 1},
		"one dump":              {dumps[:1], 5},
		"one list":              {[]string{writeKeys(t, shard(all, 0, 6))}, 5},
		"empty dumps":           {dumpsOfThree, 0},
		"idle logs":             {logsOfThree, 0},
		"a standalone server":   {[]string{saved(three)}, 0},
		"the same with one tag": {[]string{saved(three[:20])}, 0},
		"a list of three tags":  {[]string{writeKeys(t, three)}, 0},
		"a smaller cluster":     {[]string{saved(shard(all, 0, 3)), saved(shard(all, 1, 3)), saved(shard(all, 2, 3))}, 0},
	} {
		args := append([]string{"--topology", topology}, c.inputs...)
		if r := keysReport(t, "", args...); r.UnknownNodes != c.unknown {
			t.Errorf("%s: %d unknown nodes, want %d", name, r.UnknownNodes, c.unknown)
		}
		if c.unknown > 0 {
			expectNoPlan(t, append([]string{"plan", "--emit=plan"}, args...)...)
		}
	}
}

func TestNodesThatAFilterLeavesOutAreUnknown(t *testing.T) {
	testkit.Long(t)
	url, _, _ := unbalancedCluster(t)
	dumps, topology := threeOfFour(t)
	summary := writeFile(t, "part", expect(t, []string{"keys", "--partial", url, "--node=0"}))
	for _, args := range [][]string{{url, "--node=0"}, {summary}, append([]string{"--slot=0-4000"}, dumps[:3]...)} {
		expect(t, append([]string{"keys"}, args...), "A part of a cluster: only", "!Slot skew", "!analyze plan", "!#missing_keys")
	}
	expect(t, append([]string{"keys", "--topology", topology, "--node=0,2"}, dumps...), "among the 2 covered nodes: 1.000")
}

func TestSixFilesWithThreeTagsAreSixNodes(t *testing.T) {
	_, dumps, logs, _ := taggedCluster(t, 3)
	for _, inputs := range [][]string{dumps, logs} {
		expect(t, append([]string{"keys"}, inputs...), "Slot skew: 2.000", "!(assumed)")
	}
	expect(t, append([]string{"plan"}, dumps...), "!The plan moves")
}
