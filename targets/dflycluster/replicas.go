package dflycluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// The timeout and poll interval for a launched replica's initial sync with its
// primary.
const (
	copyLimit = 30 * time.Second
	copyPoll  = 10 * time.Millisecond
)

// startReplicas starts the replicas of every node. They copy no data until a
// configuration assigns them to their primaries.
func (c *Cluster) startReplicas(ctx context.Context) ([]nodes.DflyReplica, error) {
	var all []nodes.DflyReplica
	for _, primary := range c.Nodes.List() {
		for range c.options.Replicas {
			p, replica, err := c.StartServer(ctx, c.options.AdminPorts, c.options.Spec)
			var id any
			if err == nil {
				c.Processes.Add(replica.Addr(), p)
				id, err = c.Nodes.Ask(ctx, replica, "CLUSTER", "MYID")
			}
			if err != nil {
				return nil, fmt.Errorf("a replica of %s: %w", primary.Addr(), err)
			}
			replica.ID = fmt.Sprint(id)
			all = append(all, nodes.DflyReplica{Replica: clusternodes.Replica{Node: replica, Of: primary.ID}})
		}
	}
	return all, nil
}

// awaitCopies waits until replicas have copied all data from their primaries.
func (c *Cluster) awaitCopies(ctx context.Context, replicas []nodes.DflyReplica) error {
	ctx, cancel := context.WithTimeout(ctx, copyLimit)
	defer cancel()
	for _, replica := range replicas {
		beside := c.Nodes.Beside(replica.Node)
		if err := errors.Join(await.Until(ctx, copyPoll, beside.CheckLink), beside.Close()); err != nil {
			return fmt.Errorf("the replica %s is not replicating from its primary: %w", replica.Addr(), err)
		}
	}
	return nil
}

// visibleReplicas returns the replicas that clients may use, as the first node
// that answers reports them.
func (c *Cluster) visibleReplicas(ctx context.Context) ([]nodes.DflyReplica, error) {
	err := errors.New("the cluster has no nodes left")
	for i := range c.Nodes.List() {
		if c.Nodes.Gone(i) {
			continue
		}
		var all []nodes.DflyReplica
		if all, err = c.replicas(ctx, i); err == nil {
			return all, nil
		}
	}
	return nil, err
}

// Replicas returns the replicas that clients may use.
func (c *Cluster) Replicas(ctx context.Context) ([]targets.Replica, error) {
	replicas, err := c.visibleReplicas(ctx)
	var all []targets.Replica
	for _, r := range replicas {
		of := slices.IndexFunc(c.Nodes.List(), func(n slot.Node) bool { return n.ID == r.Of })
		if of >= 0 && r.Health == "" {
			all = append(all, targets.Replica{Addr: r.Addr(), Of: of})
		}
	}
	return all, err
}

// Standby returns the statistics of the replicas. It leaves out the replicas
// that do not answer, and returns an error that names them.
func (c *Cluster) Standby(ctx context.Context) ([]serverinfo.Stats, error) {
	replicas, err := c.visibleReplicas(ctx)
	servers := lists.Map(replicas, func(replica nodes.DflyReplica) slot.Node { return replica.Node })
	all, failed := c.StatsOf(ctx, servers)
	return all, errors.Join(err, failed)
}

// Migrate moves slots key by key. Then it sends the new owners to the replicas,
// because SETSLOT goes only to primaries.
func (c *Cluster) Migrate(ctx context.Context, moves []targets.Move, strategy targets.Migration) ([]targets.Moved, error) {
	moved, err := c.Nodes.Migrate(ctx, moves, strategy)
	if c.options.Replicas == 0 || len(moved) == 0 {
		return moved, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), copyLimit)
	defer cancel()
	c.pushing.Lock()
	defer c.pushing.Unlock()
	config, errPush := c.firstConfiguration(ctx)
	if errPush == nil { // another migration may be running, so the nodes need not agree
		config.Topology = asClaimed(config.Topology, c.askPrimaries(ctx, present(config)))
		errPush = c.push(ctx, config, nil)
	}
	return moved, errors.Join(err, errPush)
}
