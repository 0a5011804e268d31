package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

var _ targets.Replacer = (*cluster)(nil)

// ReplaceNode implements targets.Replacer.
func (c *cluster) ReplaceNode(ctx context.Context, node int) error {
	if err := c.CheckResizable(); err != nil {
		return fmt.Errorf("replace a node: %w", err)
	}
	list := c.Nodes.List()
	if node < 0 || node >= len(list) {
		return fmt.Errorf("replace a node: there is no node %d among %d", node, len(list))
	}
	dead := list[node]
	var view clusternodes.View
	err := until(ctx, "no replica took over from "+dead.Addr(), func(ctx context.Context) (err error) {
		if err := c.checkViews(ctx, "the failover", func(v clusternodes.View) bool { return isReplaced(v, dead.ID) }); err != nil {
			return err
		}
		view, err = c.Nodes.FirstView(ctx)
		return err
	})
	if err != nil {
		return err
	}
	if err := errors.Join(c.Nodes.Forget(node), c.endAndForget(ctx, view, dead, []slot.Node{dead})); err != nil {
		return err
	}
	if _, err := c.Topology(ctx); err != nil { // adds the new primary to the list
		return err
	}
	primary, found := leastCopied(view)
	if !found {
		return errors.New("replace a node: no primary has slots")
	}
	if _, err := c.addReplica(ctx, primary); err != nil {
		return fmt.Errorf("a replica of %s: %w", primary.Addr(), err)
	}
	return until(ctx, "the replacement of "+dead.Addr(), func(ctx context.Context) error {
		return c.checkViews(ctx, "it", func(v clusternodes.View) bool {
			_, listed := v.Statuses[dead.ID]
			return !listed && len(v.Replicas) > len(view.Replicas)
		})
	})
}

// isReplaced reports whether a view shows a dead node without slots, and without
// replicas, which could not forget it.
func isReplaced(view clusternodes.View, id string) bool {
	owns := func(p clusternodes.Primary) bool { return p.ID == id && len(p.Owned) > 0 }
	follows := func(r clusternodes.Replica) bool { return r.Of == id }
	return !slices.ContainsFunc(slices.Concat(view.Primaries, view.Failed), owns) && !slices.ContainsFunc(view.Replicas, follows)
}

// leastCopied returns the primary with the fewest replicas, of those that own slots.
func leastCopied(view clusternodes.View) (primary slot.Node, found bool) {
	replicas := map[string]int{}
	for _, r := range view.Replicas {
		replicas[r.Of]++
	}
	for _, p := range view.Primaries {
		if len(p.Owned) > 0 && (!found || replicas[p.ID] < replicas[primary.ID]) {
			primary = p.Node
			found = true
		}
	}
	return primary, found
}
