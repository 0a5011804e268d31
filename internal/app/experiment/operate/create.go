package operate

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/busport"
	"slotbench/internal/text/live"
	"slotbench/results/costs"
	"slotbench/targets"
)

// creation holds how long it took to launch a cluster, and what the cluster costs
// without clients.
type creation struct {
	task costs.OperatorTask
	idle costs.IdleCluster
}

var creationTable = experiment.Table[creation]{Unit: "new cluster", Error: func(c *creation) *string { return &c.task.Error }}

// creationPoints returns a point for each system.
func (e *Experiment) creationPoints(progress run.Progress) []experiment.Point[creation] {
	return lists.Map(e.planes(), func(s plane) experiment.Point[creation] {
		return experiment.Point[creation]{
			Name:    s.String(),
			Row:     creation{task: e.taskRow(createTask, s)},
			Observe: func(ctx context.Context, c *creation) error { return e.create(ctx, s, c, progress) },
		}
	})
}

// create launches a cluster, and observes it.
func (e *Experiment) create(ctx context.Context, s plane, c *creation, progress run.Progress) error {
	progress.Watch(live.Step("starting the servers"))
	begun := time.Now()
	options := e.cluster(s)
	return options.With(ctx, func(cluster targets.Cluster) error {
		c.task.Seconds = time.Since(begun).Seconds()
		about, err := cluster.Describe(ctx)
		if err != nil {
			return err
		}
		e.atomic[s] = slices.Contains(about.Can.Strategies, targets.Atomic)
		e.waived[s] = about.Settings[busport.Option] == "no"
		c.task.Product = about.Product + " " + about.Version
		c.idle = costs.IdleCluster{Target: s.target, Control: s.control, Product: c.task.Product, Servers: e.Nodes * (1 + e.Replicas)}
		topology, err := cluster.Topology(ctx)
		if err != nil {
			return err
		}
		idle := system.Idle{Cluster: cluster, Topology: topology, Watch: progress.Watch}
		cost, err := idle.Cost(ctx, max(idleDuration, e.Timeout)) // gossip pings each node twice in a timeout
		c.idle.BytesPerSec = cost.BytesPerSec
		c.idle.CPUShare = cost.CPUShare
		c.idle.MemoryBytes = cost.MemoryBytes
		if err == nil && cost.Uncounted == nil {
			c.idle.MessagesPerSec = &cost.MessagesPerSec
		}
		return err
	})
}
