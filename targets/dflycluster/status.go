package dflycluster

import (
	"context"
	"fmt"
	"slices"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// Migrations returns the migrations that a node lists. It leaves out those that
// a configuration has closed.
func (c *Cluster) Migrations(ctx context.Context, node int) ([]inspect.Migration, error) {
	return c.Nodes.Reader(node).Migrations(ctx)
}

// maxAsked is the largest number of slots in one command.
const maxAsked = 2048

// SlotStats returns the statistics of each node's slots from DFLYCLUSTER
// GETSLOTINFO. They include the numbers of reads and writes.
func (c *Cluster) SlotStats(ctx context.Context) ([][]targets.SlotStats, error) {
	topology, err := c.Topology(ctx)
	if err != nil {
		return nil, err
	}
	stats, err := fanout.Map(ctx, topology.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, _ slot.Node) ([]targets.SlotStats, error) {
		return c.SlotInfo(ctx, i, slices.Collect(slot.In(topology.Owned(i))))
	})
	if err != nil {
		return nil, err
	}
	return stats, nil
}

// SlotInfo returns a node's statistics for the given slots, whether or not the
// node owns them.
func (c *Cluster) SlotInfo(ctx context.Context, node int, slots []slot.Slot) (stats []targets.SlotStats, err error) {
	for part := range slices.Chunk(slots, maxAsked) {
		answer, err := c.Nodes.SlotInfo(ctx, node, part)
		if err != nil {
			return nil, err
		}
		if stats, err = appendStats(stats, answer); err != nil {
			return nil, fmt.Errorf("node %s: %w", c.Nodes.List()[node].Addr(), err)
		}
	}
	return stats, nil
}

// appendStats parses the reply to GETSLOTINFO, and appends its statistics. Each
// entry of the reply is a slot number followed by name-value pairs.
func appendStats(stats []targets.SlotStats, answer any) ([]targets.SlotStats, error) {
	list, ok := answer.([]any)
	if !ok {
		return nil, fmt.Errorf("DFLYCLUSTER GETSLOTINFO: the reply is not an array")
	}
	for _, entry := range list {
		fields, _ := entry.([]any)
		if len(fields) == 0 {
			return nil, fmt.Errorf("DFLYCLUSTER GETSLOTINFO: an entry is empty or not an array")
		}
		number, ok := fields[0].(int64)
		if !ok {
			return nil, fmt.Errorf("DFLYCLUSTER GETSLOTINFO: an entry does not begin with its slot")
		}
		of := func(name string) int64 { return nodes.IntValue(fields[1:], name) }
		stats = append(stats, targets.SlotStats{
			Slot: slot.Slot(number), Keys: of("key_count"), Bytes: of("memory_bytes"),
			Reads: of("total_reads"), Writes: of("total_writes"),
		})
	}
	return stats, nil
}
