package nodes

import (
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/known"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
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
func (m *mover) handOver(ctx context.Context, moving []*movingSlot) (failed int, err error) {
	moves := lists.Map(moving, func(p *movingSlot) targets.Move { return p.Move })
	from, to := m.nodes[moves[0].From], m.nodes[moves[0].To]
	now, err := m.examinePair(ctx, moves) // as late as possible, since another tool may begin at any moment
	if err != nil {
		return 0, err
	}
	if !m.seesNoOthers(moves[0], now.source, now.destination, map[openSlot]time.Time{}) {
		m.awaitOthers(ctx, moves)
		if now, err = m.examinePair(ctx, moves); err != nil {
			return 0, err
		}
	}
	if failed, err := checkUnmoved(from, now.source, moves, to.ID); err != nil {
		return failed, err
	}
	for i, keys := range now.left {
		if keys > 0 {
			return i, fmt.Errorf("%s still holds %d keys of the slot", from.Addr(), keys)
		}
	}
	m.takeover = time.Now()
	undo, err := m.release(ctx, moves)
	if err != nil {
		return 0, err
	}
	if failed, err := m.take(ctx, moves); err != nil {
		if IsErrorReply(err) { // otherwise the destination may have taken the slot
			undo()
		}
		return failed, err
	}
	for _, p := range moving {
		m.all.arrivals.note(p.Move, p.keys)
	}
	m.owned[moves[0].From] -= len(moves)
	m.owned[moves[0].To] += len(moves)
	return m.announce(ctx, moves)
}

// pairState is what the two nodes of some moves say just before a handover.
type pairState struct {
	source, destination clusternodes.View
	left                []int64 // the keys that the source still has in each slot
}

// examinePair asks the destination, and then the source. Each takes one round trip.
func (m *mover) examinePair(ctx context.Context, moves []targets.Move) (now pairState, err error) {
	if _, now.destination, err = m.countAndView(ctx, m.nodes[moves[0].To], nil); err != nil { // to notice a restart
		return now, err
	}
	now.left, now.source, err = m.countAndView(ctx, m.nodes[moves[0].From], moves)
	return now, err
}

// countAndView is like count, and also returns the node's view from after the count.
func (m *mover) countAndView(ctx context.Context, n node, moves []targets.Move) ([]int64, clusternodes.View, error) {
	now, err := m.inventory(ctx, n, moves, []any{"CLUSTER", "NODES"})
	if err != nil {
		return nil, clusternodes.View{}, err
	}
	view, err := n.viewIn(now.later[0])
	return now.keys, view, err
}

// count returns the number of keys that a node holds in the slots of moves, in all databases.
func (m *mover) count(ctx context.Context, n node, moves []targets.Move) ([]int64, error) {
	now, err := m.inventory(ctx, n, moves)
	return now.keys, err
}

// inventory is node.inventory, but fails if the node has restarted since it was last counted:
// connections are renewed silently, and an empty node looks like a finished one.
func (m *mover) inventory(ctx context.Context, n node, moves []targets.Move, further ...[]any) (inventory, error) {
	now, err := n.inventory(ctx, Batch{Moves: moves}.slots(), further...)
	if err != nil {
		return inventory{}, err
	}
	before, errBefore := m.runIDs[n.ID].Get()
	after, errAfter := now.runID.Get()
	if errAfter == nil {
		m.runIDs[n.ID] = known.Is(after)
	}
	if errBefore == nil && errAfter == nil && before != after {
		return inventory{}, fmt.Errorf("%s has restarted during the move, and has lost the keys that it had not saved", n.Addr())
	}
	return now, nil
}

// announce tells the source and all other primaries that the destination owns
// slots.
func (m *mover) announce(ctx context.Context, moves []targets.Move) (failed int, err error) {
	tell := func(n node) (failed int, err error) {
		failed, err = n.setSlots(ctx, moves, "NODE", m.nodes[moves[0].To].ID)
		if err != nil && !isRefusal(err, noReplicas) && !n.isReplica(ctx) {
			return failed, err
		}
		return 0, nil
	}
	if failed, err := tell(m.nodes[moves[0].From]); err != nil {
		return failed, err
	}
	if m.guard.mayBeMarked(moves[0].Slot) { // gossip clears the mark at the others, and our command would not
		return 0, nil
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

// release makes a source give up slots before the destination takes them, in the two cases that
// need that order. The source has no keys left in them. For a moment, no node serves them.
//
//   - It is the last slot of a node that must stay a primary. When a primary loses its last slot to
//     another node, it becomes a replica of that node (cluster-allow-replica-migration), and so do
//     its own replicas. A node that has already given up the slot has none to lose.
//   - The destination may have marked the slots (marks.go), so the source's last claims must arrive
//     before it takes them. If they are its last, it stays a primary in any case: as a replica, it
//     would leave the slots without an owner at all nodes.
//
// If the destination does not take the slots, the caller must call undo, which
// returns them to the node.
func (m *mover) release(ctx context.Context, moves []targets.Move) (undo func(), err error) {
	undo = func() {}
	first := moves[0]
	from := m.nodes[first.From]
	marked := m.guard.mayBeMarked(first.Slot)
	if !marked && (!m.how.KeepPrimary || m.owned[first.From] > 1) {
		return undo, nil
	}
	view, err := from.view(ctx)
	if err != nil {
		return undo, err
	}
	switch {
	case areLast(view, moves):
		undo, err = m.giveUpLast(ctx, from, view, moves)
	case marked:
		_, err = from.setSlots(ctx, moves, "NODE", m.nodes[first.To].ID) // after a failure, close finds them without an owner
	}
	if err == nil && marked {
		err = m.guard.awaitClaims(ctx, first)
	}
	return undo, err
}

// giveUpLast makes a node and its replicas give up the node's last slots.
func (m *mover) giveUpLast(ctx context.Context, from node, view clusternodes.View, moves []targets.Move) (undo func(), err error) {
	withSlots := func(subcommand string) []any {
		return append([]any{"CLUSTER", subcommand}, lists.Map(moves, func(move targets.Move) any { return int(move.Slot) })...)
	}
	for _, replica := range view.Replicas {
		if replica.Of == from.ID {
			_, _ = m.all.Ask(ctx, replica.Node, withSlots("DELSLOTS")...) // if the replica does not answer, it gets the change later by gossip
		}
	}
	_, err = from.do(ctx, withSlots("DELSLOTS")...)
	return func() {
		_, _ = from.do(context.WithoutCancel(ctx), withSlots("ADDSLOTS")...) // if this fails, close finds the slots without an owner
	}, err
}

// areLast reports whether the slots of moves are the only ones of the node that returned view.
func areLast(view clusternodes.View, moves []targets.Move) bool {
	own, _ := view.Primary(view.Myself)
	return slices.Equal(own.Owned, slot.Ranges(Batch{Moves: moves}.slots()))
}
