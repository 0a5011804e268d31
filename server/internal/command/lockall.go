package command

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/redis/slot"
)

// Moment locks all slots one after the other, and clients cannot use a slot
// once it is locked. If it cannot lock all slots within momentPatience, it
// unlocks them, and clients can continue. Then it tries again with twice the
// timeout, up to maxMomentPatience.
const (
	momentPatience    = 2 * time.Millisecond
	maxMomentPatience = 100 * time.Millisecond
)

// momentHolder stands for Moment as the holder of the roaming lock.
var momentHolder = new(Context)

// Moment locks every slot and calls `do`. While `do` runs, no command, transaction
// or script is half done, and the journal contains all changes.
//
// `do` must be fast. It must not use keys or run commands. Do not call Moment
// on an event loop. A script may keep its slots locked for a long time. If ctx
// ends first, Moment returns an error and does not call do.
func (d *Dispatcher) Moment(ctx context.Context, do func()) error {
	all := make([]lockedSlot, d.Store.Count())
	for s := range all {
		all[s].slot = slot.Slot(s)
	}
	for patience := momentPatience; ; patience = min(2*patience, maxMomentPatience) {
		select {
		case d.applying <- struct{}{}:
		case <-ctx.Done():
			return errHeldTooLong(ctx)
		}
		d.occupy(all)
		held := d.lockAll(all, time.Now().Add(patience))
		if held {
			do()
			for s := range all {
				d.Store.Unlock(slot.Slot(s))
			}
			d.scripting.roaming.unlock(momentHolder)
		}
		d.vacate(all)
		<-d.applying
		if held {
			return nil
		}
		free := make(chan struct{})
		if d.occupied.anyOccupied(func() { close(free) }) {
			select {
			case <-free:
			case <-ctx.Done():
			}
		}
		if ctx.Err() != nil {
			return errHeldTooLong(ctx)
		}
	}
}

func errHeldTooLong(ctx context.Context) error {
	return fmt.Errorf("a command holds its keys for too long: %w", context.Cause(ctx))
}

// lockAll locks every slot, and returns true. If the deadline passes first, it
// unlocks the slots and returns false.
func (d *Dispatcher) lockAll(all []lockedSlot, deadline time.Time) bool {
	soon := func(try func() bool) bool {
		for tries := 0; !try(); tries++ {
			backOff(tries)
			if tries >= lockYields && time.Now().After(deadline) {
				return false
			}
		}
		return true
	}
	if !soon(func() bool { return d.scripting.roaming.tryLock(momentHolder) }) {
		return false
	}
	for s := range all {
		if soon(func() bool { _, ok := d.Store.TryLock(slot.Slot(s), 0); return ok }) {
			continue
		}
		for held := range s {
			d.Store.Unlock(slot.Slot(held))
		}
		d.scripting.roaming.unlock(momentHolder)
		return false
	}
	return true
}
