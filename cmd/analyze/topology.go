package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/slot"
)

// maxTopologyBytes limits how much of a topology file is read.
const maxTopologyBytes = 16 << 20

// topologyFrom returns the owners of the slots, from a file or a running
// cluster. If from is "", it divides the slots evenly.
func topologyFrom(ctx context.Context, from string, nodes int, live *liveFlags) (*slot.Topology, error) {
	if from == "" {
		return slot.Even(slot.DefaultCount, make([]slot.Node, nodes)), nil
	}
	if keyset.IsLive(from) {
		if err := live.parseAccess(); err != nil {
			return nil, usageError{err}
		}
		t, err := keyset.Topology(ctx, from, live.access)
		if err != nil {
			return nil, fmt.Errorf("%s: CLUSTER NODES: %w", keyset.Redacted(from), err)
		}
		return t, nil
	}
	text, err := readFileStart(from, maxTopologyBytes)
	if err != nil {
		return nil, fmt.Errorf("--topology: %w", err)
	}
	t, _, err := clustermap.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("--topology %s: %w", from, err)
	}
	return t, nil
}

// renumber gives the nodes of a topology the same numbers as they had when it
// was last read, because flags such as --weights refer to nodes by number. A
// topology orders nodes by their first slot, so the numbers would otherwise
// change when slots move. A new node gets the number of a node that is gone.
func renumber(t *slot.Topology, earlier []slot.Node) *slot.Topology {
	if len(earlier) != len(t.Nodes) {
		return t
	}
	places, taken := make([]int, len(t.Nodes)), make([]bool, len(t.Nodes))
	for i, n := range t.Nodes {
		places[i] = slices.IndexFunc(earlier, func(e slot.Node) bool { return e.ID == n.ID && e.Addr() == n.Addr() })
		if places[i] >= 0 {
			taken[places[i]] = true // at most one node gets this index, since IDs are unique
		}
	}
	nodes := make([]slot.Node, len(t.Nodes))
	for i, n := range t.Nodes {
		if places[i] < 0 {
			places[i] = slices.Index(taken, false)
			taken[places[i]] = true
		}
		nodes[places[i]] = n
	}
	again := slot.NewTopology(t.Count(), nodes)
	for i, place := range places {
		for _, r := range t.Owned(i) {
			again.SetRange(r, place)
		}
	}
	return again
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
