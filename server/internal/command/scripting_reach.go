package command

import (
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/script"
	"slotbench/server/internal/store"
)

// A script may use keys that it has not declared. This file locks their slots
// while the script runs, by the rules in lockorder.go.

// reach locks the slot of a key that the script has not declared. If this is
// impossible, it returns nil, and may have replied with an error.
func (r *scriptRun) reach(s slot.Slot, key []byte) store.Table {
	o := r.root
	if o.Router != nil && o.lockedView.any() && r.script.Flags&(script.Compatible|script.AllowCrossSlot) == 0 {
		r.inner.Error("ERR Script attempted to access keys that do not hash to the same slot")
		return nil
	}
	for {
		t := r.lockUndeclared(s)
		if t == nil {
			return nil
		}
		// Whoever delays writes waits for the locks afterwards. So the checks must
		// follow the lock.
		ready := make(chan struct{})
		resume := func() { close(ready) }
		unnoticed := !o.lockedView.any() && !o.holdsRoaming() // no pause has waited for this script
		if !o.Flights.Await(key, resume) && (!unnoticed || !o.awaitLateHold(r.flags, resume)) {
			r.keep(s, t)
			return t
		}
		o.Store.Unlock(s)
		if !unnoticed {
			return nil // the migration may wait for a slot of this script
		}
		r.runner.Detach()
		if !r.inner.await(ready) {
			return nil
		}
	}
}

// reachAll locks all slots for a script that has written, and now calls a
// command that may use any key. It returns false if that is impossible. A script
// that has not written restarts instead, which is faster.
func (r *scriptRun) reachAll() bool {
	o := r.root
	if !r.runner.Wrote() && r.owner.mode == Direct {
		return false
	}
	r.script.Wide.Store(true)
	r.runner.Detach()
	for i := range int(o.Store.Count()) {
		s := slot.Slot(i)
		if o.lockedView.table(s) != nil {
			continue
		}
		t := r.lockUndeclared(s)
		if t == nil {
			return false
		}
		if o.Flights.Holds(s, nil) {
			o.Store.Unlock(s)
			return false
		}
		r.keep(s, t)
	}
	return true
}

// givingWayTries is the number of attempts for which a script goes on polling
// for a slot although the holder of the roaming lock waits for the script. The
// slot may belong to a third command, which ends soon.
const givingWayTries = lockYields + 50

// lockUndeclared locks a further slot. It returns nil if the script must restart
// or give way.
func (r *scriptRun) lockUndeclared(s slot.Slot) store.Table {
	o := r.root
	mustRoam := o.lockedView.any() || o.Router == nil
	if mustRoam && !r.script.Roams.Load() {
		r.script.Roams.Store(true)
	}
	for tries, inTheWay := 0, 0; ; tries++ {
		roams := o.holdsRoaming() || (mustRoam && o.scripting.roam(r))
		if mustRoam && !roams && !r.runner.Wrote() {
			return nil
		}
		if t, ok := o.Store.TryLock(s, o.NowMillis); ok {
			return t
		}
		if tries >= lockYields {
			r.runner.Detach() // the event loop must not wait
			if roams || !mustRoam {
				return r.awaitUndeclared(s)
			}
		}
		if !roams && o.scripting.roaming.waitsFor(&o.lockedView) {
			inTheWay++
		}
		if inTheWay == givingWayTries {
			return nil
		}
		backOff(tries)
	}
}

// awaitUndeclared waits for a slot off the event loop. A script that has written
// also waits for a busy script, since an error would leave its changes half done.
func (r *scriptRun) awaitUndeclared(s slot.Slot) store.Table {
	o := r.root
	t := o.lockDetached(s, o.lockedView.any(), r.runner.Wrote())
	if t == nil {
		r.inner.Error(errBusy)
	}
	return t
}

// keep adds a locked slot to those of the script.
func (r *scriptRun) keep(s slot.Slot, t store.Table) {
	o := r.root
	o.extendFooting(s)
	more := lockedSlot{s, t}
	o.scripting.mu.Lock()
	o.lockedView.add(more)
	o.scripting.mu.Unlock()
	if !r.inner.detached {
		return
	}
	if !o.lockedView.all() {
		o.occupy([]lockedSlot{more})
		return
	}
	// All slots together are marked in another way than single ones.
	all := o.lockedView.slots
	o.occupy(all)
	o.vacate(all[:s])
	o.vacate(all[s+1:])
}
