package nodes

import (
	"context"
	"errors"
	"fmt"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// A slot is open while it is marked as moving at one of its nodes. Other tools
// do not use slotbench's lock, and redis-cli checks for open slots only when it
// starts. If two tools move the same slot, keys may end up on a node that no
// client asks, or a node may delete keys because gossip names another owner for
// their slot. A mover therefore checks the slot at the source twice: before it
// opens the slot, and before it gives the slot to the destination.

// errTaken means that another tool is moving the slot.
var errTaken = errors.New("another tool is moving the slot")

// checkUnmoved checks by its view that the source still owns each slot and has it
// open towards the node with the given id. If the id is "", the slots must not
// be open. If a slot fails the check, checkUnmoved returns its index and an
// error.
func checkUnmoved(from node, view clusternodes.View, moves []targets.Move, towards string) (failed int, err error) {
	if view.IsReplica() {
		return 0, fmt.Errorf("%s has become a replica", from.Addr())
	}
	for i, move := range moves {
		if view.Owner(move.Slot) != from.ID || view.Open[move.Slot] != towards {
			return i, fmt.Errorf("%w, as %s says", errTaken, from.Addr())
		}
	}
	return 0, nil
}

// Timeouts for waiting while another tool has slots open at the source or the
// destination.
const (
	abandonedAfter = 5 * time.Second        // a slot that stays open for longer counts as abandoned
	othersLimit    = time.Minute            // longest wait for all slots together
	quietTime      = 500 * time.Millisecond // other moves are over once no slot has been open for this long; other tools open slots one at a time
)

// openSlot is a slot that is open at a node, towards another node.
type openSlot struct {
	at, peer string // ids
	slot     slot.Slot
}

// awaitOthers waits until nobody else moves slots from or to the two nodes of
// our moves. Abandoned slots do not count.
//
// A node that takes a slot gets a new epoch, and the claim with the highest
// epoch decides who owns a slot. Suppose that another tool is moving a
// different slot away from this node. The node still claims that slot, and its
// new epoch makes the claim win. The new owner of that slot then gives it up,
// and deletes its keys.
//
// The other tool would lose its slot in this way if our destination took a slot
// now. We would lose ours if our source took a slot from somebody else.
func (m *mover) awaitOthers(ctx context.Context, moves []targets.Move) {
	seen := map[openSlot]time.Time{}
	for begun := time.Now(); ctx.Err() == nil && time.Since(begun) < othersLimit; _ = await.Pause(ctx, settlePoll) {
		destination, err := m.nodes[moves[0].To].view(ctx)
		if err != nil {
			return // the next command to the node reports the error
		}
		source, err := m.nodes[moves[0].From].view(ctx)
		if err != nil || m.seesNoOthers(moves[0], source, destination, seen) {
			return
		}
	}
}

// seesNoOthers reports whether the views of a move's two nodes, and the earlier ones, show no other tool
// at work. seen holds the time at which each foreign slot was first found open, and gains the new ones.
func (m *mover) seesNoOthers(move targets.Move, source, destination clusternodes.View, seen map[openSlot]time.Time) bool {
	openNow := false
	now := shares{from: move.From, to: move.To}
	for side, view := range []clusternodes.View{source, destination} {
		own, _ := view.Primary(view.Myself)
		now.owned[side] = own.Owned
		for s, peer := range view.Open {
			one := openSlot{view.Myself, peer, s}
			if _, ours := m.shared.opened.Load(s); ours || m.all.isAbandoned(one) {
				continue
			}
			if seen[one].IsZero() {
				seen[one] = time.Now()
			}
			if time.Since(seen[one]) > abandonedAfter {
				m.all.markAbandoned(one)
			} else {
				openNow = true
			}
		}
	}
	movedSince := now.againstOurMoves(m.shares)
	m.shares = now
	return m.all.othersAreQuiet(openNow || movedSince)
}

// shares holds the slots that a source and a destination own, as each says itself.
type shares struct {
	from, to int
	owned    [2][]slot.Range
}

// againstOurMoves reports whether the source has gained a slot since an earlier
// look at the same nodes, or the destination has lost one. That shows another
// tool even if none of its slots was seen open, and an empty slot is open for
// only a moment.
func (now shares) againstOurMoves(before shares) bool {
	if now.from != before.from || now.to != before.to {
		return false
	}
	return !within(now.owned[0], before.owned[0]) || !within(before.owned[1], now.owned[1])
}

// within reports whether all slots of some ranges are in others. Both lists are
// as CLUSTER NODES has them: sorted, with neighbours joined.
func within(some, others []slot.Range) bool {
	for _, r := range some {
		for len(others) > 0 && others[0].Last < r.Last {
			others = others[1:]
		}
		if len(others) == 0 || others[0].First > r.First {
			return false
		}
	}
	return true
}

// othersAreQuiet reports whether quietTime has passed since another tool last
// moved a slot. The caller sets active if it has just seen such a move.
func (n *Nodes) othersAreQuiet(active bool) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if active {
		n.othersSeen = time.Now()
	}
	return time.Since(n.othersSeen) > quietTime
}

// isAbandoned reports whether a slot is known to be open although nobody moves
// it.
func (n *Nodes) isAbandoned(one openSlot) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.abandoned[one]
}

// markAbandoned records that a slot is open although nobody moves it.
func (n *Nodes) markAbandoned(one openSlot) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.abandoned[one] = true
}

// leaveSlot ends one side's part in a slot that another tool is moving, or has
// moved, to a third node. It sends that node the side's keys. The arguments third
// and owner are ids.
func (m *mover) leaveSlot(ctx context.Context, s slot.Slot, leaving side, third, owner string) error {
	holder := m.nodes[leaving.node]
	if leaving.keys == 0 && !leaving.hasOpen(s) {
		return nil
	}
	view, err := m.all.viewOf(ctx, third)
	if err != nil {
		return err
	}
	away := &movingSlot{Move: targets.Move{Slot: s, From: leaving.node, To: m.all.enlist(view)}}
	m.nodes = m.all.all()
	// A node can only send keys of a slot that it owns or imports.
	if err := holder.setSlot(ctx, s, "IMPORTING", owner); err != nil {
		return err
	}
	if err := m.expect(ctx, []targets.Move{away.Move}); err != nil {
		return err
	}
	if _, err := m.drain(ctx, []*movingSlot{away}); err != nil {
		return fmt.Errorf("%w to %s, and keys that had arrived at %s cannot follow: %w", errTaken, m.all.Name(third), holder.Addr(), err)
	}
	return holder.setSlot(ctx, s, "STABLE")
}
