package command

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/slot"
)

// occupancy holds the slots that commands off the event loops have locked, or
// are about to lock. These slots are "occupied". Since the commands may run for
// a long time, an event loop does not wait for such a slot. It parks the
// client's connection, and serves other clients until the slot is free.
type occupancy struct {
	// Commands read only these fields, unless their own slots are occupied.
	marked slotSet      // the keys of slots
	all    atomic.Int32 // number of commands that occupy all slots

	mu      sync.Mutex        // held for each change
	slots   map[slot.Slot]int // number of commands that occupy a slot, by slot
	waiting []func()          // functions to call when a slot becomes free
	scripts scriptQueues
}

// occupy marks slots as occupied. Call it before they are locked off the event
// loops.
func (d *Dispatcher) occupy(slots []lockedSlot) {
	if len(slots) == 0 {
		return
	}
	o := &d.occupied
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(slots) == int(d.Store.Count()) {
		o.all.Add(1)
	} else {
		for _, l := range slots {
			o.slots[l.slot]++
			o.marked.put(l.slot, true)
		}
	}
	d.setAlert(alertOccupied, true)
}

// vacate undoes a call of d.occupy, and resumes the clients that wait for
// slots. It reports whether there were any.
func (d *Dispatcher) vacate(slots []lockedSlot) (resumed bool) {
	o := &d.occupied
	o.mu.Lock()
	if len(slots) == int(d.Store.Count()) {
		o.all.Add(-1)
	} else {
		for _, l := range slots {
			o.slots[l.slot]--
			if o.slots[l.slot] == 0 {
				delete(o.slots, l.slot)
				o.marked.put(l.slot, false)
			}
		}
	}
	if o.all.Load() == 0 && len(o.slots) == 0 {
		d.setAlert(alertOccupied, false)
	}
	wake := o.takeTurns(o.waiting, scriptsPerTurn)
	o.waiting = nil
	o.mu.Unlock()
	resumeAll(wake)
	return len(wake) > 0
}

// has reports whether a slot is occupied. It takes no lock.
func (o *occupancy) has(s slot.Slot) bool { return o.all.Load() > 0 || o.marked.has(s) }

// hasAny reports whether one of the slots is occupied. It takes no lock.
func (o *occupancy) hasAny(slots []lockedSlot) bool {
	return slices.ContainsFunc(slots, func(l lockedSlot) bool { return o.has(l.slot) })
}

// awaitVacant reports whether one of the given slots is occupied. If so, resume
// is called when a slot becomes free. This may be another slot, so `resume`
// must check again.
func (o *occupancy) awaitVacant(slots []lockedSlot, resume func()) bool {
	if !o.hasAny(slots) {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	occupied := o.hasAny(slots)
	if occupied {
		o.waiting = append(o.waiting, resume)
	}
	return occupied
}

// anyOccupied reports whether any slot is occupied. If so, resume is called as
// in awaitVacant.
func (o *occupancy) anyOccupied(resume func()) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	occupied := o.all.Load() > 0 || len(o.slots) > 0
	if occupied {
		o.waiting = append(o.waiting, resume)
	}
	return occupied
}

// resumeAll calls functions that resume clients.
func resumeAll(waiting []func()) {
	for _, resume := range waiting {
		resume()
	}
}

// wakeWaiting resumes all clients that wait for occupied slots. They check
// again whether their slots are free.
func (d *Dispatcher) wakeWaiting() {
	o := &d.occupied
	o.mu.Lock()
	wake := o.waiting
	o.waiting = nil
	for s := range o.scripts.bySlot {
		wake = o.scripts.take(wake, s, math.MaxInt)
	}
	o.mu.Unlock()
	resumeAll(wake)
}
