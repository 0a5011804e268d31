package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/app/analyze/balance"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/await"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/server/node"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
	"slotbench/targets/redis/redistest"
)

// TestMain also runs the test program as a node of the reference cluster.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == system.NodeArg {
		os.Exit(node.Main(context.Background(), os.Args[2:], os.Stdout, os.Stderr))
	}
	redistest.Main(m)
}

// unbalancedCluster launches a cluster of three real servers, where a few slots of the
// first node hold large values. It returns the cluster's URL, its nodes, and the
// number of keys.
func unbalancedCluster(t *testing.T) (url string, n *nodes.Nodes, keys int) {
	t.Helper()
	url = "redis://" + redistest.Launch(t, 3).Access().Addrs[0]
	n, err := redis.Connect(t.Context(), url, redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	topology, err := n.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	set := func(key string, bytes int) {
		if _, err := n.Do(t.Context(), topology.Owner(slot.Of([]byte(key))), "SET", key, strings.Repeat("x", bytes)); err != nil {
			t.Fatal(err)
		}
		keys++
	}
	for i := range 90 {
		set(fmt.Sprintf("user:%d", i), 100)
	}
	for i := 0; keys < 90+40; i++ {
		if tag := fmt.Sprintf("{%d}", i); topology.Owner(slot.Of([]byte(tag))) == 0 {
			set(tag+":page", 30_000)
			set(tag+":more", 30_000)
		}
	}
	return url, n, keys
}

// TestBalanceApplies checks that slots with large values leave the node that
// holds them all. No key may be lost. A second run must have nothing to move.
func TestBalanceApplies(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	url, n, keys := unbalancedCluster(t)
	path := filepath.Join(t.TempDir(), "log.jsonl")
	code, stdout, stderr := analyze(t, "", "balance", url, "--apply", "--log", path, "--max-latency", "off", "--format", "json", "--tolerance", "5%")
	var r struct {
		plan.Report
		Applied *balance.Applied `json:"applied"`
	}
	if err := json.Unmarshal([]byte(stdout), &r); err != nil || code != exitOK || r.Applied == nil {
		t.Fatalf("exit %d, %v: %s%s", code, err, stdout, stderr)
	}
	if strings.Contains(stderr, "The plan moves") {
		t.Errorf("stderr repeats the plan of the report: %s", stderr)
	}
	if r.Before.Imbalance["bytes"] < 2 || r.Applied.After["bytes"] > 1.051 || r.Applied.Left != 0 || r.Applied.Slots != r.Plan.SlotsMoved {
		t.Errorf("applied = %+v, want the whole plan applied and the imbalance reduced from at least 2 to 1.05", r.Applied)
	}
	stats, err := n.Stats(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	held := 0
	for _, s := range stats {
		held += int(s.Keys)
	}
	if held != keys {
		t.Errorf("the cluster holds %d keys after balancing, want %d", held, keys)
	}
	log, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if left, _, err := admin.ReadMoveLog(log); err != nil || left.Run == "" || len(left.Steps) > 0 {
		t.Errorf("ReadMoveLog = %+v, %v; want a run with no unfinished step", left, err)
	}
	stdout, stderr = analyzeOK(t, "", "balance", url, "--apply", "--log", path, "--max-latency", "off", "--tolerance", "5%")
	if !strings.HasPrefix(stdout, "No slot has to move") {
		t.Errorf("want the second run to move nothing; got:\n%s%s", stdout, stderr)
	}

	if text, err := os.ReadFile(path); err != nil || !strings.Contains(string(text), `"latency":{"probes":`) {
		t.Errorf("the log has no latencies: %v", err)
	}

	// Nodes without free memory must not receive slots.
	for i := range stats {
		if _, err := n.Do(t.Context(), i, "CONFIG", "SET", "maxmemory", stats[i].UsedBytes+100_000); err != nil {
			t.Fatal(err)
		}
	}
	code, _, stderr = analyze(t, "", "balance", url, "--apply", "--log", path, "--max-latency", "off", "--weights", "8,1,1")
	if code != exitFailed || !strings.Contains(stderr, "raise maxmemory, or lower --headroom") {
		t.Errorf("exit %d, %s", code, stderr)
	}
}

// TestBalanceMeasuresRequestsAgain sends requests for four keys of one node, and moves
// the load to one key when slots begin to move. The result must be that of the new load,
// although the plan has promised a better one.
func TestBalanceMeasuresRequestsAgain(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	url, n, _ := unbalancedCluster(t)
	var hot []string
	for i := 0; len(hot) < 4; i++ {
		if key := fmt.Sprint("hot:", i); slot.Of([]byte(key)) < 5000 {
			hot = append(hot, key)
		}
	}
	path := filepath.Join(t.TempDir(), "log.jsonl")
	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	for c := range hot {
		clients.Go(func() {
			for await.Pause(ctx, 2*time.Millisecond) == nil {
				key := hot[c]
				if log, err := os.Stat(path); err == nil && log.Size() > 0 {
					key = hot[0]
				}
				for node := range 3 {
					_, _ = n.Do(ctx, node, "GET", key) // only the owner executes it
				}
			}
		})
	}
	code, stdout, stderr := analyze(t, "", "balance", url, "--monitor", "5s", "--apply", "--log", path, "--max-latency", "off", "--format", "json")
	var r struct {
		plan.Report
		Applied *balance.Applied `json:"applied"`
	}
	if err := json.Unmarshal([]byte(stdout), &r); err != nil || code != exitOK || r.OpsSample == nil {
		t.Fatalf("exit %d, %v: %s%s", code, err, stdout, stderr)
	}
	if r.Applied == nil || r.Applied.OpsMeasured == nil || r.Applied.After["ops"] < 2.9 || r.Plan.Imbalance["ops"] > 2.5 {
		t.Errorf("the plan promises %v, and the result is %+v; want about 1.5 and 3\n%s", r.Plan.Imbalance, r.Applied, stderr)
	}
	if most := max(r.Nodes[0].OverAfter, r.Nodes[1].OverAfter, r.Nodes[2].OverAfter); most < 2.9 {
		t.Errorf("the table of nodes shows a skew of %.2f afterwards, want the measured 3", most)
	}
}

// TestBalanceFollowsAPlan moves slots that no search would choose, and finds nothing
// left to do the second time.
func TestBalanceFollowsAPlan(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	url, n, _ := unbalancedCluster(t)
	dir := t.TempDir()
	plan := filepath.Join(dir, "plan.json")
	const text = `{"schema":1,"slots":16384,"nodes":[{"keeps_slot":0},{"keeps_slot":16383}],"moves":[{"start":16000,"end":16004,"from":1,"to":0}]}`
	if err := os.WriteFile(plan, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Moved 5 slots", "No slot of the plan is left"} {
		code, stdout, stderr := analyze(t, "", "balance", url, "--apply", "--plan", plan, "--log", filepath.Join(dir, "log"), "--max-latency", "off")
		if code != exitOK || !strings.Contains(stdout, want) {
			t.Fatalf("exit %d: %s%s; want %q", code, stdout, stderr, want)
		}
	}
	owners, err := n.Topology(t.Context())
	if err != nil || owners.Owner(16000) != owners.Owner(0) || owners.Owner(16005) == owners.Owner(0) {
		t.Errorf("the first node has %v, %v; want 16000-16004 among them", owners.Owned(owners.Owner(0)), err)
	}
}

// TestBalanceWeighsTheDoubtsOfAPlan has a cluster whose first node is the fullest.
func TestBalanceWeighsTheDoubtsOfAPlan(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	url, n, _ := unbalancedCluster(t)
	const doubt = "A node is missing."
	command := func(first, last slot.Slot, from, to int) []string {
		plan := writeFile(t, "plan.json", fmt.Sprintf(`{"schema":1,"slots":16384,"doubts":[%q],"nodes":[{"keeps_slot":0},{"keeps_slot":16383}],`+
			`"moves":[{"start":%d,"end":%d,"from":%d,"to":%d}]}`, doubt, first, last, from, to))
		return []string{"balance", url, "--plan", plan, "--max-latency", "off"}
	}
	apply := []string{"--apply", "--log", filepath.Join(t.TempDir(), "log")}
	useless := command(16000, 16004, 1, 0)
	expect(t, append(useless, "--format", "json"), `"code":"plan_file"`, doubt, "Nothing moves")
	code, stdout, stderr := analyze(t, "", slices.Concat(useless, apply)...)
	owners, err := n.Topology(t.Context())
	if err != nil || code != exitFailed || !strings.Contains(stdout, doubt) || owners.Owner(16000) == owners.Owner(0) {
		t.Fatalf("exit %d, %v: %s%s; want a refusal", code, err, stdout, stderr)
	}
	expect(t, slices.Concat(useless, apply, []string{"--accept-doubts"}), "Moved 5 slots", doubt)
	heavy := slot.Of([]byte("3")) // a hash tag with large keys on the first node
	expect(t, slices.Concat(command(heavy, heavy, 0, 1), apply), "Moved 1 slot", doubt)
}

// TestRunOnACluster is what scripts/test --all runs of this program under the race detector.
func TestRunOnACluster(t *testing.T) {
	testkit.LongButRaced(t)
	url, _, held := unbalancedCluster(t)
	recording := filepath.Join(t.TempDir(), "recording")
	expect(t, []string{"latency", url, "--duration", "1s"})
	expect(t, []string{"record", url, "--duration", "1s", "--out", recording})
	for _, input := range []string{url, recording} {
		if r := keysReport(t, "", input); r.Keys != uint64(held) {
			t.Errorf("%s has %d keys, want %d", input, r.Keys, held)
		}
	}
}
