// Package redis implements targets for Redis and Valkey, as single servers or
// as clusters. The package attaches to running servers, or launches them from a
// local binary. Other servers that support the same commands can be attached
// too.
//
// In an attached system, the package changes only what the caller requests,
// such as the owners of slots. It never starts, stops or signals a server
// there.
package redis

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/launch"
	"slotbench/targets/nodes"
)

// cluster is an attached or launched cluster, or a single server.
//
// The index of a node belongs to the server, not to its role. After a failover,
// the promoted replica has a new index at the end. The old primary keeps its
// index as a replica without slots.
type cluster struct {
	launch.Servers
	options LaunchOptions   // zero for an attached target
	tracker *tracker        // knows the primary of a standalone target; nil: it never changes
	watch   *watch          // nil: there are no Sentinels
	network *launch.Network // the proxy between launched servers; nil: they connect directly

	mu               sync.Mutex
	failovers        []handover             // failovers of an attached cluster, which Close must reverse
	launchedReplicas []clusternodes.Replica // in the order of their launch, each with its first primary

	forced sync.Map // the numbers of the nodes whose last failover was forced
}

var (
	_ targets.Cluster         = (*cluster)(nil)
	_ targets.Identifier      = (*cluster)(nil)
	_ targets.Observer        = (*cluster)(nil)
	_ targets.ReplicasLister  = (*cluster)(nil)
	_ targets.StandbyReporter = (*cluster)(nil)
	_ targets.SwitchReporter  = (*cluster)(nil)
)

// CloseSlots ends several unfinished moves together, which may wait for each other.
func (c *cluster) CloseSlots(ctx context.Context, open []nodes.Transit) error {
	return c.Nodes.CloseSlots(ctx, open, false)
}

// MigrationLog returns the atomic migrations that some primaries list.
func (c *cluster) MigrationLog(ctx context.Context, primaries []slot.Node) ([]nodes.LoggedMigration, error) {
	return c.Nodes.MigrationLog(ctx, primaries)
}

// Describe returns the description of the target.
func (c *cluster) Describe(ctx context.Context) (targets.Description, error) {
	d, err := c.Servers.Describe(ctx)
	if err != nil {
		return d, err
	}
	d.Can.Partition = c.network != nil
	service := c.Nodes.Service()
	d.Service = service.Name
	d.ReplicaOf = c.Nodes.ReplicaOf()
	if d.Unseen != "" {
		for _, change := range []string{"migrate", "failover"} {
			d.Can.Cannot[change] = "the system " + d.Unseen
		}
		return d, nil
	}
	if c.watch != nil {
		info, err := c.Nodes.Info(ctx, 0)
		if err != nil {
			return d, err
		}
		replicas, unknown := info.Number("connected_slaves").Get()
		d.Can.Failover = replicas > 0 || unknown != nil // the failover itself insists on a replica that is up to date
		if !d.Can.Failover {
			d.Can.Cannot["failover"] = "the server has no replicas"
		}
		d.Can.Cannot["migrate"] = noCluster
		return d, nil
	}
	if d.Mode != "cluster" {
		d.Can.Cannot["failover"], d.Can.Cannot["resize"], d.Can.Cannot["migrate"] = noCluster, noCluster, noCluster
		return d, nil
	}
	if db := c.Nodes.Access().DB; db != 0 {
		d.Can.Cannot["migrate"] = fmt.Sprintf("the URL names database %d, but slots move in all databases at once: use database 0", db)
		d.Can.Cannot["failover"] = fmt.Sprintf("the URL names database %d, but the cluster's lock is in database 0: use that", db)
		return d, nil
	}
	if why := c.Nodes.WhyOthersMoveSlots(); why != "" {
		d.Can.Migrate = false
		d.Can.Strategies = nil
		d.Can.Cannot["migrate"] = why
	}
	if service.Refuses("CLUSTER FAILOVER") {
		d.Can.Cannot["failover"] = service.String() + " lets only its provider start a failover: start one there, while a run without events measures it"
		return d, nil
	}
	view, err := c.Nodes.FirstView(ctx)
	if err != nil {
		return d, err
	}
	d.Can.Failover = len(view.Replicas) > 0
	if !d.Can.Failover {
		d.Can.Cannot["failover"] = "the cluster has no replicas"
	}
	return d, nil
}

// noCluster is the reason why a single server does not support some operations.
const noCluster = "the server is not part of a cluster"

// Start restarts a launched server that was killed. The server has the same
// port and the same id in its cluster, but no keys. Start returns when the
// server replies; the cluster accepts it a little later.
//
// A primary may return before its replica is promoted. It then stays the
// primary, and the replica loses its keys too.
func (c *cluster) Start(ctx context.Context, node int) error {
	if err := c.Restart(ctx, node); err != nil {
		return err
	}
	return c.setServing(ctx, c.Nodes, node)
}

// Close closes the connections, and stops the servers that were launched. In an
// attached cluster, it reverses the failovers that the target has made.
func (c *cluster) Close(ctx context.Context) error {
	if c.network != nil {
		defer c.network.Close()
	}
	if c.tracker != nil {
		c.tracker.stop()
	}
	var watching error
	if c.watch != nil {
		watching = c.watch.close()
	}
	return errors.Join(watching, c.failBack(ctx), c.Servers.Close(ctx))
}

// Timeouts and intervals for changes to a cluster.
const (
	joinLimit     = 60 * time.Second      // longest wait until all nodes list a new node
	failoverLimit = 90 * time.Second      // longest wait until Sentinels have replaced a primary, including a lost election
	pollEvery     = 20 * time.Millisecond // time between two checks
)

// until calls ask until it returns no error, or until ctx ends.
func until(ctx context.Context, what string, ask func(context.Context) error) error {
	if err := await.Until(ctx, pollEvery, ask); err != nil {
		return fmt.Errorf("%s: %w (%w)", what, err, context.Cause(ctx))
	}
	return nil
}
