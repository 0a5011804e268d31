package redis

import (
	"context"
	"errors"
	"strings"
	"time"

	"slotbench/targets"
)

// Identify returns the identity of the standalone server that answers now.
func (c *cluster) Identify(ctx context.Context) (targets.Identity, error) {
	access := c.Nodes.Access()
	if access.Cluster || c.watch != nil {
		return targets.Identity{}, errors.ErrUnsupported
	}
	node := c.Nodes.Alone()
	id := targets.Identity{Addr: access.Dial(c.Nodes.List()[node].Addr()), Seen: time.Now()}
	if c.Nodes.Front() != nil { // any server may answer
		return id, nil
	}
	info, err := c.Nodes.Info(ctx, node)
	if err != nil {
		return id, err
	}
	id.RunID = info["run_id"]
	id.Replicas = info.Replicas()
	for _, field := range []string{"master_replid", "master_replid2"} {
		if strings.Trim(info[field], "0") != "" {
			id.ReplicationIDs = append(id.ReplicationIDs, info[field])
		}
	}
	if seconds, err := info.Number("uptime_in_seconds").Get(); err == nil {
		id.Started = time.Now().Add(-time.Duration(seconds) * time.Second)
	}
	return id, nil
}
