package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// AddNode launches a primary without slots and without replicas. It returns the
// new node's index when all nodes list it.
func (c *cluster) AddNode(ctx context.Context) (int, error) {
	if err := c.CheckResizable(); err != nil {
		return 0, fmt.Errorf("add a node: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, joinLimit)
	defer cancel()
	node, err := c.start(ctx)
	if err != nil {
		return 0, err
	}
	joining := c.Nodes.Beside(node)
	defer joining.Close()
	node.ID, err = joining.LearnID(ctx, 0)
	if err == nil {
		err = until(ctx, "add node "+node.Addr(), func(ctx context.Context) error { return c.join(ctx, joining, node) })
	}
	if err == nil {
		err = c.setServing(ctx, joining, 0)
	}
	if err != nil {
		return 0, errors.Join(err, c.Processes.Remove(node.Addr()))
	}
	return c.Nodes.Add(node), nil
}

// AddReplica launches a replica of a node. It returns when all primaries list it as one.
func (c *cluster) AddReplica(ctx context.Context, node int) error {
	ctx, cancel := context.WithTimeout(ctx, joinLimit)
	defer cancel()
	primaries := c.Nodes.List()
	replica, err := c.addReplica(ctx, primaries[node])
	if err != nil {
		return fmt.Errorf("a replica of %s: %w", primaries[node].Addr(), err)
	}
	return c.untilMet(ctx, "the replica did not join", append(slices.Clone(primaries), replica), func(ctx context.Context) error {
		return c.checkViews(ctx, "it", func(v clusternodes.View) bool {
			_, listed := v.Replica(replica.ID)
			return listed
		})
	})
}

// join connects a node with the nodes that do not list it yet. It returns an
// error until all nodes list the new node and it is serving requests.
func (c *cluster) join(ctx context.Context, joining *nodes.Nodes, node slot.Node) error {
	unaware := 0
	for i, known := range c.Nodes.List() {
		view, err := c.Nodes.View(ctx, i)
		if err != nil {
			continue // this node is down, and will learn of the new node by gossip
		}
		if !knows(view, node.ID) {
			unaware++
			if _, err := joining.Do(ctx, 0, "CLUSTER", "MEET", known.Host, known.Port); err != nil {
				return err
			}
		}
	}
	if unaware > 0 {
		return fmt.Errorf("%d nodes do not know it yet", unaware)
	}
	return checkServes(ctx, joining)
}

// knows reports whether a view lists a primary with the given id.
func knows(view clusternodes.View, id string) bool {
	_, known := view.Primary(id)
	return known
}

// RemoveNode stops a launched node and its replicas, and removes them from the
// other nodes' lists. It returns an error if the node owns slots.
func (c *cluster) RemoveNode(ctx context.Context, node int) error {
	if err := c.CheckResizable(); err != nil {
		return fmt.Errorf("remove a node: %w", err)
	}
	topology, err := c.Topology(ctx)
	if err != nil {
		return err
	}
	if node < 0 || node >= len(topology.Nodes) {
		return fmt.Errorf("remove a node: there is no node %d among %d", node, len(topology.Nodes))
	}
	removed := topology.Nodes[node]
	if owned := topology.Slots(node); owned > 0 {
		return fmt.Errorf("remove node %s: it owns %d slots: migrate them first", removed.Addr(), owned)
	}
	view, err := c.Nodes.FirstView(ctx)
	if err != nil {
		return err
	}
	leaving := []slot.Node{removed}
	for _, replica := range view.Replicas {
		if replica.Of == removed.ID {
			leaving = append(leaving, replica.Node)
		}
	}
	errs := []error{c.Nodes.Forget(node)}
	for _, leaver := range leaving {
		errs = append(errs, c.endAndForget(ctx, view, leaver, leaving))
	}
	return errors.Join(errs...)
}

// endAndForget stops a node, and makes all remaining nodes forget it.
func (c *cluster) endAndForget(ctx context.Context, view clusternodes.View, leaver slot.Node, leaving []slot.Node) error {
	err := c.Processes.Remove(leaver.Addr()) // stop it first, because a running node would add itself again
	for _, node := range view.Servers() {
		if slices.ContainsFunc(leaving, func(n slot.Node) bool { return n.ID == node.ID }) {
			continue
		}
		_, forgetErr := c.Nodes.Ask(ctx, node, "CLUSTER", "FORGET", leaver.ID)
		if forgetErr != nil && !strings.Contains(forgetErr.Error(), "Unknown node") {
			err = errors.Join(err, forgetErr)
		}
	}
	return err
}
