package dragonfly

import (
	"context"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

var _ targets.Observer = (*cluster)(nil)

// Observe reports whether another server has taken a node's place. No node of Dragonfly reports a
// failure or an election, so the only sign is the new owner of the node's slots. A node that has
// restarted with another id keeps its index, and so is not replaced.
func (c *cluster) Observe(ctx context.Context, node int, s slot.Slot) (seen targets.Sighting, err error) {
	now, err := c.Topology(ctx)
	if err != nil {
		return seen, err
	}
	if owner := now.Owner(s); owner != slot.NoOwner && node < len(now.Nodes) && now.Slots(node) == 0 {
		seen.Successor = now.Nodes[owner].Addr()
	}
	return seen, nil
}
