package ranges

import (
	"slices"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// busyStore lets a command end in a slot before anybody gets its lock.
type busyStore struct {
	store.Store
	command func(slot.Slot)
}

func (b busyStore) Lock(s slot.Slot, nowMillis int64) store.Table {
	b.command(s)
	return b.Store.Lock(s, nowMillis)
}

func TestAWriteThatSawTheFormerOwnerFindsTheHold(t *testing.T) {
	flights, slots := new(command.Flights), []slot.Slot{3, 7}
	var heldBack []slot.Slot
	busy := busyStore{store.NewArena(slot.DefaultCount, 1), func(s slot.Slot) {
		if flights.Holds(s, nil) {
			heldBack = append(heldBack, s)
		}
	}}
	var s source
	s.moves = &Moves{config: Config{Store: busy, Flights: flights}}
	s.slots = slots
	flights.HoldSlots(slot.DefaultCount, slots)
	flights.HoldSlots(slot.DefaultCount, slots[1:]) // by the next migration
	s.release()
	if !slices.Equal(heldBack, slots) || flights.Holds(3, nil) || !flights.Holds(7, nil) {
		t.Errorf("writes to %v were held back, want %v; then only slot 7 must be held", heldBack, slots)
	}
}
