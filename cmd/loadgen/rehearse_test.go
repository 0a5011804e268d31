package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"slotbench/internal/app/experiment/rehearse"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/targets/redis"
)

// TestRehearse rehearses on a running cluster of 60 keys, and interrupts a second rehearsal.
func TestRehearse(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	_, up := bringUp(t, "--nodes", "2")
	url := "redis://" + up.Addrs[0]
	n, err := redis.Connect(t.Context(), url, redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	owners, err := n.Topology(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	// Each slot takes several round trips, so only the 200 on either side of the nodes' border may move.
	const keys, firstFree, lastFree = 60, 7992, 8391
	bySlot := map[slot.Slot]int64{}
	for i := 0; len(bySlot) < keys; i++ {
		key := fmt.Sprint("page:", i)
		s := slot.Of([]byte(key))
		if s < firstFree || s > lastFree || bySlot[s] > 0 {
			continue
		}
		bySlot[s]++
		if _, err := n.Do(t.Context(), owners.Owner(s), "SET", key, strings.Repeat("x", 50_000)); err != nil {
			t.Fatal(err)
		}
	}
	pinned := fmt.Sprintf("0-%d,%d-16383", firstFree-1, lastFree+1)
	args := []string{"rehearse", url, "--to", "3", "--pin", pinned, "--rate", "200", "--duration", "5m", "--max-memory", "1mb", "--format", "json", "--out"}

	dir := t.TempDir()
	p := start(t, append(args, dir)...)
	code := p.wait()
	var found rehearse.Report
	if err := json.Unmarshal(p.stdout.Bytes(), &found); err != nil || code != exitOK || len(found.Methods) != 1 {
		t.Fatalf("exit %d, %v: %s%s", code, err, p.stdout.String(), p.stderr.String())
	}
	file, err := os.Open(filepath.Join(dir, "plan.json"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	plan, err := rebalance.ReadPlan(file)
	if err != nil {
		t.Fatal(err)
	}
	moved := int64(0)
	for m := range plan.Slots() {
		moved += bySlot[m.Slot]
	}
	if found.MovedKeys != moved || moved < keys/4 || found.MovedSlots != plan.Len() || !strings.HasSuffix(found.Command, file.Name()) {
		t.Errorf("the plan moves %d keys in %d slots, but the report is %s", moved, plan.Len(), p.stdout.String())
	}
	m := found.Methods[0]
	if !m.Recommended || m.HarmedKeys > 0 || m.MeasuredSeconds <= 0 || m.Measured.Slots <= found.Rehearsal.Sample.Slots {
		t.Errorf("method = %+v; want a sample that moved more than once, without harm", m)
	}
	if testkit.RealTime(t) && (m.Seconds == nil || m.PauseSeconds == nil) { // an overloaded rehearsal predicts nothing
		t.Errorf("method = %+v; want a time and a pause", m)
	}
	again := start(t, "report", dir, "--format", "json")
	if code := again.wait(); code != exitOK || again.stdout.String() != p.stdout.String() {
		t.Errorf("loadgen report: exit %d, %s%s", code, again.stdout.String(), again.stderr.String())
	}

	interrupted := start(t, append(args, t.TempDir())...)
	interrupted.reach("measuring")
	if err := interrupted.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	interrupted.expectExit(exitFailed)
	found = rehearse.Report{}
	if err := json.Unmarshal(interrupted.stdout.Bytes(), &found); err != nil || found.MovedKeys != moved {
		t.Errorf("after Ctrl-C: %v: %s%s", err, interrupted.stdout.String(), interrupted.stderr.String())
	}
}

// TestRehearseAPlanFile has a source whose slots are uneven, and whose first node has none.
// The local servers must start with those slots, and end with those of the plan.
func TestRehearseAPlanFile(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	var nodes, keys strings.Builder
	for i, slots := range []string{"", "1000-1999", "0-999 2000-16383"} {
		fmt.Fprintf(&nodes, "%040d 127.0.0.1:%d@1 master - 0 0 %d connected %s\n", i, i+1, i, slots)
	}
	keys.WriteString("key,bytes\n")
	for i := range 5000 {
		fmt.Fprintf(&keys, "user:%d,100\n", i)
	}
	plan := write("given.json", `{"schema":1,"slots":16384,"nodes":[{"addr":"127.0.0.1:1"},{"addr":"127.0.0.1:2"},{"addr":"127.0.0.1:3"}],`+
		`"moves":[{"start":990,"end":999,"from":2,"to":1},{"start":1990,"end":1999,"from":1,"to":0}]}`)
	out := filepath.Join(dir, "out")
	args := []string{"rehearse", write("keys.csv", keys.String()), "--topology", write("nodes.txt", nodes.String()), "--plan", plan, "--out", out}
	start(t, append(slices.Clone(args), "--to", "4")...).expectExit(exitUsage)
	start(t, append(args, "--rate", "1000", "--duration", "5m")...).expectExit(exitOK)

	text, err := os.ReadFile(filepath.Join(out, "keys", results.RunFile))
	var record results.Record
	if err = errors.Join(err, json.Unmarshal(text, &record)); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, n := range record.Nodes {
		got = append(got, fmt.Sprintf("%d to %d", n.SlotsStart, n.Slots))
	}
	if want := []string{"15384 to 15374", "1000 to 1000", "0 to 10"}; !slices.Equal(got, want) {
		t.Errorf("the local nodes went from %q slots, want %q", got, want)
	}
}

// TestRehearsePendingEntries moves a trimmed queue that consists of pending entries. MEMORY USAGE of Redis 7
// counts these several times, so the balancer's guard examines the local stream only if that has them too.
func TestRehearsePendingEntries(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	first, second := peer.Redis7.Start(t, "--cluster-enabled", "yes"), peer.Redis7.Start(t, "--cluster-enabled", "yes")
	cluster := peer.DialCluster(t, first, second)
	cluster.Form(peer.EvenSlots(2)...)
	const key, pending = "{a}jobs", 30_000
	cluster[1].Text("EVAL", `for i = 1, tonumber(ARGV[1]) do redis.call('XADD', KEYS[1], '*', 'job', i) end
		redis.call('XGROUP', 'CREATE', KEYS[1], 'workers', 0)
		redis.call('XREADGROUP', 'GROUP', 'workers', 'w', 'STREAMS', KEYS[1], '>')
		return redis.call('XTRIM', KEYS[1], 'MAXLEN', 100)`, "1", key, fmt.Sprint(pending))
	plan := filepath.Join(t.TempDir(), "plan.json")
	moves := fmt.Sprintf(`{"schema":1,"slots":16384,"nodes":[{"addr":%q},{"addr":%q}],"moves":[{"start":%[3]d,"end":%[3]d,"from":1,"to":0}]}`,
		first, second, slot.Of([]byte(key)))
	if err := os.WriteFile(plan, []byte(moves), 0o600); err != nil {
		t.Fatal(err)
	}
	p := start(t, "rehearse", "redis://"+first, "--plan", plan, "--binary", peer.Redis7.Binary(t), "--rate", "1000",
		"--format", "json", "--out", t.TempDir())
	code := p.wait()
	var found rehearse.Report
	if err := json.Unmarshal(p.stdout.Bytes(), &found); err != nil || code != exitOK || len(found.Methods) != 1 {
		t.Fatalf("exit %d, %v: %s%s", code, err, p.stdout.String(), p.stderr.String())
	}
	m := found.Methods[0]
	if len(m.BigKeys) != 1 || m.BigKeys[0].Pending != pending || m.BigKeys[0].NeededTimeoutSeconds == 0 || m.HarmedKeys > 0 {
		t.Errorf("method = %+v; want a big key with %d pending entries, which the guard has examined", m, pending)
	}
}
