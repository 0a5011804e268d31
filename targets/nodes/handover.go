package nodes

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/known"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// noReplicas is the start of Valkey's error if its replicas do not acknowledge
// the change of a slot. The node gets the new owner later by gossip.
const noReplicas = "NOREPLICAS"

// handOver makes the destination the owner of open slots: first at the
// destination, then at the source, then at all other nodes. It is the only way
// in which a slot that moves key by key leaves its owner.
//
// The source deletes what it still has of a slot as soon as it hears of the new
// owner. So handOver first counts the keys at the source, and then checks that
// the source still has the slots open, which keeps clients from adding keys.
func (m *mover) handOver(ctx context.Context, moves []targets.Move) (failed int, err error) {
	from, to := m.nodes[moves[0].From], m.nodes[moves[0].To]
	left, err := m.countBoth(ctx, moves)
	if err != nil {
		return 0, err
	}
	view, atOnce := m.awaitOthers(ctx, moves) // as late as possible, since another tool may begin at any moment
	if !atOnce {
		if left, err = m.countBoth(ctx, moves); err != nil {
			return 0, err
		}
		if view, err = from.view(ctx); err != nil {
			return 0, err
		}
	}
	if failed, err := checkUnmoved(from, view, moves, to.ID); err != nil {
		return failed, err
	}
	for i, keys := range left {
		if keys > 0 {
			return i, fmt.Errorf("%s still holds %d keys of the slot", from.Addr(), keys)
		}
	}
	m.takeover = time.Now()
	undo, err := m.releaseLastSlot(ctx, moves[0])
	if err != nil {
		return 0, err
	}
	if failed, err := to.setSlots(ctx, moves, "NODE", to.ID); err != nil {
		if IsErrorReply(err) { // otherwise the destination may have taken the slot
			undo()
		}
		return failed, err
	}
	m.owned[moves[0].From] -= len(moves)
	m.owned[moves[0].To] += len(moves)
	return m.announce(ctx, moves)
}

// countBoth returns the keys left at the source. It asks the destination too, to notice a restart.
func (m *mover) countBoth(ctx context.Context, moves []targets.Move) (left []int64, err error) {
	if left, err = m.count(ctx, m.nodes[moves[0].From], moves); err != nil {
		return nil, err
	}
	_, err = m.count(ctx, m.nodes[moves[0].To], moves[:1])
	return left, err
}

// count returns the number of keys that a node holds in the slots of moves, in
// all databases. It fails if the node has restarted since it was last counted:
// connections are renewed silently, and an empty node looks like a finished one.
func (m *mover) count(ctx context.Context, n node, moves []targets.Move) ([]int64, error) {
	now, err := n.inventory(ctx, Batch{Moves: moves}.slots())
	if err != nil {
		return nil, err
	}
	before, errBefore := m.runIDs[n.ID].Get()
	after, errAfter := now.runID.Get()
	if errAfter == nil {
		m.runIDs[n.ID] = known.Is(after)
	}
	if errBefore == nil && errAfter == nil && before != after {
		return nil, fmt.Errorf("%s has restarted during the move, and has lost the keys that it had not saved", n.Addr())
	}
	return now.keys, nil
}

// announce tells the source and all other primaries that the destination owns
// slots.
func (m *mover) announce(ctx context.Context, moves []targets.Move) (failed int, err error) {
	tell := func(n node) (failed int, err error) {
		m.awaitClaims(ctx, n, moves)
		failed, err = n.setSlots(ctx, moves, "NODE", m.nodes[moves[0].To].ID)
		if err != nil && !isRefusal(err, noReplicas) && !n.isReplica(ctx) {
			return failed, err
		}
		return 0, nil
	}
	if failed, err := tell(m.nodes[moves[0].From]); err != nil {
		return failed, err
	}
	return 0, fanout.Each(ctx, m.others(moves[0]), fanout.NoTimeout, func(_ context.Context, _ int, n node) error {
		_, err := tell(n)
		return err
	})
}

// others returns the primaries that are neither source nor destination of a
// move. It leaves out replicas, because they refuse SETSLOT and get the new
// owner from other nodes.
func (m *mover) others(move targets.Move) []node {
	var others []node
	for i, node := range m.nodes {
		if i != move.To && i != move.From && !node.passive && !node.gone {
			others = append(others, node)
		}
	}
	return others
}

// isReplica reports whether a node sees itself as a replica. Other nodes may
// still consider it a primary. A replica refuses to change slots, and gets
// their owners from other nodes.
func (n node) isReplica(ctx context.Context) bool {
	view, err := n.view(ctx)
	return err == nil && view.IsReplica()
}

// releaseLastSlot makes a node give up its last slot before the destination
// takes it. It does so only if the node must stay a primary. When a primary
// loses its last slot to another node, it becomes a replica of that node
// (cluster-allow-replica-migration), and so do its own replicas. A node that
// has already given up the slot has none to lose.
//
// The node has no keys left in the slot at that time. For a moment, no node
// serves the slot, until the destination becomes its owner.
//
// If the destination does not take the slot, the caller must call undo, which
// returns the slot to the node.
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
		_, _ = from.do(context.WithoutCancel(ctx), "CLUSTER", "ADDSLOTS", int(move.Slot)) // if this fails, close finds the slot without an owner
	}, nil
}

// isLast reports whether s is the only slot of the node that returned view.
func isLast(view View, s slot.Slot) bool {
	own, _ := view.Primary(view.Myself)
	return len(own.Owned) == 1 && own.Owned[0] == slot.Range{First: s, Last: s}
}
