package pushed

import (
	"context"
	"errors"
	"fmt"

	"slotbench/targets"
)

// Failover returns an error, because these clusters do not support it.
func (c *Cluster) Failover(context.Context, int) error {
	return fmt.Errorf("failover: %s: %w", noReplicas, targets.ErrUnsupported)
}

// AddNode launches a node and pushes a configuration in which the node owns no
// slots. It returns an error if a migration is running, because a new
// configuration would end it.
func (c *Cluster) AddNode(ctx context.Context) (int, error) {
	if err := c.CheckResizable(); err != nil {
		return 0, fmt.Errorf("add a node: %w", err)
	}
	c.pushing.Lock()
	defer c.pushing.Unlock()
	config, err := c.Configuration(ctx)
	if err == nil {
		err = c.checkNothingOpen(ctx)
	}
	if err != nil {
		return 0, fmt.Errorf("add a node: %w", err)
	}
	node, err := c.start(ctx)
	if err != nil {
		return 0, err
	}
	config.Topology.Nodes = c.List()
	return node, c.push(ctx, config, pushOrder(config))
}

// RemoveNode pushes a configuration that lacks the given node, and ends the
// node. It returns an error if the node owns slots.
func (c *Cluster) RemoveNode(ctx context.Context, node int) error {
	if err := c.CheckResizable(); err != nil {
		return fmt.Errorf("remove a node: %w", err)
	}
	addr, err := c.Addr(node)
	if err != nil {
		return fmt.Errorf("remove a node: %w", err)
	}
	c.pushing.Lock()
	defer c.pushing.Unlock()
	config, err := c.Configuration(ctx)
	if err != nil {
		return err
	}
	if owned := config.Topology.Slots(node); owned > 0 {
		return fmt.Errorf("remove node %s: it owns %d slots: migrate them first", addr, owned)
	}
	if err := c.checkNothingOpen(ctx); err != nil {
		return fmt.Errorf("remove node %s: %w", addr, err)
	}
	config.Topology.Nodes[node].Away = true
	return errors.Join(c.push(ctx, config, pushOrder(config)), c.Forget(node), c.Processes.Remove(addr))
}

// checkNothingOpen returns an error if a slot is moving, either by SETSLOT or
// by a configuration. A new configuration would end such a move.
func (c *Cluster) checkNothingOpen(ctx context.Context) error {
	for i := range c.List() {
		if c.Gone(i) {
			continue
		}
		view, err := c.View(ctx, i)
		if err != nil {
			return err
		}
		migrations, err := c.Migrations(ctx, i)
		if err != nil {
			return err
		}
		if len(view.Open) > 0 || len(migrations) > 0 {
			return errors.New("slots are migrating: wait until they have arrived")
		}
	}
	return nil
}
