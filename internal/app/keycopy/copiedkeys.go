package keycopy

import (
	"hash/maphash"
	"math"
	"sync"
	"sync/atomic"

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
	ties    map[uint64]tie   // by hash, for those keys in earlier that have any
	history history
	sent    *history // the last values that this run has written; nil unless it follows its source
	// common counts the keys that this run has reached, and that an earlier state of the source had too.
	common atomic.Int64
}

// tie says what sets a key of an earlier run apart. It ends when this run reaches the key.
type tie byte

const (
	otherFilters tie = 1 << iota // no run with this run's filters has copied its value, so this run does not delete it
	borrowed                     // it is in another log of the same source, so this run does not delete it either
	sameFiles                    // it came with the files that this run reads, so it does not show them to be of the same server
	givenUp                      // it has other filters and the source lacks it, which the user says is on purpose
	otherPath                    // only backups at other paths had its value, so this run, which has Skip, does not delete it
	lacked                       // see EventLacked
)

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
		deleted: map[uint64]bool{}, ties: map[uint64]tie{}}
}

func (o *owned) hash(key []byte) uint64 { return maphash.Bytes(o.seed, key) }

// setTies is for reading the log.
func (o *owned) setTies(at uint64, ties tie) {
	if ties == 0 {
		delete(o.ties, at)
	} else {
		o.ties[at] = ties
	}
}

// addTie is for a key of an earlier run.
func (o *owned) addTie(key []byte, t tie) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.ties[o.hash(key)] |= t
}

// hasTie reports whether a key has any of some ties.
func (o *owned) hasTie(key []byte, ties tie) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.ties[o.hash(key)]&ties != 0
}

// borrow adds the keys of another log, before the first pass. Their checksums stay
// unknown, so that each is compared with the target, and then written under this log.
func (o *owned) borrow(other *owned) {
	for at, e := range other.earlier {
		if _, own := o.earlier[at]; own {
			continue
		}
		o.earlier[at] = entry{sum: unknownSum, slot: e.slot}
		o.ties[at] = borrowed
		delete(o.deleted, at)
		for _, v := range other.history.of(at) {
			o.history.add(at, v)
		}
	}
}

// claimed describes what was known about a key before claim recorded it.
type claimed struct {
	ours  bool // the copy has written the key, in this run or an earlier one
	again bool // this run has recorded the key before, since a scan may return a key twice
	same  bool // an earlier run wrote the same value
	ties  tie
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
	c.ties = o.ties[at]
	delete(o.ties, at)
	if known && c.ties&(borrowed|sameFiles) == 0 {
		o.common.Add(1)
	}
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

// leftSlots returns the slots with keys of earlier runs that this run has not
// reached, apart from those with some ties.
func (o *owned) leftSlots(except tie) (slots SlotSet) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for at, e := range o.earlier {
		if o.ties[at]&except == 0 {
			slots.add(e.slot)
		}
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
	o.sent.push(o.hash(key), version{})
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
