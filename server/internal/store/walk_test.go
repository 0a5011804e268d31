package store

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestScanDeletesExpiredKeys scans a store in which half of the keys have
// expired. The scan must visit only the other half. It must delete the expired
// keys, unless the store retains them.
func TestScanDeletesExpiredKeys(t *testing.T) {
	const keys, endsAt, now = 20_000, 10, 11
	for _, retained := range []bool{true, false} {
		a := NewArena(slot.DefaultCount, 1)
		for i := range keys {
			key := fmt.Appendf(nil, "key%d", i)
			s := a.Count().Of(key)
			if i%10 != 0 { // most keys are in one slot, and the others in many
				s = 7
			}
			a.Lock(s, 1).Set(key, Entry{Type: String, ExpireAtMillis: int64(i%2) * endsAt})
			a.Unlock(s)
		}
		a.Retain(retained)
		seen := make(map[string]bool)
		for cursor, going := uint64(0), true; going; going = cursor != 0 {
			cursor = Scan(a, cursor, now, 100, func(key []byte, _ Entry) { seen[string(key)] = true })
		}
		if len(seen) != keys/2 {
			t.Errorf("retained %v: %d keys were seen, want %d", retained, len(seen), keys/2)
		}
		left, want := Keys(a), int64(keys/2)
		if retained {
			want = keys
		}
		if left != want || a.Expired() != keys-want {
			t.Errorf("retained %v: %d keys are left and %d have expired, want %d and %d", retained, left, a.Expired(), want, keys-want)
		}
	}
}
