package store

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// heldPages returns the number of pages in chunks that may be backed by
// physical memory.
func (a *Arena) heldPages() (n uint32) {
	for i := range a.shards {
		held, _ := a.shards[i].held()
		n += held + (a.shards[i].used+a.shards[i].dirty)/(pageBytes/unitBytes)
	}
	return n
}

// zeros provides the values of keys.
var zeros [1 << 20]byte

// fill stores the given number of keys. The i-th value has size(i) bytes.
func fill(a *Arena, keys int, size func(i int) int) {
	for i := range keys {
		key := fmt.Appendf(nil, "key:%012d", i)
		s := a.Count().Of(key)
		a.Lock(s, 0).Set(key, Entry{Type: String, Value: zeros[:size(i)]})
		a.Unlock(s)
	}
}

// TestReclaim deletes keys and changes the sizes of values. After Tidy, the
// Arena must not use much more memory than a new one with the same keys.
func TestReclaim(t *testing.T) {
	testkit.Long(t)
	random := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		name    string
		keys    int
		changes int
		size    func() int
	}{
		{"small", 150_000, 150_000, func() int { return random.IntN(200) }},
		{"mixed", 20_000, 40_000, func() int { return random.IntN(20_000) >> random.IntN(12) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			if raceEnabled { // use fewer keys, since the race detector is slow and a shard is small
				c.keys, c.changes = c.keys/8, c.changes/8
			}
			sizes := make([]int, c.keys)
			for i := range sizes {
				sizes[i] = c.size()
			}
			a := NewArena(slot.DefaultCount, 1)
			fill(a, c.keys, func(i int) int { return sizes[i] })
			compare := func(when string) {
				t.Helper()
				a.tidyAll()
				a.check(t)
				fresh := NewArena(slot.DefaultCount, 1)
				fill(fresh, c.keys, func(i int) int { return sizes[i] })
				for i, n := range sizes {
					if n == 0 {
						key := fmt.Sprintf("key:%012d", i)
						with(fresh, key, 0, func(table Table) { table.Delete([]byte(key)) })
					}
				}
				fresh.tidyAll()
				got, want := a.heldPages(), fresh.heldPages()
				t.Logf("%s: %d pages, a new Arena has %d: %.3f", when, got, want, float64(got)/float64(want))
				if float64(got) > 1.15*float64(want) {
					t.Errorf("%s: %d pages, want at most 1.15 times the %d of a new Arena", when, got, want)
				}
			}
			for range c.changes {
				i := random.IntN(c.keys)
				sizes[i] = 1 + c.size()
				key := fmt.Appendf(nil, "key:%012d", i)
				s := a.Count().Of(key)
				a.Lock(s, 0).Set(key, Entry{Type: String, Value: zeros[:sizes[i]]})
				a.Unlock(s)
			}
			compare("after changes of size")
			for i := range sizes {
				if random.IntN(2) == 0 {
					key := fmt.Sprintf("key:%012d", i)
					with(a, key, 0, func(table Table) { table.Delete([]byte(key)) })
					sizes[i] = 0
				}
			}
			compare("after half were deleted")
		})
	}
}
