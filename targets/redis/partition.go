package redis

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/launch"
)

var _ targets.Partitionable = (*cluster)(nil)

// noPartitions is the reason why connections between the nodes cannot be
// interrupted.
const noPartitions = "its nodes were not launched behind a proxy"

// proxyOptions returns the options of a server that others reach through a
// proxy. The server gets its own source address, by which the proxy identifies
// it. For servers before Redis 7.0, this is the only means of identification.
func proxyOptions(d *launch.Proxy) []string {
	port := strconv.Itoa(d.Port)
	return []string{
		"--bind-source-addr", d.Source, "--cluster-announce-ip", launch.Host,
		"--cluster-announce-port", port, "--cluster-announce-bus-port", strconv.Itoa(d.Bus),
		"--replica-announce-ip", launch.Host, "--replica-announce-port", port,
	}
}

// Partition separates the named nodes from all others until the caller calls
// heal.
func (c *cluster) Partition(ctx context.Context, named []int, along bool) (heal func(), err error) {
	if c.network == nil {
		return nil, fmt.Errorf("partition: %s: %w", noPartitions, targets.ErrUnsupported)
	}
	view, err := c.Nodes.FirstView(ctx)
	if err != nil {
		return nil, err
	}
	list := c.Nodes.List()
	var side []slot.Node
	for _, node := range named {
		if node < 0 || node >= len(list) {
			return nil, fmt.Errorf("partition: there is no node %d among %d", node, len(list))
		}
		side = append(side, list[node])
	}
	addrs := lists.Map(withReplicas(view, side, along), slot.Node.Addr)
	if err := c.network.Cut(addrs); err != nil {
		return nil, err
	}
	return c.network.Heal, nil
}

// withReplicas returns one side of a partition, including its replicas, as
// targets.Partitionable describes. Replicas that are already in side stay
// there.
func withReplicas(view clusternodes.View, side []slot.Node, along bool) []slot.Node {
	has := func(id string) bool {
		return slices.ContainsFunc(side, func(n slot.Node) bool { return n.ID == id })
	}
	here, all := 0, 0
	for _, p := range view.Primaries {
		if len(p.Owned) > 0 {
			all++
			if has(p.ID) {
				here++
			}
		}
	}
	whole := slices.Clone(side)
	for _, r := range view.Replicas {
		if !has(r.ID) && (along && has(r.Of) || !along && 2*here > all) {
			whole = append(whole, r.Node)
		}
	}
	return whole
}

// ProxyCost measures the delay of the proxy between the servers.
func (c *cluster) ProxyCost(ctx context.Context) (targets.ProxyCost, error) {
	if c.network == nil {
		return targets.ProxyCost{}, fmt.Errorf("proxy: %s: %w", noPartitions, targets.ErrUnsupported)
	}
	return c.network.Cost(ctx)
}

// onSameSide reports whether a partition leaves two nodes on the same side, so
// that they can still reach each other.
func (c *cluster) onSameSide(node, other slot.Node) bool {
	return c.network != nil && c.network.IsCut() && !c.network.Apart(node.Addr(), other.Addr())
}
