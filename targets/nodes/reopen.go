package nodes

import (
	"context"

	"slotbench/targets"
)

// reopen opens all half-moved slots of a pair of nodes again, in one write to each, once a
// replica has replaced one of the two. That node knows of no open slot, so its clients miss
// the keys that have left, and create them again.
//
// Each slot is later reopened on its own as well, so reopen only saves time, and ignores errors.
// It reports whether it may have changed anything.
func (m *mover) reopen(ctx context.Context, all []*unfinished, pair [2]string, source, destination side) bool {
	now := [2]string{source.id(), destination.id()}
	var moves []targets.Move
	for _, u := range all {
		intact := source.view.Open[u.Slot] == destination.id() && destination.view.Open[u.Slot] == source.id()
		if !intact && u.reopened != now && !u.over && [2]string{u.source, u.destination} == pair {
			u.reopened = now
			moves = append(moves, targets.Move{Slot: u.Slot})
		}
	}
	if len(moves) < 2 {
		return false
	}
	from, to := m.nodes[source.node], m.nodes[destination.node]
	arrived, err := to.countEverywhere(ctx, Batch{Moves: moves}.slots())
	if err != nil {
		return false
	}
	var importing, migrating []targets.Move
	for i, move := range moves {
		destination.keys = arrived[i]
		switch next, _, _ := nextRemedy(move.Slot, source, destination); {
		case destination.claims(move.Slot): // only then would the source's keys matter
		case next == finishMove:
			importing = append(importing, move)
			migrating = append(migrating, move)
		case next == tellOther && destination.hasImported(move.Slot):
			migrating = append(migrating, move)
		}
	}
	if len(importing) > 0 {
		_, err = to.setSlots(ctx, importing, "IMPORTING", from.ID)
	}
	if len(migrating) > 0 && err == nil {
		_, _ = from.setSlots(ctx, migrating, "MIGRATING", to.ID)
	}
	return len(migrating) > 0
}
