package transfer

import (
	"cmp"
	"context"
	"fmt"

	"slotbench/internal/slot"
	"slotbench/targets/nodes"
)

// side holds the owners of the slots of the source or target, and the INFO of
// each primary by index. The entries of other nodes are nil.
type side struct {
	topology *slot.Topology
	infos    []nodes.Info
}

// readSides reads the INFO of all primaries of source and target.
func (c *copying) readSides(ctx context.Context, source running) (from, to side, err error) {
	if from.topology, err = source.nodes.Topology(ctx); err != nil {
		return from, to, err
	}
	from.infos, err = nodes.AskServing(from.topology, func(i int) (nodes.Info, error) { return source.nodes.Info(ctx, i) })
	if err != nil {
		return from, to, fmt.Errorf("source: %w", err)
	}
	to.topology = c.to.now.Load()
	to.infos, err = nodes.AskServing(to.topology, func(i int) (nodes.Info, error) { return c.to.all.Info(ctx, i) })
	if err != nil {
		return from, to, fmt.Errorf("target: %w", err)
	}
	return from, to, nil
}

// refuseSame returns an error if source and target have a server in common. It
// compares the servers' own ids, since the addresses may differ.
func refuseSame(from, to side) error {
	runs := map[string]int{}
	for i, info := range from.infos {
		runs[runOf(info)] = i
	}
	for i, info := range to.infos {
		if at, known := runs[runOf(info)]; known && runOf(info) != "" {
			return fmt.Errorf("source and target are the same: node %s of the source is node %s of the target", from.topology.Nodes[at].Addr(), to.topology.Nodes[i].Addr())
		}
	}
	return nil
}

// runOf returns an id that a server chooses anew at each start. Dragonfly has
// no run_id.
func runOf(info nodes.Info) string { return cmp.Or(info["run_id"], info["master_replid"]) }
