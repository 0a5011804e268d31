package store

import (
	"math/bits"
	"sync"
	"sync/atomic"
)

// changeSum adds up the changes of all slots. It reads only the slots that have changed since
// it last did, and costs a slot one atomic operation in between.
type changeSum struct {
	stale []atomic.Uint64 // a bit for each slot whose table.unsummed is set

	mu     sync.Mutex
	summed []int64 // by slot: its part of total
	total  int64
}

func (t *table) addChanges(n int64) {
	t.changes.add(n)
	if !t.unsummed {
		t.markUnsummed()
	}
}

//go:noinline
func (t *table) markUnsummed() {
	t.unsummed = true
	t.shard.arena.changes.stale[t.slot/64].Or(1 << (t.slot % 64))
}

// Changes returns the number of changes to the slot's keys.
func (t *table) Changes() int64 { return t.changes.load() }

// Changes returns the number of changes to the keys of all slots.
func (a *Arena) Changes() int64 {
	c := &a.changes
	c.mu.Lock()
	defer c.mu.Unlock()
	for word := range c.stale {
		for left := c.stale[word].Load(); left != 0; left &= left - 1 {
			s := 64*word + bits.TrailingZeros64(left)
			t := &a.tables[s]
			// A slot that is still changing stays marked, so its lock is left alone.
			if t.Changes() == c.summed[s] && t.mu.TryLock() {
				t.unsummed = false
				c.stale[word].And(^(1 << (s % 64)))
				t.mu.Unlock()
			}
			now := t.Changes()
			c.total += now - c.summed[s]
			c.summed[s] = now
		}
	}
	return c.total
}
