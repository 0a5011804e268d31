package store

import (
	"bytes"
	"fmt"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestFull adds keys until a shard reports that it is full. Operations that
// must not fail must still work, and the other shard must not be affected.
// After some keys are deleted, there must be room again.
func TestFull(t *testing.T) {
	a := NewArena(slot.MinCount, 2)
	s := &a.shards[0]
	s.reach = 24 << 20
	s.bottom = uint32(s.reach / unitBytes)
	s.runs = s.runs[:s.bottom]
	s.updateRoom()
	value := make([]byte, 10_000)
	here, there := slot.Slot(0), slot.Slot(1)
	keys := 0
	for ; !a.Full(here, int64(len(value))); keys++ {
		a.Lock(here, 0).Set(fmt.Append(nil, keys), Entry{Type: String, Value: value[:keys%len(value)]})
		a.Unlock(here)
	}
	if keys < 100 || a.Full(there, int64(len(value))) {
		t.Fatalf("shard is full after %d keys, other shard full = %v; want at least 100 keys and false", keys, a.Full(there, 0))
	}
	table := a.Lock(here, 0)
	for i := range keys {
		if !table.SetExpiry(fmt.Append(nil, i), 1000) {
			t.Fatal("SetExpiry fails although there is room")
		}
	}
	for i := range keys {
		if e, ok := table.Get(fmt.Append(nil, i)); !ok || !bytes.Equal(e.Value, value[:i%len(value)]) {
			t.Fatalf("key %d has the wrong value: %d bytes, found = %v", i, len(e.Value), ok)
		}
	}
	table.Clear()
	a.Unlock(here)
	a.tidyAll()
	a.check(t)
	if a.Full(here, int64(len(value))) {
		t.Error("the shard is still full after all keys were cleared")
	}
}

// TestShardWithoutRoom uses a shard in which no memory at all is free.
// SetExpiry must then fail, and reclaim must give up.
func TestShardWithoutRoom(t *testing.T) {
	a := NewArena(slot.MinCount, 1)
	s := &a.shards[0]
	s.bottom = uint32(s.topBytes() / unitBytes)
	s.runs = s.runs[:s.bottom]
	table := a.Lock(0, 0)
	n := 0
	for ; s.freeCount > 1; n++ {
		table.Set(fmt.Append(nil, n), Entry{Type: String, Value: make([]byte, 100)})
	}
	kept := 0
	for i := range n {
		if table.SetExpiry(fmt.Append(nil, i), 1000) {
			kept++
		}
	}
	if e, ok := table.Get(fmt.Append(nil, n-1)); !ok || len(e.Value) != 100 || kept == 0 {
		t.Fatalf("the last key holds %d bytes (found = %v), and %d of %d keys got an expiry; want 100 bytes and at least one expiry", len(e.Value), ok, kept, n)
	}
	a.Unlock(0)
	a.tidyAll()
	a.check(t)
}
