package store

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestOneSlotGrowsAndShrinks adds many keys to a slot and removes them again.
// The table's buckets change from a single object to segments, and back.
func TestOneSlotGrowsAndShrinks(t *testing.T) {
	a := NewArena(slot.MinCount, 1)
	const keys = flatBuckets * bucketCells * 4
	key := func(i int) string { return fmt.Sprintf("{slot}%d", i) }
	check := func(n int) {
		t.Helper()
		a.check(t)
		with(a, key(0), 0, func(table Table) {
			for i := range keys {
				if e, ok := table.Peek([]byte(key(i))); ok != (i < n) || ok && string(e.Value) != key(i) {
					t.Fatalf("with %d keys, Peek(%s) returned the wrong result %q, %v", n, key(i), e.Value, ok)
				}
			}
		})
	}
	next := rand.New(rand.NewPCG(1, 1)).IntN(keys / 8)
	for i := range keys {
		with(a, key(i), 0, func(table Table) { table.Set([]byte(key(i)), Entry{Type: String, Value: []byte(key(i))}) })
		if i == next {
			check(i + 1)
			next += keys / 8
		}
	}
	check(keys)
	for i := keys - 1; i >= 0; i-- {
		with(a, key(i), 0, func(table Table) { table.Delete([]byte(key(i))) })
		if i%(keys/8) == 0 {
			a.tidyAll()
			check(i)
		}
	}
}

// TestClearOfALargeSlotIsLeftToTidy clears a slot. All keys must disappear at
// once, but their memory must be freed in several steps.
func TestClearOfALargeSlotIsLeftToTidy(t *testing.T) {
	a := NewArena(slot.MinCount, 1)
	const keys = 5000
	for i := range keys {
		key := fmt.Sprintf("{slot}%d", i)
		with(a, key, 0, func(table Table) { table.Set([]byte(key), Entry{Type: String, Value: make([]byte, i)}) })
	}
	with(a, "{slot}", 0, func(table Table) { table.Clear() })
	if got := a.Account(a.Count().Of([]byte("{slot}"))); got != (Account{}) {
		t.Fatalf("account after Clear = %+v, want zero", got)
	}
	steps := 0
	for a.Tidy(0, 100) {
		steps++
		if steps%10 == 0 {
			a.check(t)
		}
	}
	if steps < keys/200 {
		t.Errorf("%d keys were freed in only %d calls to Tidy with a limit of 100", keys, steps)
	}
	a.check(t)
	if s := &a.shards[0]; s.used != 0 || len(s.chunks) > 2 {
		t.Errorf("%d units and %d chunks remain after Tidy, want 0 and at most 2", s.used, len(s.chunks))
	}
}

// TestConcurrentUse changes keys in the same slots from several goroutines,
// while others call Tidy, Expire and Prefetch. The race detector can find
// unsynchronised accesses. In the end, each goroutine must find the last values
// that it has set.
func TestConcurrentUse(t *testing.T) {
	a := NewArena(slot.MinCount, 4)
	const writers, keys = 4, 200
	steps := 20_000
	if testing.Short() {
		steps = 5_000
	}
	var done atomic.Bool
	var work, chores sync.WaitGroup
	for w := range writers {
		work.Go(func() {
			random := rand.New(rand.NewPCG(1, uint64(w)))
			last := make(map[string]int)
			for step := range steps {
				key := fmt.Sprintf("{%d}%d-%d", random.IntN(5), w, random.IntN(keys))
				with(a, key, int64(step), func(table Table) {
					e, ok := table.Get([]byte(key))
					n, there := last[key]
					if ok != there || len(e.Value) != n {
						t.Errorf("%s holds %d bytes (found = %v), want %d (found = %v)", key, len(e.Value), ok, n, there)
					}
					switch n := random.IntN(2000) >> random.IntN(10); random.IntN(5) {
					case 0:
						table.Delete([]byte(key))
						delete(last, key)
					case 1:
						clear(table.Resize([]byte(key), n, Plain))
						last[key] = n
					default:
						table.Set([]byte(key), Entry{Type: String, Value: make([]byte, n), ExpireAtMillis: never - 1})
						last[key] = n
					}
				})
				a.Prefetch([]Hint{{Slot: a.Count().Of([]byte(key)), Key: []byte(key)}, {Slot: 7, Key: []byte(key)}})
			}
		})
	}
	for _, chore := range []func(){
		func() { a.Tidy(0, 10) },
		a.Provide,
		func() { a.Expire(1, 10) },
		func() { Scan(a, 0, 0, 10, func([]byte, Entry) {}); Total(a) },
	} {
		chores.Go(func() {
			for !done.Load() {
				chore()
				runtime.Gosched() // leave the processors to the writers
			}
		})
	}
	work.Wait()
	done.Store(true)
	chores.Wait()
	a.tidyAll()
	a.check(t)
}
