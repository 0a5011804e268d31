package command

import (
	"cmp"
	"runtime"
	"slices"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// lockSlots locks the slots of the command's keys. If it returns false, no slot
// is locked. If c.waits is then true, the client
// will be resumed when the slot is free. Otherwise, lockSlots has replied with an
// error, for example because the keys are in several slots of a cluster.
func (c *Context) lockSlots(cmd *Command) bool {
	if c.prepared.keyAt == 1 && cmd.Last == 1 && cmd.Keys == nil && !c.detached { // most commands have one key
		c.Slot = c.prepared.slot
		t, ok := c.Store.TryLock(c.Slot, c.NowMillis)
		if !ok {
			if t = c.lockSpinning(c.Slot); t == nil {
				c.waits = true
				return false
			}
		}
		if c.Hint != nil {
			t.Expect(c.Hint)
		}
		c.Table = t
		c.slots = append(c.slots[:0], lockedSlot{c.Slot, t})
		c.KeyPositions = append(c.KeyPositions[:0], 1)
		return true
	}
	if !c.findSlots(cmd) {
		return false
	}
	if !c.holdUnlessBusy() {
		return false
	}
	if c.Hint != nil && len(c.slots) == 1 {
		c.Table.Expect(c.Hint)
	}
	return true
}

// lockFailed returns the outcome of a command for which lockSlots has returned
// false.
func (c *Context) lockFailed(cmd *Command) Outcome {
	if c.waits {
		c.waits = false
		return Parked
	}
	c.reject(cmd)
	return Done
}

// findSlots finds the slots of the command's keys, and stores them in c.slots
// in ascending order. It does not lock them. If the arguments are wrong, or the
// keys are in several slots of a cluster, it replies with an error and returns
// false.
func (c *Context) findSlots(cmd *Command) bool {
	c.slots = c.slots[:0]
	var ok bool
	if c.KeyPositions, ok = cmd.appendKeys(c.KeyPositions[:0], c.Args); !ok {
		if cmd.Keys != nil { // the arguments are invalid, and the handler replies with the error
			c.KeyPositions = c.KeyPositions[:0]
			return true
		}
		c.wrongCount(cmd)
		return false
	}
	if len(c.KeyPositions) == 0 {
		return true
	}
	n := c.Store.Count()
	first := c.prepared.slot
	if int(c.prepared.keyAt) != c.KeyPositions[0] {
		first = n.Of(c.Args[c.KeyPositions[0]])
	}
	c.Slot = first
	several := false
	for _, at := range c.KeyPositions[1:] {
		if n.Of(c.Args[at]) != first {
			several = true
			break
		}
	}
	switch {
	case !several:
		c.slots = append(c.slots, lockedSlot{slot: first})
	case c.Router == nil || c.trusted:
		for _, at := range c.KeyPositions {
			c.slots = append(c.slots, lockedSlot{slot: n.Of(c.Args[at])})
		}
		c.sortSlots()
	default:
		c.crossSlot(first)
		return false
	}
	return true
}

// crossSlot replies with the error for keys that are in several slots.
func (c *Context) crossSlot(first slot.Slot) {
	if c.Router.Route(first).Kind == topology.Unbound {
		c.redirect(replyUnbound, "")
		return
	}
	c.Error("CROSSSLOT Keys in request don't hash to the same slot")
}

// sortSlots sorts the slots in ascending order and removes duplicates.
func (c *Context) sortSlots() {
	slices.SortFunc(c.slots, func(a, b lockedSlot) int { return cmp.Compare(a.slot, b.slot) })
	c.slots = slices.CompactFunc(c.slots, func(a, b lockedSlot) bool { return a.slot == b.slot })
}

// allSlots sets c.slots to all slots.
func (c *Context) allSlots() {
	c.slots = slices.Grow(c.slots[:0], int(c.Store.Count()))
	for s := range int(c.Store.Count()) {
		c.slots = append(c.slots, lockedSlot{slot: slot.Slot(s)})
	}
}

// holdSlots locks the slots in c.slots. On an event loop, it returns false if a
// command off the loop has locked one of them. Then no slot is locked, c.waits
// is true, and the client will be resumed.
func (c *Context) holdSlots() bool {
	if c.detached {
		return c.holdDetached(true)
	}
	for i := range c.slots {
		s := c.slots[i].slot
		t, ok := c.Store.TryLock(s, c.NowMillis)
		if !ok {
			assertOrder(i == 0 || c.slots[i-1].slot < s, "an event loop locks slots out of order")
			t = c.lockSpinning(s)
		}
		if t == nil {
			for _, held := range c.slots[:i] {
				c.Store.Unlock(held.slot)
			}
			c.slots, c.waits = c.slots[:0], true
			return false
		}
		c.slots[i].table = t
	}
	if len(c.slots) == 1 {
		c.Table = c.slots[0].table
	}
	return true
}

// An event loop polls a slot's lock instead of blocking on it. The lock may
// belong to a script on another event loop, and that script may continue off
// the loop for a long time.
const (
	lockYields     = 100                   // number of attempts that are separated only by runtime.Gosched
	lockPauseNanos = 20 * time.Microsecond // pause between later attempts
)

// lockSpinning locks a slot that is currently locked. It waits only for other
// event loops. If a command off the event loops has locked the slot, lockSpinning
// returns nil, and the client will be resumed.
func (c *Context) lockSpinning(s slot.Slot) store.Table {
	for tries := 0; ; tries++ {
		if c.alert.Load()&alertOccupied != 0 && c.awaitSlot(s) {
			return nil
		}
		backOff(tries)
		if t, ok := c.Store.TryLock(s, c.NowMillis); ok {
			if tries >= lockYields {
				c.renewTime()
				t.SetNow(c.NowMillis)
			}
			return t
		}
	}
}

// awaitSlot reports whether a slot is occupied. If so, the client will be resumed.
func (c *Context) awaitSlot(s slot.Slot) bool {
	if c.onVacant == nil && c.Command != nil && c.Command.Flags&Holding != 0 {
		return c.occupied.awaitTurn(s, c.resume())
	}
	one := [1]lockedSlot{{slot: s}}
	return c.occupied.awaitVacant(one[:], c.resume())
}

// renewTime reads the clock again, for a command that has waited for its slots.
// Otherwise a time to live would count from the command's arrival.
func (c *Context) renewTime() {
	c.NowMillis = max(c.NowMillis, c.Config.NowMillis())
	for _, locked := range c.slots {
		if locked.table != nil {
			locked.table.SetNow(c.NowMillis)
		}
	}
}

// resume returns the function that must be called when a slot is free. This is
// c.onVacant or, if that is nil, Client.Resume.
func (c *Context) resume() func() {
	if c.onVacant != nil {
		return c.onVacant
	}
	if c.Client == nil || c.Client.Resume == nil {
		return func() {}
	}
	return c.Client.Resume
}

// holdAll locks every slot. If a script has held a slot for too long, it
// replies with an error and returns false.
func (c *Context) holdAll() bool {
	c.allSlots()
	held := c.holdUnlessBusy()
	c.lockedView.slots, c.lockedView.grown = c.slots, false
	return held
}

// release serves the blocked clients whose keys have changed. Then it unlocks
// all slots that c has locked.
func (c *Context) release() {
	if len(c.slots) == 0 {
		return
	}
	if c.pending.Load() != 0 {
		c.serveHeld()
	}
	if len(c.slots) == 1 {
		c.Store.Unlock(c.slots[0].slot)
	} else {
		for _, locked := range c.slots {
			c.Store.Unlock(locked.slot)
		}
	}
	if c.detached {
		c.vacate(c.slots)
	}
	c.slots, c.Table = c.slots[:0], nil
}

// slotFull reports whether a slot of the command has no room for more data. If
// so, slotFull has replied with an error.
func (c *Context) slotFull() bool {
	for _, locked := range c.slots {
		if c.Store.Full(locked.slot, int64(c.bytesIn)) {
			c.Error(errOOM)
			return true
		}
	}
	return false
}

// backOff waits a moment before the next attempt to lock a slot. tries is the
// number of earlier attempts.
func backOff(tries int) {
	if tries < lockYields {
		runtime.Gosched()
	} else {
		time.Sleep(lockPauseNanos)
	}
}

// held returns the position of a slot in c.slots. ok reports whether c has
// locked the slot.
func (c *Context) held(s slot.Slot) (at int, ok bool) { return findLocked(c.slots, s) }

// findLocked returns the position of a slot in slots. If the slot is not there,
// ok is false, and `at` is where it must be inserted.
func findLocked(slots []lockedSlot, s slot.Slot) (at int, ok bool) {
	return slices.BinarySearchFunc(slots, s, func(locked lockedSlot, s slot.Slot) int { return int(locked.slot) - int(s) })
}

// reaches reports whether a command uses keys that its arguments do not name.
func (c *Command) reaches(args [][]byte) bool {
	return c.Flags&AllSlots != 0 || c.Reaches != nil && c.Reaches(args)
}

// needsAllSlots reports whether a command needs all slots if it runs inside a
// transaction or script. A script locks further slots itself.
func (c *Command) needsAllSlots(args [][]byte) bool { return c.Flags&Holding == 0 && c.reaches(args) }

// holds reports whether a slot is locked for the command. The lock may belong
// to an outer command, such as a script.
func (c *Context) holds(s slot.Slot) bool {
	if outer, nested := c.Store.(*heldSlots); nested {
		return outer.table(s) != nil
	}
	_, ok := c.held(s)
	return ok
}

// lockMore locks further slots, for a command off the event loops. It first
// releases the slots that it already holds, so the command must look up its keys
// again. If it returns false, it has replied with an error.
//
// A command inside a transaction or script must not call lockMore. It does not
// need to, since all slots are locked for a command with Reaches.
func (c *Context) lockMore(more []slot.Slot) bool {
	assertOrder(c.detached, "an event loop waits for further slots")
	defer func() { c.changesBefore = c.changes() }()
	for _, locked := range c.slots {
		more = append(more, locked.slot)
	}
	single := c.Table != nil
	c.release()
	for {
		for _, s := range more {
			c.slots = append(c.slots, lockedSlot{slot: s})
		}
		c.sortSlots()
		c.holdSlots()
		ready := make(chan struct{})
		if !c.awaitLateHold(c.Command.Flags, func() { close(ready) }) {
			break
		}
		if !c.awaitReleased(ready) {
			return false
		}
	}
	if c.alert.Load()&alertPreserved != 0 { // the Preserver needs the slots before they change
		c.preserve(c.slots)
	}
	if single {
		c.Table = c.tableOf(c.Slot)
	}
	return c.Command.Flags&Write == 0 || !c.becameReplica()
}

// tableOf returns the table of a slot, which must be locked.
func (c *Context) tableOf(s slot.Slot) store.Table {
	if outer, nested := c.Store.(*heldSlots); nested {
		return outer.table(s)
	}
	at, ok := c.held(s)
	if !ok {
		panic("command: a handler asked for the table of a slot that it has not locked")
	}
	return c.slots[at].table
}

// maxLockPause is the longest that lockDetached sleeps between attempts to lock
// a slot.
const maxLockPause = time.Millisecond

// holdUnlessBusy locks the slots in c.slots. On an event loop, it does the same
// as holdSlots. Off the event loops, it does not wait for a script that has
// held a slot for too long. Instead, it replies with an error and returns
// false.
func (c *Context) holdUnlessBusy() bool {
	if c.detached {
		return c.holdDetached(false)
	}
	return c.holdSlots()
}

// holdDetached locks the slots in c.slots for a command off the event loops. If
// `patient` is false, it does not wait for a script that has held a slot for
// too long. Then it locks no slot, replies with an error, and returns false.
func (c *Context) holdDetached(patient bool) bool {
	c.occupy(c.slots)
	if len(c.slots) > 1 && !c.holdsRoaming() {
		if !c.scripting.roaming.lock(c, patient) {
			c.giveUp(0)
			return false
		}
		defer c.scripting.roaming.unlock(c)
	}
	for i := range c.slots {
		s := c.slots[i].slot
		t := c.lockDetached(s, i > 0, patient)
		if t == nil {
			c.giveUp(i)
			return false
		}
		if c.trusted {
			t.KeepDue(true)
		}
		c.slots[i].table = t
	}
	if len(c.slots) == 1 {
		c.Table = c.slots[0].table
	}
	if !c.trusted {
		c.renewTime()
	}
	return true
}

// giveUp unlocks the first `locked` slots in c.slots, and replies with the
// error BUSY.
func (c *Context) giveUp(locked int) {
	for _, held := range c.slots[:locked] {
		c.Store.Unlock(held.slot)
	}
	c.vacate(c.slots)
	c.slots = c.slots[:0]
	c.Error(errBusy)
}

// lockDetached locks a slot for a command off the event loops. If `patient` is
// false and a script has held the slot for too long, it returns nil. holdsOthers
// says whether the command has locked other slots.
func (c *Context) lockDetached(s slot.Slot, holdsOthers, patient bool) store.Table {
	assertOrder(c.detached, "an event loop waits for a slot")
	assertOrder(!holdsOthers || c.holdsRoaming(), "a command waits for a second slot without the roaming lock")
	if t, ok := c.Store.TryLock(s, c.NowMillis); ok {
		return t
	}
	if c.holdsRoaming() {
		c.scripting.roaming.beginWait(s)
		defer c.scripting.roaming.endWait()
	}
	if patient {
		return c.Store.Lock(s, c.NowMillis)
	}
	one := [1]lockedSlot{{slot: s}}
	pause := lockPauseNanos
	for tries := 0; ; tries++ {
		if t, ok := c.Store.TryLock(s, c.NowMillis); ok {
			return t
		}
		if tries < lockYields {
			runtime.Gosched()
			continue
		}
		if c.scripting.holds(one[:]) {
			return nil
		}
		time.Sleep(pause)
		pause = min(2*pause, maxLockPause)
	}
}
