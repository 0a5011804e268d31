package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"slotbench/internal/app/experiment/rehearse"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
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
