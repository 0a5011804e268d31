package command

import (
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
)

// fullStore is a Store with one slot that cannot take more data.
type fullStore struct {
	store.Store
	full slot.Slot
}

func (s fullStore) Full(of slot.Slot, _ int64) bool { return of == s.full }

func TestFullSlotRefusesNewData(t *testing.T) {
	b := newTestContext(t, nil)
	b.expect("SET full 1", "+OK\r\n")
	b.Store = fullStore{b.Store, slot.Of([]byte("full"))}
	const refused = "-OOM command not allowed when used memory > 'maxmemory'.\r\n"
	b.expect("SET full 2", refused)
	b.expect("APPEND full 2", refused)
	b.expect("MSET other 1 full 2", refused)
	b.expect("SET other 1", "+OK\r\n")
	b.expect("GET full", "$1\r\n1\r\n")
	b.expect("EXPIRE full 10", ":1\r\n")
	b.expect("DEL full", ":1\r\n")
}
