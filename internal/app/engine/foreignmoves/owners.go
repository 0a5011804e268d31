package foreignmoves

import (
	"slices"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
)

// move is a slot's change of owner.
type move struct {
	slot     slot.Slot
	from, to *clusternodes.Primary
}

// owners follows the owners of the slots from one view to the next.
type owners struct {
	bySlot  [slot.DefaultCount]*clusternodes.Primary // a slot that a view lacks keeps its last owner
	last    *clusternodes.View
	changed []Change // without their times, until a Watch takes them
	// onlyKeyByKey says that the servers cannot move several slots at once.
	onlyKeyByKey bool
}

// update returns the slots that have migrated since the last view.
func (o *owners) update(view *clusternodes.View) (moves []move) {
	for i := range view.Primaries {
		to := &view.Primaries[i]
		for s := range slot.In(to.Owned) {
			if from := o.bySlot[s]; from != nil && from.ID != to.ID {
				failover := o.isFailover(from, to, view)
				if !failover {
					moves = append(moves, move{s, from, to})
				}
				o.changed = withChange(o.changed, s, from.Node, to.Node, failover)
			}
			o.bySlot[s] = to
		}
	}
	o.last = view
	return moves
}

// isFailover reports whether a node has taken another's place: it had no slots, and the other
// has none left. An atomic migration can do that too, but only between two living primaries.
// That the old owner now replicates the new one proves nothing, since an emptied primary does so.
func (o *owners) isFailover(from, to *clusternodes.Primary, now *clusternodes.View) bool {
	successor, wasPrimary := o.last.Primary(to.ID)
	if old, _ := now.Primary(from.ID); len(old.Owned) > 0 || len(successor.Owned) > 0 {
		return false
	}
	failed := slices.ContainsFunc(now.Failed, func(p clusternodes.Primary) bool { return p.ID == from.ID })
	return !wasPrimary || failed || o.onlyKeyByKey // gossip may list a new replica as a primary for seconds
}
