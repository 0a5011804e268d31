package main

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/internal/text/shell"
	"slotbench/results"
)

// everyType has keys of all types, with lopsided sizes. Its load changes none of them.
const everyType = `
name: every-type
keys: 600
families:
  - {name: page, key: "page:%d", value_size: 1-5000}
  - {name: user, key: "user:%d", type: hash, elements: 1-200, value_size: 5}
  - {name: tags, key: "tags:%d", type: set, elements: 1-20}
  - {name: board, key: "board:%d", type: zset, elements: 1-200}
  - {name: queue, key: "queue:%d", type: list, elements: 1-20, value_size: 1-300}
operations:
  - {command: GET, families: [page]}
`

// movedOnEachProduct asks for a figure of the same move on the reference server and on all real ones.
func movedOnEachProduct(figure func(results.Migration) int64) question {
	return func(t *testing.T) (answers []float64) {
		testkit.Long(t)
		for _, target := range []string{
			"reference", "reference --strategy atomic", "local:redis --binary " + peer.Redis7.Binary(t),
			"local:redis --strategy atomic --binary " + peer.Redis8.Binary(t), "local:valkey --binary " + peer.Valkey.Binary(t),
		} {
			record := runReal(t, "run "+target+" --event 'at=0s migrate slots=0-1999' -w "+workloadFile(t, everyType))
			answers = append(answers, float64(figure(record.Migrations[0])))
		}
		return answers
	}
}

// workOfScaleOut moves 40 slots of two nodes to a third, as one event and as two. No test reads a clock,
// so it asks how often the destination has counted keys: once more for each group, whose round trips
// take nearly all the time.
func workOfScaleOut(t *testing.T) (answers []float64) {
	testkit.Long(t)
	var addrs []string
	for range 3 {
		addrs = append(addrs, peer.Valkey.Start(t, "--cluster-enabled", "yes"))
	}
	cluster := peer.DialCluster(t, addrs...)
	cluster.Form("0-7999", "8000-15999", "16000-16383")
	event := func(slots int, from string) string {
		return fmt.Sprintf(" --event 'at=0s migrate slots=%d %s to=%s keep=yes'", slots, from, addrs[2])
	}
	calls := regexp.MustCompile(`cmdstat_cluster\|countkeysinslot:calls=(\d+)`)
	for _, events := range []string{event(40, ""), event(20, "from="+addrs[0]) + event(20, "from="+addrs[1])} {
		cluster[2].Text("CONFIG", "RESETSTAT")
		runReal(t, "run "+addrs[0]+" -w uniform --keys 10 --pause-probes off"+events)
		n, _ := strconv.Atoi(calls.FindStringSubmatch(cluster[2].Text("INFO", "commandstats"))[1])
		answers = append(answers, float64(n))
	}
	return answers
}

// runReal runs a line with a light load on real servers, and returns its record.
func runReal(t *testing.T, line string) *results.Record {
	t.Helper()
	args, err := shell.Split(line + " --rate 50 --duration 1s --warmup 0s --files=false --format json --timeout " + testkit.Timeout.String())
	if err != nil {
		t.Fatal(err)
	}
	p := start(t, args...)
	if code := p.wait(); code != exitOK {
		t.Fatalf("%s: exit code %d:\n%s", line, code, p.stderr.String())
	}
	return p.record()
}
