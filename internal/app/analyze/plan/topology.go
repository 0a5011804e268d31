package plan

import (
	"context"
	"fmt"
	"io"
	"os"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
)

// MaxTopologyBytes limits how much of a topology file is read.
const MaxTopologyBytes = 16 << 20

// ReadTopology returns the owners of the slots, from a file or a running cluster.
func ReadTopology(ctx context.Context, from string, access inspect.Access) (*slot.Topology, error) {
	if keyset.IsLive(from) {
		t, err := inspect.Cluster{URL: from, Access: access}.Topology(ctx)
		if err != nil {
			return nil, fmt.Errorf("%s: CLUSTER NODES: %w", keyset.Redacted(from), err)
		}
		return t, nil
	}
	file, err := os.Open(from)
	if err != nil {
		return nil, fmt.Errorf("--topology: %w", err)
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, MaxTopologyBytes))
	if err != nil {
		return nil, fmt.Errorf("--topology: %w", err)
	}
	t, _, err := clustermap.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("--topology %s: %w", from, err)
	}
	return t, nil
}

// RefuseEmulated returns an error if the owners were read from a running Dragonfly that
// only emulates a cluster.
func RefuseEmulated(ctx context.Context, from string, access inspect.Access, owners *slot.Topology) error {
	if !keyset.IsLive(from) || !(inspect.Cluster{URL: from, Access: access}).IsEmulated(ctx, owners) {
		return nil
	}
	return fmt.Errorf("%s is one Dragonfly that emulates a cluster (--cluster_mode=emulated), so no node can join it and no slot can move. "+
		"To scale out, start nodes with --cluster_mode=yes, and fill them with loadgen copy", keyset.Redacted(from))
}
