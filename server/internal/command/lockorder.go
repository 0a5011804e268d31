package command

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/slot"
)

// The lock order. A goroutine may wait for a lock only if it holds none that
// stands lower in this list:
//
//	pause.unlocked      FLUSHALL, MIGRATE and steps of an import, which lock their slots themselves
//	Dispatcher.applying a primary's changes, from the first one until the journal has them
//	scripting.roaming   the right to wait for a slot while holding others
//	slots
//	Waiter.retrying     one blocked command, while it runs again
//	all other mutexes   their holders wait for nothing above
//
// Slots have rules of their own, since a script locks them in any order:
//
//  1. Off the event loops, only the holder of the roaming lock waits for a slot
//     while it holds another. It may do so in any order. So no cycle can form.
//  2. Off the event loops, locked slots are marked as occupied (slots_occupied.go).
//  3. An event loop locks several slots in ascending order, and only by polling.
//     If it meets an occupied slot, it unlocks the others and parks the client.
//     A script that would have to wait leaves the loop first.
//  4. A script that has written cannot restart. If it then needs an undeclared
//     slot for the first time, it polls for that slot and for the roaming lock.
//     It gives way if the holder of the roaming lock waits for one of its slots.
//  5. Nobody waits for the end of a pause or of a migration while it holds a slot
//     or the roaming lock, since pauses and migrations wait for those.
//
// Test programs panic if a command breaks a rule, even if no deadlock follows.

// checksLockOrder is true in test programs.
var checksLockOrder = testing.Testing()

// assertOrder panics in a test program unless ok is true.
func assertOrder(ok bool, rule string) {
	if checksLockOrder && !ok {
		panic("command: lock order violated: " + rule)
	}
}

// holdsSlots reports whether c has locked a slot.
func (c *Context) holdsSlots() bool {
	return slices.ContainsFunc(c.slots, func(l lockedSlot) bool { return l.table != nil })
}

// holdsRoaming reports whether c holds the roaming lock.
func (c *Context) holdsRoaming() bool { return c.scripting.roaming.holder.Load() == c }

// roaming is the lock that permits waiting for a slot while holding others.
// Scripts with undeclared keys and transactions with scripts hold it until they
// end. Other commands off the event loops hold it while they lock their slots.
//
// If a script holds the lock for too long, other goroutines may stop waiting
// for it.
type roaming struct {
	holder  atomic.Pointer[Context] // nil: the lock is free; changes only under mu
	awaited atomic.Int32            // 1 + the slot for which the holder waits; 0: none

	mu     sync.Mutex
	freed  sync.Cond
	busy   bool
	onBusy func(busy bool) // called with true when a script has held the lock for too long, and with false when it is free again
}

func (l *roaming) open(onBusy func(busy bool)) {
	l.freed.L = &l.mu
	l.onBusy = onBusy
}

// tryLock takes the lock for c if it is free, and reports whether it did.
func (l *roaming) tryLock(c *Context) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.holder.CompareAndSwap(nil, c)
}

// lock waits until the lock is free, takes it for c, and returns true. If
// `patient` is false and a script has held the lock for too long, it stops
// waiting and returns false.
func (l *roaming) lock(c *Context, patient bool) bool {
	assertOrder(c.detached, "an event loop waits for the roaming lock")
	assertOrder(!c.holdsSlots() && !c.holdsRoaming(), "a command waits for the roaming lock while it holds a lock")
	l.mu.Lock()
	defer l.mu.Unlock()
	for !l.holder.CompareAndSwap(nil, c) {
		if l.busy && !patient {
			return false
		}
		l.freed.Wait()
	}
	return true
}

// unlock releases the lock, which c holds.
func (l *roaming) unlock(c *Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	assertOrder(l.holder.Swap(nil) == c, "a command releases a roaming lock that it does not hold")
	if l.busy {
		l.busy = false
		l.onBusy(false)
	}
	l.freed.Signal()
}

// setBusy must be called when a script has held the lock for too long.
func (l *roaming) setBusy() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.busy = true
	l.onBusy(true)
	l.freed.Broadcast()
}

// beginWait announces that the holder waits for a slot, until endWait.
func (l *roaming) beginWait(s slot.Slot) { l.awaited.Store(int32(s) + 1) }

func (l *roaming) endWait() { l.awaited.Store(0) }

// waitsFor reports whether the holder waits for one of the given slots.
func (l *roaming) waitsFor(held *heldSlots) bool {
	awaited := l.awaited.Load()
	return awaited != 0 && held.table(slot.Slot(awaited-1)) != nil
}
