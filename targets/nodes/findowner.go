package nodes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
)

// findOwner asks both nodes whether the slots of a batch have moved. It also
// returns a text on their location for an error message. A source may report a
// failure although it has given up the slots. The destination then has them, or
// will soon take them.
func (r *rangeMigration) findOwner(ctx context.Context, b Batch, task string) (moved bool, where string) {
	err := settle(context.WithoutCancel(ctx), cmp.Or(r.patience, settleLimit), func(ctx context.Context) (err error) {
		moved, err = r.hasMoved(ctx, b)
		return err
	})
	switch {
	case err != nil:
		return false, fmt.Sprintf("and the owner of the slots is not certain: %v.\n%s", err, r.by.ManualCommands(b, task))
	case moved:
		return true, "but the slots have moved; what was written to their old node meanwhile may be lost"
	}
	return false, "the slots stay where they were"
}

// hasMoved reports whether the destination owns all slots of a batch. It
// returns an error if the two nodes disagree or one does not answer.
func (r *rangeMigration) hasMoved(ctx context.Context, b Batch) (bool, error) {
	from, to := r.nodes[b.From], r.nodes[b.To]
	// Ask the destination first. If it has not begun to take the slots by
	// now, it will not do so later.
	tasks, err := to.atomicMigrations(ctx)
	if err != nil {
		return false, err
	}
	theirs, err := to.view(ctx)
	if err != nil {
		return false, err
	}
	own, err := from.view(ctx)
	if err != nil {
		return false, err
	}
	owner := theirs.Owner(b.Moves[0].Slot)
	for _, move := range b.Moves {
		s := move.Slot
		if slices.ContainsFunc(tasks, func(t Transit) bool { return t.Holds(s) && t.To == to.ID }) {
			return false, fmt.Errorf("%s still imports slot %d", to.Addr(), s)
		}
		if a, b := own.Owner(s), theirs.Owner(s); a != b || b != owner || owner != from.ID && owner != to.ID {
			return false, fmt.Errorf("slot %d belongs to %q for %s, and to %q for %s", s, a, from.Addr(), b, to.Addr())
		}
	}
	return owner == to.ID, nil
}
