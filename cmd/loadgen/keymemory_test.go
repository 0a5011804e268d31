package main

import (
	"fmt"
	"math"
	"path/filepath"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/results/assess"
)

// TestMemoryPerKeyLeavesOutTheClients has clients whose buffers take as much as the keys: 2 MB each.
func TestMemoryPerKeyLeavesOutTheClients(t *testing.T) {
	testkit.Long(t)
	const valueBytes = 1000
	dir := filepath.Join(t.TempDir(), "run")
	line := fmt.Sprintf("run %s -w uniform --ratio 0:1 --keys 2000 --value-size %d -c 100 --rate 500 --duration 300ms --warmup 0s --files=false --out %s",
		peer.Start(t), valueBytes, dir)
	expectOutput(t, line, exitOK, "Verdict")
	rec, err := results.ReadRun(dir)
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := assess.Named("memory.key").Value(rec); math.Abs(got/valueBytes-1.2) > 0.2 {
		t.Errorf("a key of %d B takes %g B; the node: %+v, then %+v", valueBytes, got, rec.Nodes[0].PreloadGrowth, rec.Nodes[0].Growth)
	}
}
