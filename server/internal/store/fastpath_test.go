package store

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestFastTableFindsKeysElsewhere checks that a FastTable finds a key that is no longer
// in the cell where Prefetch saw it.
func TestFastTableFindsKeysElsewhere(t *testing.T) {
	const keys = 300 // all in one slot, so that some buckets have a chain
	a := NewArena(1024, 1)
	key := func(i int) []byte { return fmt.Appendf(nil, "{tag}%d", i) }
	s := a.Count().Of(key(0))
	table := a.Lock(s, 0)
	for i := range keys {
		table.Set(key(i), Entry{Type: String, Value: key(i)})
	}
	a.Unlock(s)
	for i := range 2 * keys { // the second half of these keys does not exist
		for cell := range uint8(bucketCells) {
			hint := Hint{Slot: s, Key: key(i), cell: cell}
			b, ok := a.TryLockFast(&hint)
			if !ok {
				t.Fatal("TryLockFast failed although the slot is not locked")
			}
			value, found, ok := b.Get(&hint, 0)
			if !ok || found != (i < keys) || found && string(value) != string(key(i)) {
				t.Errorf("Get(%s) with a hint for cell %d: unexpected result %q, found = %v", key(i), cell, value, found)
			}
			b.Unlock()
		}
	}
}

// TestApproximateBytes checks the number of bytes that Prefetch loads: the
// whole entry, but no more than prefetchBytes.
func TestApproximateBytes(t *testing.T) {
	a := NewArena(1024, 1)
	for _, n := range []int{0, 1, 100, 200, lengthShort, lengthShort + 1, 300, 70_000} {
		table := a.Lock(0, 0).(*table)
		table.Set([]byte("key"), Entry{Type: String, Value: []byte(strings.Repeat("v", n))})
		ref, _ := table.find([]byte("key"))
		e := table.shard.entry(ref)
		if about, size := e.approximateBytes(), min(e.layout().size(), prefetchBytes); about != size {
			t.Errorf("a value of %d bytes: approximateBytes returns %d, want %d", n, about, size)
		}
		a.Unlock(0)
	}
}

// TestStaleHintFindsNoOtherKey announces a lookup whose cell has meanwhile been
// emptied, or belongs to another key.
func TestStaleHintFindsNoOtherKey(t *testing.T) {
	a := NewArena(slot.MinCount, 1)
	hints := []Hint{{Key: []byte("a")}}
	table := a.Lock(0, 0)
	table.Set([]byte("a"), Entry{Type: String, Value: []byte("1")})
	table.Set([]byte("b"), Entry{Type: String, Value: []byte("2")})
	a.Unlock(0)
	a.Prefetch(hints)
	table = a.Lock(0, 0)
	defer a.Unlock(0)
	expect := func(key, want string) {
		t.Helper()
		table.Expect(&hints[0])
		e := Entry{Value: []byte("left over")}
		if found := table.Load([]byte(key), &e); found != (want != "") || string(e.Value) != want {
			t.Errorf("Load(%s) = %q, %v; want %q", key, e.Value, found, want)
		}
	}
	expect("a", "1")
	expect("b", "2")
	table.Delete([]byte("a"))
	expect("a", "")
	table.Clear()
	expect("a", "")
}
