package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/base/known"
	"slotbench/internal/redis/serverinfo"
	"slotbench/targets/nodes"
)

// failoverOrder returns the command that makes a replica take over. FORCE does
// not wait for the primary's last writes, so it is only for a primary that is
// down. Any reply to PING, even an error, comes from one that is up. On an
// attached cluster, silence towards this program is not enough either: the
// replica must agree.
func (c *cluster) failoverOrder(ctx context.Context, replica *nodes.Nodes, h handover) ([]any, error) {
	orderly := []any{"CLUSTER", "FAILOVER"}
	forced := []any{"CLUSTER", "FAILOVER", "FORCE"}
	if _, err := c.Nodes.Ask(ctx, h.from, "PING"); err == nil || nodes.IsErrorReply(err) {
		return orderly, nil
	}
	if c.Launched {
		return forced, nil
	}
	view, err := replica.View(ctx, 0)
	if err != nil {
		return nil, err
	}
	info, err := replica.Info(ctx, 0)
	if err != nil {
		return nil, err
	}
	flags := view.Statuses[h.from.ID].Flags
	force, err := mustForce(info, slices.Contains(flags, "fail") || slices.Contains(flags, "fail?")).Get()
	switch {
	case err != nil:
		return nil, fmt.Errorf("the primary does not answer, and a forced failover could lose its keys: replica %s: %w", h.to.Addr(), err)
	case force:
		return forced, nil
	}
	return orderly, nil
}

// WasForced reports whether the last failover of a node was ordered with FORCE.
func (c *cluster) WasForced(node int) bool {
	_, forced := c.forced.Load(node)
	return forced
}

// mustForce decides by a replica's INFO whether it takes over by force from a
// primary that does not answer. failing says whether the replica's gossip counts
// that primary as failing. The result is unknown if the replica may not have the
// primary's keys.
func mustForce(replica serverinfo.Info, failing bool) known.Value[bool] {
	link, err := replica.Text("master_link_status").Get()
	if err != nil || link == "up" {
		return known.Of(failing, err)
	}
	downSeconds, err := replica.Number("master_link_down_since_seconds").Get()
	if err == nil && downSeconds < 0 {
		err = errors.New("it has not been connected to the primary since it started")
	}
	return known.Of(true, err)
}
