package store

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestProvideAllocatesAhead adds keys, and calls Provide whenever a token
// arrives on a.Short(). The memory for new chunks must then always be ready.
func TestProvideAllocatesAhead(t *testing.T) {
	a := NewArena(slot.MinCount, 1)
	s := &a.shards[0]
	value := make([]byte, 1000)
	chunks, most := len(s.chunks), uint32(0)
	for i := 0; chunks < aheadPart+aheadPart/2; i++ {
		ahead := s.ahead
		key := fmt.Sprintf("{slot}%d", i)
		with(a, key, 0, func(table Table) { table.Set([]byte(key), Entry{Type: String, Value: value}) })
		if n := len(s.chunks); n > chunks {
			if chunks > s.hugeFromChunk() && ahead == 0 {
				t.Fatalf("chunk %d was not preallocated before its first use", n)
			}
			chunks = n
		}
		select {
		case <-a.Short():
			a.Provide()
		default:
		}
		most = max(most, s.ahead)
	}
	if want := uint32(2); most != want { // one chunk, and one more for the first aheadPart chunks
		t.Errorf("with %d chunks in use, at most %d were preallocated, want %d", chunks, most, want)
	}
	a.check(t)
	with(a, "{slot}", 0, func(table Table) { table.Clear() })
	a.tidyAll()
	a.check(t)
	if s.ahead != 0 {
		t.Errorf("an empty store has %d preallocated chunks, want 0", s.ahead)
	}
}
