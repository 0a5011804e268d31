package nodes

import (
	"context"

	"slotbench/internal/slot"
	"slotbench/targets"
)

// releaseLastSlot makes a node give up its last slot before the destination
// takes it. It does so only if the node must stay a primary. When a primary
// loses its last slot to another node, it becomes a replica of that node
// (cluster-allow-replica-migration), and so do its own replicas. After it has
// given up the slot by itself, it has no slot to lose.
//
// The node has no keys left in the slot at that time. For a moment, no node
// serves the slot, until the destination becomes its owner.
//
// If the destination does not take the slot, the caller must call undo, which
// gives the slot to the node again.
func (m *mover) releaseLastSlot(ctx context.Context, move targets.Move) (undo func(), err error) {
	nothing := func() {}
	from := m.nodes[move.From]
	if !m.how.KeepPrimary || m.owned[move.From] > 1 {
		return nothing, nil
	}
	view, err := from.view(ctx)
	if err != nil {
		return nothing, err
	}
	if !isLast(view, move.Slot) {
		return nothing, nil
	}
	for _, replica := range view.Replicas {
		if replica.Of == from.ID {
			_, _ = m.all.Ask(ctx, replica.Node, "CLUSTER", "DELSLOTS", int(move.Slot)) // if the replica does not answer, it gets the change later by gossip
		}
	}
	if _, err := from.do(ctx, "CLUSTER", "DELSLOTS", int(move.Slot)); err != nil {
		return nothing, err
	}
	return func() {
		_, _ = from.do(context.WithoutCancel(ctx), "CLUSTER", "ADDSLOTS", int(move.Slot)) // if this fails, tryClose finds the slot without an owner
	}, nil
}

// isLast reports whether s is the only slot of the node that returned view.
func isLast(view View, s slot.Slot) bool {
	own, _ := view.Primary(view.Myself)
	return len(own.Owned) == 1 && own.Owned[0] == slot.Range{First: s, Last: s}
}
