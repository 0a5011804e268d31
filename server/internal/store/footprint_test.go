package store

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/slot"
)

func TestFootprint(t *testing.T) {
	a := NewArena(slot.DefaultCount, 2)
	empty := a.Footprint()
	const keys, valueBytes = 1000, 10_000
	fill := func(change func(table Table, key []byte)) {
		for i := range keys {
			key := fmt.Appendf(nil, "key%d", i)
			s := a.Count().Of(key)
			change(a.Lock(s, 1), key)
			a.Unlock(s)
		}
	}
	value := make([]byte, valueBytes)
	fill(func(table Table, key []byte) { table.Set(key, Entry{Type: String, Value: value}) })
	full := a.Footprint()
	if used := full.Used - empty.Used; used < keys*valueBytes || used > keys*valueBytes*3/2 {
		t.Errorf("%d bytes of values use %d bytes of memory, want 1 to 1.5 times as much", keys*valueBytes, used)
	}
	if full.Taken < full.Used {
		t.Errorf("Used = %d exceeds Taken = %d", full.Used, full.Taken)
	}
	fill(func(table Table, key []byte) { table.Delete(key) })
	if after := a.Footprint(); after.Used > empty.Used+keys*valueBytes/100 {
		t.Errorf("Used = %d after deleting all keys, want about the initial %d", after.Used, empty.Used)
	}
}

// TestClearedKeysAreCounted clears a slot with many keys and one with few.
// Clear must free the small slot itself, and leave only the large one to Tidy.
func TestClearedKeysAreCounted(t *testing.T) {
	a := NewArena(slot.DefaultCount, 1)
	const many = 5000
	for s, keys := range []int{many, clearAtOnce} {
		table := a.Lock(slot.Slot(s), 1)
		for i := range keys {
			table.Set(fmt.Appendf(nil, "key%d", i), Entry{Type: String})
		}
		table.Clear()
		a.Unlock(slot.Slot(s))
	}
	if f := a.Footprint(); f.Dead != many || f.Freed != 0 {
		t.Errorf("after Clear, Dead = %d and Freed = %d; want %d and 0", f.Dead, f.Freed, many)
	}
	for a.Tidy(1, 100) {
	}
	if f := a.Footprint(); f.Dead != 0 || f.Freed != many {
		t.Errorf("after Tidy, Dead = %d and Freed = %d; want 0 and %d", f.Dead, f.Freed, many)
	}
}
