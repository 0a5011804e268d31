package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"slotbench/internal/load/recording"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// crossedRequests is the number of requests in each run of TestRecordsAgreeWithServers.
const crossedRequests = 300

// TestRecordsAgreeWithServers crosses the kinds of traffic with the kinds of runs, on one machine
// and on two. Each request has one INCR, which nothing else in a run sends.
func TestRecordsAgreeWithServers(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	workload := filepath.Join(t.TempDir(), "counters.yaml")
	mustWrite(t, workload, []byte(`{name: counters, keys: 100, families: [{name: n, key: "n:%d", counter: true}], operations: [{command: INCR, weight: 1}]}`))
	paced := []string{"--requests", strconv.Itoa(crossedRequests), "--rate", "500", "--warmup", "0"}
	for name, traffic := range map[string][]string{
		"workload":     append([]string{"--workload", workload}, paced...),
		"command line": append([]string{"--command", "INCR {key}", "--keys", "100"}, paced...),
		"recording":    {"--workload", recordTransactions(t)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url, _ := startAgents(t, "a", "b")
			_, up := bringUp(t, "--nodes", "2")
			common := []string{"run", "--target", "redis://" + up.Addrs[0], "--out", "run", "--files=false", "--timeout", testkit.Timeout.String()}
			for _, kind := range []crossedRun{{"one run", nil, 1, 0}, {"repeated", []string{"--runs", "3"}, 3, 0}, {"migration", []string{"--migrate", "20"}, 1, 1}} {
				for agents, link := range map[int][]string{0: nil, 2: {"--join", url, "--agents", "2"}} {
					t.Run(fmt.Sprintf("%s, %d agents", kind.name, agents), func(t *testing.T) {
						kind.check(t, slices.Concat(common, traffic, kind.args, link), up.Addrs, agents)
					})
				}
			}
		})
	}
}

type crossedRun struct {
	name             string
	args             []string
	runs, migrations int
}

func (c crossedRun) check(t *testing.T, args, servers []string, agents int) {
	before := incrCalls(t, servers)
	p := start(t, args...)
	if code := p.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, p.stderr.String())
	}
	records := recordsBelow(t, p.dir)
	if calls := incrCalls(t, servers) - before; len(records) != c.runs || calls != c.runs*crossedRequests {
		t.Errorf("the servers counted %d requests for %d records, want %d records of %d", calls, len(records), c.runs, crossedRequests)
	}
	for _, r := range records {
		if r.Totals.Requests != crossedRequests || r.Totals.Errors != 0 || len(r.Migrations) != c.migrations || len(r.Agents) != agents {
			t.Errorf("a record has %d requests, %d errors, %d migrations and %d agents", r.Totals.Requests, r.Totals.Errors, len(r.Migrations), len(r.Agents))
		}
		for _, agent := range r.Agents {
			if agent.Load.Requests == 0 {
				t.Errorf("agent %s sent nothing", agent.Name)
			}
		}
	}
}

// recordTransactions returns the folder of a recording with three clients.
func recordTransactions(t *testing.T) string {
	var log bytes.Buffer
	for i := range crossedRequests {
		for _, command := range []string{`"multi"`, fmt.Sprintf(`"incr" "n:%d"`, i%100), fmt.Sprintf(`"expire" "n:%d" "600"`, i%100), `"exec"`} {
			fmt.Fprintf(&log, "1700000000.%06d [0 127.0.0.1:%d] %s\n", 2000*i, 5000+i%3, command)
		}
	}
	manifest, err := json.Marshal(recording.Manifest{Version: recording.Version, Nodes: []recording.Node{{Log: "node.log"}}})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	mustWrite(t, filepath.Join(dir, "node.log"), log.Bytes())
	mustWrite(t, filepath.Join(dir, recording.ManifestName), manifest)
	return dir
}

func mustWrite(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

// incrCalls returns how often the servers have executed INCR.
func incrCalls(t *testing.T, servers []string) (calls int) {
	for _, addr := range servers {
		stats, err := clientOf(t, addr).Info(t.Context(), "commandstats").Result()
		if err != nil {
			t.Fatal(err)
		}
		if match := regexp.MustCompile(`cmdstat_incr:calls=(\d+)`).FindStringSubmatch(stats); match != nil {
			n, _ := strconv.Atoi(match[1])
			calls += n
		}
	}
	return calls
}

func recordsBelow(t *testing.T, dir string) (records []*results.Record) {
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Base(path) != results.RunFile {
			return err
		}
		r, err := results.ReadRun(path)
		records = append(records, r)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return records
}
