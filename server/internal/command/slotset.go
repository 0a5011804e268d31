package command

import (
	"sync/atomic"

	"slotbench/internal/redis/slot"
)

// slotSet is a set of slots that can be read without a lock. It stands beside a
// structure with a mutex, so that commands on other slots need not take that.
type slotSet [slot.MaxCount / 64]atomic.Uint64

func (set *slotSet) has(s slot.Slot) bool { return set[s/64].Load()>>(s%64)&1 != 0 }

// put adds or removes a slot. Only one goroutine at a time may call it.
func (set *slotSet) put(s slot.Slot, member bool) {
	if set.has(s) != member {
		set[s/64].Store(set[s/64].Load() ^ 1<<(s%64))
	}
}
