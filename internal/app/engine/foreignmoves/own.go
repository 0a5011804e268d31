package foreignmoves

import (
	"sync/atomic"

	"slotbench/internal/redis/slot"
)

// ownSlots tells for each slot whether the run itself moves it, so that its moves and redirects are
// no sign of a migration by others. Any goroutine may read and change it.
type ownSlots []atomic.Bool

func (o ownSlots) has(s slot.Slot) bool { return o[s].Load() }

func (o ownSlots) hasAny() bool {
	for s := range o {
		if o[s].Load() {
			return true
		}
	}
	return false
}

func (o ownSlots) set(slots []slot.Slot, isOwn bool) {
	for _, s := range slots {
		o[s].Store(isOwn)
	}
}

// Claim makes the Watch ignore slots that the run is about to move. It may be called at any time,
// and on a nil Watch.
func (w *Watch) Claim(slots []slot.Slot) {
	if w != nil {
		w.history.own.set(slots, true)
	}
}

// Release undoes Claim. A move that ended less than SeenWithin ago may then be taken for that of others.
func (w *Watch) Release(slots []slot.Slot) {
	if w != nil {
		w.history.own.set(slots, false)
	}
}

// SeenWithin is the time after which the readings have shown a change of owners.
const SeenWithin = viewLag + idleInterval
