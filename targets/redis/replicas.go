package redis

import (
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// replicaLimit is the longest wait for a replica to serve requests. Right after
// joining the cluster, a replica briefly replies CLUSTERDOWN.
const replicaLimit = 10 * time.Second

// Replicas waits until the cluster's replicas are serving requests, and returns
// them. It leaves out replicas that are marked as failed.
func (c *cluster) Replicas(ctx context.Context) ([]targets.Replica, error) {
	view, err := c.Nodes.FirstView(ctx)
	if err != nil {
		return nil, err
	}
	list := c.Nodes.List()
	var all []targets.Replica
	var servers []slot.Node
	for _, replica := range view.Replicas {
		primary, known := view.Primary(replica.Of)
		if !known {
			continue
		}
		if of := slices.IndexFunc(list, func(n slot.Node) bool { return n.Addr() == primary.Addr() || n.ID != "" && n.ID == replica.Of }); of >= 0 {
			servers = append(servers, replica.Node)
			all = append(all, targets.Replica{Addr: replica.Addr(), Of: of})
		}
	}
	err = fanout.Each(ctx, servers, fanout.NoTimeout, func(ctx context.Context, _ int, replica slot.Node) error {
		return c.awaitReplica(ctx, replica)
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}

// awaitReplica waits until a replica reports that the cluster is up.
func (c *cluster) awaitReplica(ctx context.Context, node slot.Node) error {
	ctx, cancel := context.WithTimeout(ctx, replicaLimit)
	defer cancel()
	replica := c.Nodes.Beside(node)
	defer replica.Close()
	return until(ctx, fmt.Sprintf("the replica %s is not ready", node.Addr()), func(ctx context.Context) error {
		state, err := replica.ClusterInfo(ctx, 0)
		if err == nil && state["cluster_state"] != "ok" {
			err = fmt.Errorf("cluster_state:%s", state["cluster_state"])
		}
		return err
	})
}

// addReplicas starts the replicas of a new cluster and connects them to their
// primaries.
func (c *cluster) addReplicas(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, formLimit)
	defer cancel()
	all := slices.Clone(c.Nodes.List())
	for _, primary := range c.Nodes.List() {
		for range c.options.Replicas {
			replica, err := c.addReplica(ctx, primary)
			if err != nil {
				return fmt.Errorf("a replica of %s: %w", primary.Addr(), err)
			}
			all = append(all, replica)
		}
	}
	want := len(c.Nodes.List()) * c.options.Replicas
	return c.untilMet(ctx, "the replicas did not join", all, func(ctx context.Context) error {
		for i, node := range c.Nodes.List() {
			view, err := c.Nodes.View(ctx, i)
			if err != nil {
				return err
			}
			joined := 0
			for _, replica := range view.Replicas {
				if knows(view, replica.Of) {
					joined++
				}
			}
			if joined != want {
				return fmt.Errorf("node %s knows %d of %d replicas", node.Addr(), joined, want)
			}
		}
		return nil
	})
}

// addStandaloneReplicas starts the replicas of a server outside any cluster.
func (c *cluster) addStandaloneReplicas(ctx context.Context) error {
	if c.options.FirstOnly {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, formLimit)
	defer cancel()
	primary := c.Nodes.List()[0]
	for range c.options.Replicas {
		if _, err := c.addReplica(ctx, primary); err != nil {
			return fmt.Errorf("a replica of %s: %w", primary.Addr(), err)
		}
	}
	return nil
}

// awaitStream waits until a write to the only primary has reached its new replicas. After a diskless
// sync, Redis holds writes back until a replica's next acknowledgement, which may take a second.
// One node is ready so soon that WAIT would stall in the measurement.
func (c *cluster) awaitStream(ctx context.Context) error {
	replicas := c.LaunchedReplicas(0)
	if len(replicas) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, formLimit)
	defer cancel()
	const key = "slotbench:launch"
	if _, refused := c.Nodes.Do(ctx, 0, "SET", key, ""); refused == nil { // the user's options may forbid writes
		if _, err := c.Nodes.Do(ctx, 0, "DEL", key); err != nil {
			return err
		}
	}
	primary, err := c.Nodes.Info(ctx, 0)
	if err != nil {
		return err
	}
	return fanout.Each(ctx, replicas, fanout.NoTimeout, func(ctx context.Context, _ int, node slot.Node) error {
		replica := c.Nodes.Beside(node)
		defer replica.Close()
		return until(ctx, "the replica "+node.Addr()+" gets no writes", func(ctx context.Context) error {
			const offset = "master_repl_offset"
			info, err := replica.Info(ctx, 0)
			if err == nil && info.Int(offset) < primary.Int(offset) {
				err = fmt.Errorf("its offset is %s of %s", info[offset], primary[offset])
			}
			return err
		})
	})
}

// addReplica starts a replica, and returns when it is connected to its primary.
func (c *cluster) addReplica(ctx context.Context, primary slot.Node) (slot.Node, error) {
	node, err := c.start(ctx)
	if err != nil {
		return slot.Node{}, err
	}
	replica := c.Nodes.Beside(node)
	defer replica.Close()
	if node.ID, err = c.replicate(ctx, replica, primary); err != nil {
		return slot.Node{}, err
	}
	if err := until(ctx, "it is not replicating from its primary", replica.CheckLink); err != nil {
		return slot.Node{}, err
	}
	c.mu.Lock()
	c.launchedReplicas = append(c.launchedReplicas, clusternodes.Replica{Node: node, Of: primary.ID})
	c.mu.Unlock()
	return node, c.setServing(ctx, replica, 0)
}

// replicate makes a new server the replica of a primary. It returns the server's id in the cluster, if there is one.
func (c *cluster) replicate(ctx context.Context, replica *nodes.Nodes, primary slot.Node) (id string, err error) {
	if !c.options.isCluster() {
		_, err = replica.Do(ctx, 0, "REPLICAOF", primary.Host, primary.Port)
		return "", err
	}
	if _, err := replica.Do(ctx, 0, "CLUSTER", "MEET", primary.Host, primary.Port); err != nil {
		return "", err
	}
	node := replica.List()[0]
	if node.ID, err = replica.LearnID(ctx, 0); err != nil {
		return "", err
	}
	return node.ID, c.untilMet(ctx, "it has not discovered its primary", []slot.Node{node, primary}, func(ctx context.Context) error {
		_, err := replica.Do(ctx, 0, "CLUSTER", "REPLICATE", primary.ID)
		return err
	})
}

// LaunchedReplicas returns the servers that were launched as replicas of a node, in that
// order, whatever their roles are now.
func (c *cluster) LaunchedReplicas(node int) (servers []slot.Node) {
	list := c.Nodes.List()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, replica := range c.launchedReplicas {
		if node < len(list) && replica.Of == list[node].ID {
			servers = append(servers, replica.Node)
		}
	}
	return servers
}

// SignalReplica is Signal for one of the LaunchedReplicas.
func (c *cluster) SignalReplica(ctx context.Context, replica slot.Node, signal targets.Signal) error {
	return c.Processes.Signal(ctx, replica.Addr(), signal)
}

// StartReplica is Start for one of the LaunchedReplicas.
func (c *cluster) StartReplica(ctx context.Context, replica slot.Node) error {
	one := c.Nodes.Beside(replica)
	defer one.Close()
	if err := c.RestartAmong(ctx, one, 0); err != nil {
		return err
	}
	if !c.options.isCluster() { // only a cluster's node remembers its primary
		_, err := c.replicate(ctx, one, c.Nodes.List()[0])
		return err
	}
	return c.setServing(ctx, one, 0)
}

// Standby returns the statistics of the replicas, which may become primaries.
// It leaves out the replicas that do not answer, and returns an error that
// names them.
func (c *cluster) Standby(ctx context.Context) ([]serverinfo.Stats, error) {
	replicas, err := c.replicas(ctx)
	if err != nil {
		return nil, err
	}
	return c.StatsOf(ctx, replicas)
}

// replicas returns the addresses of all replicas of the cluster or of the
// single server.
func (c *cluster) replicas(ctx context.Context) ([]slot.Node, error) {
	var found []slot.Node
	if c.Nodes.Access().Cluster {
		view, err := c.Nodes.FirstView(ctx)
		for _, replica := range view.Replicas {
			found = append(found, replica.Node)
		}
		return found, err
	}
	info, err := c.Nodes.Info(ctx, c.Nodes.Alone())
	if err != nil {
		return nil, err
	}
	return info.Replicas(), nil
}
