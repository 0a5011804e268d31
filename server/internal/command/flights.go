package command

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/slot"
)

// Flights holds the keys that MIGRATE is sending to another node. Such a key is
// "in flight". Clients can still read it. A command that writes to it must wait
// until MIGRATE has ended. Then the command runs again, and is redirected if
// the key has moved.
//
// MIGRATE reads the keys and calls Begin while it holds the slot lock. It sends
// the keys without the lock. Then it locks the slot again, deletes the keys if
// all went well, and calls End.
//
// Flights can also hold a whole slot. Writes to its keys wait while another
// node takes over the slot.
type Flights struct {
	// Writes read only these fields, unless their own slot is busy.
	active atomic.Bool  // some slot is busy
	count  atomic.Int64 // number of slots; 0: slot.DefaultCount
	busy   slotSet      // slots that are held, or have a key in flight

	mu      sync.Mutex
	waiting map[string][]func() // functions that resume waiting clients, by key in flight
	bySlot  map[slot.Slot]int   // number of keys in flight
	held    map[slot.Slot]int   // number of holds; the next may begin before the last has ended
	stalled []func()            // functions that resume the clients that wait for whole slots
}

// HoldSlots delays writes to the given slots until FreeSlots is called. Some
// writes may still be running. They hold the lock of their slot, so they have
// ended once the caller has locked and unlocked each slot.
func (f *Flights) HoldSlots(n slot.Count, slots []slot.Slot) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.held == nil {
		f.held = make(map[slot.Slot]int, len(slots))
	}
	f.count.Store(int64(n))
	for _, s := range slots {
		f.held[s]++
		f.noteBusy(s)
	}
}

// FreeSlots ends the effect of HoldSlots, and resumes the clients that have
// waited.
func (f *Flights) FreeSlots(slots []slot.Slot) {
	f.mu.Lock()
	for _, s := range slots {
		if f.held[s] > 1 {
			f.held[s]--
		} else {
			delete(f.held, s)
		}
		f.noteBusy(s)
	}
	wake := f.stalled // a client that also needs another held slot will wait again
	f.stalled = nil
	f.mu.Unlock()
	resumeAll(wake)
}

// slotOf returns the slot of a key.
func (f *Flights) slotOf(key []byte) slot.Slot {
	return cmp.Or(slot.Count(f.count.Load()), slot.DefaultCount).Of(key)
}

// concerns reports whether the slot of a key is busy. It takes no lock.
func (f *Flights) concerns(key []byte) bool { return f.active.Load() && f.busy.has(f.slotOf(key)) }

// noteBusy updates f.busy and f.active after a change of a slot. It writes them
// only if they change, since all loops read them. The caller must hold f.mu.
func (f *Flights) noteBusy(s slot.Slot) {
	_, held := f.held[s]
	f.busy.put(s, held || f.bySlot[s] > 0)
	if active := len(f.bySlot)+len(f.held) > 0; active != f.active.Load() {
		f.active.Store(active)
	}
}

// Holds reports whether the slot is held or the key is in flight. If key is
// nil, Holds checks only the slot.
func (f *Flights) Holds(s slot.Slot, key []byte) bool {
	if !f.busy.has(s) {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	_, inFlight := f.waiting[string(key)]
	_, held := f.held[s]
	return held || key != nil && inFlight
}

// Begin marks keys as in flight. If one of them already is, Begin marks none
// and returns false. It copies the names of the keys.
func (f *Flights) Begin(keys [][]byte) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, key := range keys {
		if _, inFlight := f.waiting[string(key)]; inFlight {
			return false
		}
	}
	if f.waiting == nil {
		f.waiting = make(map[string][]func())
		f.bySlot = make(map[slot.Slot]int)
	}
	for _, key := range keys {
		if _, repeated := f.waiting[string(key)]; !repeated {
			f.waiting[string(key)] = nil
			s := f.slotOf(key)
			f.bySlot[s]++
			f.noteBusy(s)
		}
	}
	return true
}

// End marks the keys as no longer in flight, and resumes the clients that have
// waited for them.
func (f *Flights) End(keys [][]byte) {
	var wake []func()
	f.mu.Lock()
	for _, key := range keys {
		waiting, inFlight := f.waiting[string(key)]
		if !inFlight {
			continue
		}
		wake = append(wake, waiting...)
		delete(f.waiting, string(key))
		s := f.slotOf(key)
		f.bySlot[s]--
		if f.bySlot[s] == 0 {
			delete(f.bySlot, s)
			f.noteBusy(s)
			wake = append(wake, f.stalled...)
			f.stalled = nil
		}
	}
	f.mu.Unlock()
	resumeAll(wake)
}

// Await reports whether a write to the key must wait. If so, resume is called
// once, when the key is no longer in flight or its slot is free.
func (f *Flights) Await(key []byte, resume func()) bool {
	if !f.concerns(key) {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	waiting, inFlight := f.waiting[string(key)]
	if inFlight {
		f.waiting[string(key)] = append(waiting, resume)
		return true
	}
	if len(f.held) == 0 {
		return false
	}
	_, held := f.held[f.slotOf(key)]
	if held {
		f.stalled = append(f.stalled, resume)
	}
	return held
}

// awaitFor works like Await, for a command with the given flags. A script may
// write keys that it does not declare, so it waits until no key of the slot is
// in flight.
func (f *Flights) awaitFor(flags Flags, key []byte, resume func()) bool {
	if flags&Holding == 0 || !f.concerns(key) {
		return f.Await(key, resume)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.slotOf(key)
	if _, held := f.held[s]; !held && f.bySlot[s] == 0 {
		return false
	}
	f.stalled = append(f.stalled, resume)
	return true
}

// anyKeyInFlight reports whether MIGRATE is sending one of the command's keys.
// A change of that key would be lost.
func (c *Context) anyKeyInFlight() bool {
	f := c.Flights
	return f.active.Load() && slices.ContainsFunc(c.KeyPositions, func(at int) bool { return f.flies(c.Args[at]) })
}

// flies reports whether a key is in flight.
func (f *Flights) flies(key []byte) bool {
	if !f.concerns(key) {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	_, inFlight := f.waiting[string(key)]
	return inFlight
}

// awaitFlight reports whether the command must wait because one of its keys is
// in flight or its slot is held. If so, the client will be resumed afterwards.
func (c *Context) awaitFlight() bool {
	return c.Flights.active.Load() && c.awaitKeys(c.Client.Resume)
}

// awaitKeys reports whether one of the command's keys is in flight, or its slot
// is held. If so, resume is called afterwards.
func (c *Context) awaitKeys(resume func()) bool {
	return slices.ContainsFunc(c.KeyPositions, func(at int) bool { return c.Flights.awaitFor(c.Command.Flags, c.Args[at], resume) })
}
