package events

import (
	"context"
	"fmt"
	"strings"
	"time"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/base/await"
	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/slot"
)

// The timeouts for events.
const (
	actLimit   = 60 * time.Second // for starting, removing or failing over a node
	serveLimit = 30 * time.Second // for a restarted node to serve requests again
)

// awaitServing polls r.serving until it returns nil.
func (r *Runner) awaitServing(ctx context.Context, started int) error {
	if !r.target.IsCluster() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, serveLimit)
	defer cancel()
	return await.Until(ctx, watch.ServePoll, func(ctx context.Context) error { return r.serving(ctx, started) })
}

// serving returns nil if every running node reports that the cluster works. If
// any node besides the one just started is down, the cluster may be unable to
// work, so it is enough that the running nodes answer.
func (r *Runner) serving(ctx context.Context, started int) error {
	return fanout.First(fanout.Each(ctx, r.target.Topology.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, _ slot.Node) error {
		if r.nodes.IsDown(i) && i != started {
			return nil
		}
		info, err := r.target.Cluster.Command(ctx, i, "CLUSTER", "INFO")
		if err != nil {
			return err
		}
		if !strings.Contains(info, "cluster_state:ok") && !r.nodes.AnyDownBut(started) {
			return fmt.Errorf("node %d does not serve: %.100q", i, info)
		}
		return nil
	}))
}
