package keycopy

import (
	"hash/maphash"
	"math"
	"sync"

	"slotbench/internal/redis/slot"
)

// owned records the keys that the copy itself has written, in this run or,
// according to the log, in earlier ones. It stores hashes instead of names, and
// so needs only 24 bytes per key, beside the histories of their values.
type owned struct {
	seed    maphash.Seed
	mu      sync.Mutex
	now     map[uint64]entry // by hash, for keys that this run has written or found unchanged
	earlier map[uint64]entry // by hash, for keys of earlier runs that this run has not reached yet
	deleted map[uint64]bool  // hashes of keys that the copy had written, and has seen gone on both sides
	history history
	sent    *history // the values that this run has sent since the last acknowledged one, with that; nil unless it follows its source
	// equal holds the hashes of the target's own keys that had the source's value. It is nil unless the run follows its source.
	equal map[uint64]bool
}

// entry is what the copy has written to one key.
type entry struct {
	sum           uint64 // of the value and its expiry; unknownSum if the target has not acknowledged it
	expireSeconds uint32 // Unix time by the target's clock; 0: never, or after 2106
	slot          slot.Slot
	twice         bool // claim has recorded the key more than once in this run
	gone          bool // the target does not have the key
}

// unknownSum stands for the checksum of a key that may or may not have been
// written.
const unknownSum = 0

func newOwned() *owned {
	return &owned{seed: maphash.MakeSeed(), now: map[uint64]entry{}, earlier: map[uint64]entry{},
		deleted: map[uint64]bool{}}
}

func (o *owned) hash(key []byte) uint64 { return maphash.Bytes(o.seed, key) }

// claimed describes what was known about a key before claim recorded it.
type claimed struct {
	ours  bool // the copy has written the key, in this run or an earlier one
	again bool // this run has recorded the key before, since a scan may return a key twice
	same  bool // an earlier run wrote the same value
}

// claim records that the copy writes a key. If the copy has never written the
// key before, claim records it only if free is true. A caller whose write is not
// acknowledged must call markUnsure or remove.
func (o *owned) claim(i *item, free bool) (c claimed) {
	at := o.hash(i.key)
	e := entry{sum: i.sum(), slot: slot.Of(i.key)}
	if seconds := i.expireMillis / 1000; i.expireMillis != 0 && seconds <= math.MaxUint32 {
		e.expireSeconds = uint32(max(1, seconds))
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	before, known := o.earlier[at]
	_, c.again = o.now[at]
	c.ours = known || c.again
	c.same = known && !c.again && before.sum == e.sum
	e.twice = c.again
	if !c.ours && free { // what the log says of a deleted key no longer matters
		o.history.drop(at)
	}
	if c.ours || free {
		delete(o.earlier, at)
		delete(o.deleted, at)
		o.now[at] = e
	}
	return c
}

// startReading prepares for reading some slots of the source again. Their keys
// then count as keys of an earlier run until they are read.
func (o *owned) startReading(slots SlotSet) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for at, e := range o.now {
		if !slots.has(e.slot) {
			continue
		}
		if e.twice { // either value may have been written last
			e.sum = unknownSum
		}
		o.earlier[at] = e
		delete(o.now, at)
	}
}

// counts returns the number of keys that this run has reached, and the number
// of keys of earlier runs that it has not reached.
func (o *owned) counts() (now, left int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.now), len(o.earlier)
}

// bySlot returns how many keys this run has found on the source in each slot.
func (o *owned) bySlot() *perSlot {
	o.mu.Lock()
	defer o.mu.Unlock()
	keys := new(perSlot)
	for _, e := range o.now {
		if !e.gone {
			keys[e.slot]++
		}
	}
	return keys
}

// leftSlots returns the slots with keys of earlier runs that this run has not reached.
func (o *owned) leftSlots() (slots SlotSet) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, e := range o.earlier {
		slots.add(e.slot)
	}
	return slots
}

// change changes the entry of a key of this run, if there is one.
func (o *owned) change(key []byte, how func(*entry)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	at := o.hash(key)
	if e, ours := o.now[at]; ours {
		how(&e)
		o.now[at] = e
	}
}

// markUnsure records that the target has not acknowledged the write of a key.
func (o *owned) markUnsure(key []byte) {
	o.change(key, func(e *entry) { e.sum = unknownSum })
}

// markGone records that the target does not have a key. The key stays the copy's,
// in case a failover brings it back.
func (o *owned) markGone(key []byte) {
	o.change(key, func(e *entry) {
		e.sum = unknownSum
		e.gone = true
	})
}

// livesAt reports whether the target must have a key of this run at a time.
func (o *owned) livesAt(key []byte, unixMillis int64) bool {
	e, ours := o.find(key)
	expired := e.expireSeconds != 0 && int64(e.expireSeconds)*1000 <= unixMillis
	return ours && !e.gone && !expired
}

// isInherited reports whether only the log says that a key is the copy's.
func (o *owned) isInherited(key []byte) bool {
	return len(o.history.of(o.hash(key))) > 0 && o.has(key)
}

// isFollowed reports whether a key is the copy's by what this run has done, while it follows its source.
func (o *owned) isFollowed(key []byte) bool {
	return o.sent != nil && o.has(key) && !o.isInherited(key)
}

// confirm records that an inherited key holds nothing that others have written.
func (o *owned) confirm(key []byte) { o.history.drop(o.hash(key)) }

// release records that a key is the target's own. Without o.sent, it does nothing if
// another writer has confirmed the key, and may have written it, in the meantime.
func (o *owned) release(key []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if at := o.hash(key); o.history.drop(at) || o.sent != nil {
		delete(o.earlier, at)
		delete(o.now, at)
	}
}

// has reports whether the copy has written a key, in this run or an earlier
// one.
func (o *owned) has(key []byte) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	at := o.hash(key)
	_, now := o.now[at]
	_, earlier := o.earlier[at]
	return now || earlier
}

// remove records that a claimed key was not written.
func (o *owned) remove(key []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.now, o.hash(key))
}

// claimedTwice reports whether claim recorded a key more than once in this run.
func (o *owned) claimedTwice(key []byte) bool {
	e, _ := o.find(key)
	return e.twice
}

// isLeft reports whether an earlier run wrote a key that this run has not
// reached yet.
func (o *owned) isLeft(key []byte) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, left := o.earlier[o.hash(key)]
	return left
}

// forget records that a key written by an earlier run no longer exists.
func (o *owned) forget(key []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	at := o.hash(key)
	delete(o.earlier, at)
	o.deleted[at] = true
}

// revive reverses forget, for a key that the target has again.
func (o *owned) revive(key []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	at := o.hash(key)
	delete(o.deleted, at)
	o.earlier[at] = entry{sum: unknownSum, slot: slot.Of(key)}
}

// noteEqual records that one of the target's own keys has the source's value.
func (o *owned) noteEqual(key []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.equal != nil {
		o.equal[o.hash(key)] = true
	}
}

// wasEqual reports whether noteEqual has recorded a key.
func (o *owned) wasEqual(key []byte) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.equal[o.hash(key)]
}

// hasDeleted reports whether wasDeleted is true of any key.
func (o *owned) hasDeleted() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.deleted) > 0
}

// wasDeleted reports whether a key of the copy was deleted, and not written
// since.
func (o *owned) wasDeleted(key []byte) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.deleted[o.hash(key)]
}

// find returns the entry of a key that this run has written or found unchanged.
// ours is false if there is no such key.
func (o *owned) find(key []byte) (e entry, ours bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	e, ours = o.now[o.hash(key)]
	return e, ours
}
