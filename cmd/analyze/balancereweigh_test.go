package main

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// writeWatcher calls a function with each text that is written to it, before the writer goes on.
type writeWatcher func(text string)

func (w writeWatcher) Write(text []byte) (int, error) {
	w(string(text))
	return len(text), nil
}

// TestBalanceMeasuresSizesAgain lets a tenant write after the plan is made. All keys are
// equally large, so DBSIZE gives the true skew by keys and by bytes.
func TestBalanceMeasuresSizesAgain(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, test := range []struct {
		flags    string
		measured bool
	}{{"--by bytes", true}, {"--by keys", true}, {"--replication", false}} {
		t.Run(test.flags, func(t *testing.T) {
			c := startLoadedCluster(t, peer.Redis7)
			value := strings.Repeat("x", 100_000)
			for i, key := range c.keys {
				if c.Cluster[i/30].Text("DEL", key); i < 30 || i%3 == 0 {
					c.Cluster[i/30].Text("SET", key, value)
				}
			}
			var stdout, stderr bytes.Buffer
			tenant := writeWatcher(func(text string) {
				stderr.WriteString(text)
				if strings.Contains(text, "Ctrl-C stops") {
					for i := range 40 {
						c.Cluster[2].Text("SET", fmt.Sprint("{acme}", i), value)
					}
				}
			})
			dir := t.TempDir()
			args := strings.Fields("balance " + c.url + " --apply --pin 11304 --tolerance 10% --max-latency off " + test.flags)
			if code := execute(append(args, "--log", filepath.Join(dir, "log"), "--out", dir), os.Stdin, &stdout, tenant); code != exitOK {
				t.Fatalf("exit %d: %s%s", code, &stdout, &stderr)
			}
			most, all := mostAndAllKeys(c.Cluster)
			truth := 3 * most / all
			if all != 90 || truth < 1.5 {
				t.Fatalf("the nodes have %v keys with a skew of %.3f; want 90 with more than 1.5", all, truth)
			}
			screen := strings.Join(strings.Fields(stdout.String()), " ")
			if !test.measured {
				if cell := summaryCell(t, dir, "skew_ratio"); cell != "" || !strings.Contains(screen, "is expected to be 1.0") {
					t.Errorf("skew_ratio is %q; want none, and an expected skew in: %s", cell, screen)
				}
				return
			}
			for _, column := range []string{"skew_ratio", "skew_after_ratio"} {
				if said, _ := strconv.ParseFloat(summaryCell(t, dir, column), 64); math.Abs(said-truth) > 0.01 {
					t.Errorf("%s is %.3f, but DBSIZE gives %.3f", column, said, truth)
				}
			}
			if !strings.Contains(screen, "That was measured after the moves; the plan expected 1.0") {
				t.Errorf("the report does not tell the result from the plan: %s", screen)
			}
		})
	}
}

// summaryCell returns a cell of the summary that --out has written into a folder.
func summaryCell(t *testing.T, dir, column string) string {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, "*-summary.csv"))
	if len(paths) != 1 {
		t.Fatalf("%s has the summaries %v; want one", dir, paths)
	}
	text, err := os.ReadFile(paths[0])
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil || len(rows) != 2 || !slices.Contains(rows[0], column) {
		t.Fatalf("%v: want one row with %s in %s", err, column, text)
	}
	return rows[1][slices.Index(rows[0], column)]
}

// The nodes are large enough for their own totals to tell. The keys of the first are read once if
// nobody writes, and twice if a tenant does. All keys are equally large, so DBSIZE gives the true skew.
func TestBalanceScansAgainOnlyIfTheNodesContradictThePlan(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	value := strings.Repeat("x", 10_000)
	for _, tenantKeys := range []int{0, 400} {
		t.Run(fmt.Sprint(tenantKeys, " new keys"), func(t *testing.T) {
			c := startLoadedCluster(t, peer.Redis7)
			for i := range 12_000 {
				key := fmt.Sprint("large:", i)
				if node := int(slot.Of([]byte(key))) * 3 / int(slot.DefaultCount); node == 0 || i%2 == 0 {
					c.Cluster[node].Text("SET", key, value)
				}
			}
			var stdout, stderr bytes.Buffer
			tenant := writeWatcher(func(text string) {
				stderr.WriteString(text)
				if strings.Contains(text, "Ctrl-C stops") {
					for i := range tenantKeys {
						c.Cluster[2].Text("SET", fmt.Sprint("{acme}", i), value)
					}
				}
			})
			dir := t.TempDir()
			args := strings.Fields("balance " + c.url + " --apply --pin 11304 --max-latency off")
			if code := execute(append(args, "--log", filepath.Join(dir, "log"), "--out", dir), os.Stdin, &stdout, tenant); code != exitOK {
				t.Fatalf("exit %d: %s%s", code, &stdout, &stderr)
			}
			most, all := mostAndAllKeys(c.Cluster)
			if said, _ := strconv.ParseFloat(summaryCell(t, dir, "skew_ratio"), 64); math.Abs(said-3*most/all) > 0.01 {
				t.Errorf("skew_ratio is %.3f, but DBSIZE gives %.3f", said, 3*most/all)
			}
			if isConfirmed := strings.Contains(stdout.String(), "confirm"); isConfirmed != (tenantKeys == 0) {
				t.Errorf("the plan counts as confirmed: %t: %s", isConfirmed, &stdout)
			}
			sized := serverinfo.Parse(c.Cluster[0].Text("INFO", "commandstats")).Subfields("cmdstat_memory|usage").Int("calls")
			if isScannedAgain := sized > 6000; isScannedAgain != (tenantKeys > 0) {
				t.Errorf("the first node had about 4,000 keys, and has measured %d: %s", sized, &stderr)
			}
		})
	}
}

// mostAndAllKeys returns the keys of the fullest node, and those of all.
func mostAndAllKeys(cluster peer.Cluster) (most, all float64) {
	for _, node := range cluster {
		keys, _ := strconv.ParseFloat(node.Text("DBSIZE"), 64)
		most = max(most, keys)
		all += keys
	}
	return most, all
}
