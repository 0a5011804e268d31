package nodes

import (
	"context"
	"fmt"
	"slices"

	"slotbench/internal/slot"
)

// AwaitSettled waits until each primary's own view of its slots agrees with the
// first node's view. It ignores primaries that do not answer.
//
// The views can differ after a failover. The old primary returns and still
// claims its old slots. The others see it as a primary without slots, until it
// becomes a replica a moment later.
func (n *Nodes) AwaitSettled(ctx context.Context) error {
	return settle(ctx, settleLimit, func(ctx context.Context) error {
		t, err := n.Topology(ctx)
		if err != nil {
			return err
		}
		for i, node := range t.Nodes {
			if node.Away {
				continue
			}
			if own, err := n.View(ctx, i); err == nil && !isSettled(own, t.Owned(i)) {
				return fmt.Errorf("node %s and others do not agree yet which slots it has: start again in a moment", node.Addr())
			}
		}
		return nil
	})
}

// isSettled reports whether a node sees itself as a primary with the given
// slots.
func isSettled(own View, slots []slot.Range) bool {
	return slices.ContainsFunc(own.Primaries, func(p Primary) bool { return p.ID == own.Myself && slices.Equal(p.Owned, slots) })
}
