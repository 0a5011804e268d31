package command

import (
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// Preserver keeps the content of all slots as it was at one moment, for example
// for a snapshot. Clients can continue to write. Preserve is called before a
// slot changes for the first time.
type Preserver interface {
	// Preserve saves the content of slot s, which is in t. It is called once
	// for each slot, before the slot changes for the first time after
	// SetPreserver. The slot is locked. Preserve must not use other slots. The
	// server may already have deleted keys that have expired, or that have
	// moved to another node.
	Preserve(s slot.Slot, t store.Table)
}

// preserving holds the Preserver and tracks which slots it has saved.
type preserving struct {
	by   Preserver // nil: none; changes only while every slot is locked
	done []bool    // whether Preserve was called, by slot; the lock of a slot guards its element
}

// SetPreserver replaces the Preserver. Nil removes it. Call it inside Moment.
func (d *Dispatcher) SetPreserver(p Preserver) {
	d.preserving = preserving{by: p}
	if p != nil {
		d.maxmemory.copied.Store(true)
		d.preserving.done = make([]bool, d.Store.Count())
	}
	d.setAlert(alertPreserved, p != nil)
}

// Abandoner is a Preserver that can be stopped. FLUSHALL stops it, since
// otherwise all clients would have to wait until all slots are saved. After
// Abandon, Preserve is not called again.
type Abandoner interface {
	// Abandon stops the Preserver. The caller has locked every slot.
	Abandon()
}

// preserveAll must be called before all slots are emptied. If the Preserver is
// an Abandoner, preserveAll stops it. Otherwise, preserveAll saves all slots.
func (d *Dispatcher) preserveAll(all []lockedSlot) {
	if by, ok := d.preserving.by.(Abandoner); ok {
		by.Abandon()
		d.SetPreserver(nil)
		return
	}
	d.preserve(all)
}

// preserve saves the given slots, unless they were already saved. Call it
// before a command changes them.
func (d *Dispatcher) preserve(slots []lockedSlot) {
	p := &d.preserving
	for _, locked := range slots {
		if p.by != nil && !p.done[locked.slot] {
			p.done[locked.slot] = true
			p.by.Preserve(locked.slot, locked.table)
		}
	}
}

// awaitPreserved reports whether a command must wait because it changes large
// slots that were not saved yet. Other goroutines then save these slots, and
// the client will be resumed afterwards. The slots of the command are locked.
func (c *Context) awaitPreserved() bool {
	if c.alert.Load()&alertPreserved == 0 || c.detached {
		return false
	}
	waits := false
	for _, locked := range c.slots {
		s := locked.slot
		if c.preserving.done[s] || c.Store.Account(s).Bytes <= value.LoopBytes {
			continue
		}
		one := []lockedSlot{{slot: s}}
		c.occupy(one)
		if !waits {
			waits = c.occupied.awaitVacant(one, c.resume())
		}
		d, now := c.Dispatcher, c.NowMillis
		d.Go(func() {
			defer d.vacate(one)
			defer d.Store.Unlock(s)
			d.preserve([]lockedSlot{{s, d.Store.Lock(s, now)}})
		})
	}
	return waits
}
