package events

import (
	"slices"

	"slotbench/internal/app/engine/exposure"
	"slotbench/targets"
)

// Migrations returns the planned events that move slots.
func (t *Timeline) Migrations() (all []exposure.Migration) {
	for _, s := range t.steps {
		if len(s.Moves) > 0 {
			all = append(all, exposure.Migration{Moves: s.Moves, Strategy: s.MovesBy, Batch: s.Batch, Keep: s.Keep})
		}
	}
	return all
}

// MovedKeyByKey returns every move in which a slot was open.
func (t *Timeline) MovedKeyByKey() (moved []targets.Moved) {
	for _, s := range t.steps {
		if s.MovesBy == targets.KeyByKey {
			moved = append(moved, slices.Concat(s.Passes...)...)
		}
	}
	return moved
}
