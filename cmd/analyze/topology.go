package main

import (
	"context"
	"io"
	"os"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
)

// topologyFrom returns the owners of the slots, from a file or a running
// cluster. If from is "", it divides the slots evenly.
func topologyFrom(ctx context.Context, from string, nodes int, live *liveFlags) (*slot.Topology, error) {
	if from == "" {
		return slot.Even(slot.DefaultCount, make([]slot.Node, nodes)), nil
	}
	if err := live.parseAccess(); err != nil && keyset.IsLive(from) {
		return nil, app.Usage(err)
	}
	return plan.ReadTopology(ctx, from, live.access)
}

// readFileStart returns the content of a file, or only its first limit bytes if
// the file is longer.
func readFileStart(path string, limit int64) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, limit))
}
