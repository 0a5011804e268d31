package store

import (
	"encoding/binary"
	"sync/atomic"
	"unsafe"

	"slotbench/internal/redis/slot"
)

// Hint describes a lookup that will follow soon.
type Hint struct {
	Key      []byte
	Element  []byte // the field or member that the command names; nil: none
	Slot     slot.Slot
	FastPath bool      // the lookup will use a FastTable
	cell     uint8     // the cell in which Prefetch has seen the key
	inObject bool      // the key has an Object, of which more should be loaded
	object   uint32    // the number of that Object
	at       reference // the object that the latest pass of Prefetch loaded; 0: nothing
	hash     uint64    // hash of Key; 0: not computed yet
}

// Prefetch loads the memory for several lookups into the processor's cache. A
// single lookup has to wait for memory four times: for the table, the bucket,
// the entry and the rest of the value. Prefetch makes one pass for each of
// these steps, and each pass handles all keys. So the memory accesses for
// different keys happen at the same time.
//
// These passes take no lock. The data that they read may be outdated, or may change
// at the same time. Prefetch uses it only to compute addresses in the Arena's
// address space, and changes nothing but the hints. For large collections,
// prefetchObjects makes further passes.
func (a *Arena) Prefetch(hints []Hint) {
	if !raceEnabled {
		if a.prefetchAll(hints) {
			a.prefetchObjects(hints)
		}
		return
	}
	// The race detector would report the outdated reads. So the slot stays locked
	// from the first pass to the last.
	for i := range hints {
		hint := &hints[i]
		hint.hash = a.hash(hint.Key)
		if t := &a.tables[hint.Slot]; t.mu.TryLock() {
			a.prefetchAll(hints[i : i+1])
			t.mu.Unlock()
		}
	}
	a.prefetchObjects(hints)
}

// prefetchAll makes the passes without a lock. It reports whether a hint needs
// prefetchObjects.
func (a *Arena) prefetchAll(hints []Hint) (objects bool) {
	for i := range hints {
		hint := &hints[i]
		t := &a.tables[hint.Slot]
		if hint.FastPath {
			prefetch(unsafe.Pointer(t))
		} else {
			prefetch2(unsafe.Pointer(t)) // the second cache line contains the slot's account
		}
		hint.hash = a.hash(hint.Key) // a.hash uses the arena's seed, since t is not in the cache yet
	}
	for i := range hints {
		hint := &hints[i]
		hint.at = a.tables[hint.Slot].prefetchBucket(a.shardOf(hint.Slot), hint.hash)
	}
	for i := range hints {
		if hint := &hints[i]; hint.at != 0 {
			hint.at = hint.prefetchEntry(a.shardOf(hint.Slot), hint.at)
		}
	}
	var seen seenKeys
	for i := range hints {
		hint := &hints[i]
		switch s := a.shardOf(hint.Slot); {
		case hint.at == 0:
		case !s.entry(hint.at).hasObject():
			prefetchRest(s, hint.at)
		case seen.add(hint.hash):
			prefetch(unsafe.Pointer(&a.tables[hint.Slot].objects))
			hint.inObject = true
			objects = true
		}
	}
	return objects
}

// peek returns the address for a reference that may be stale. It returns nil
// if the reference is outside of the shard.
func (s *shard) peek(ref reference) unsafe.Pointer {
	if uint64(ref)<<granuleShift+cacheLineBytes > uint64(s.reach) {
		return nil
	}
	return s.at(ref)
}

func (t *table) prefetchBucket(s *shard, hash uint64) reference {
	b := buckets(atomic.LoadUint64((*uint64)(&t.buckets)))
	if b == 0 {
		return 0
	}
	ref, at := b.ref(), b.index(hash)
	if !b.flat() {
		segment := s.peek(ref + reference(at/segmentBuckets/2)) // a granule holds two references
		if segment == nil {
			return 0
		}
		ref, at = (*[2]reference)(segment)[at/segmentBuckets%2], at%segmentBuckets
	}
	ref += reference(at * (bucketBytes / granuleBytes))
	p := s.peek(ref)
	if p == nil {
		return 0
	}
	prefetch(p)
	return ref
}

func (h *Hint) prefetchEntry(s *shard, at reference) reference {
	b := s.bucket(at)
	found := b.match(tagOf(h.hash))
	if found == 0 {
		return 0
	}
	h.cell = uint8(cellOf(found))
	ref := b.refs[h.cell]
	p := s.peek(ref)
	if p == nil {
		return 0
	}
	prefetch2(p)
	return ref
}

// prefetchBytes is the largest part of an entry that Prefetch loads. If a
// command reads further, the processor loads the rest by itself.
const prefetchBytes = 16 * cacheLineBytes

// prefetchRest loads the rest of an entry. prefetchEntry has loaded the first
// two cache lines.
func prefetchRest(s *shard, at reference) {
	p := s.at(at)
	end := int(uintptr(p)%cacheLineBytes) + s.entry(at).approximateBytes()
	if rest := end - 2*cacheLineBytes; rest > 0 {
		prefetchRange(unsafe.Add(p, 2*cacheLineBytes-uintptr(p)%cacheLineBytes), uintptr(rest))
	}
}

// approximateBytes returns the approximate length of an entry, but no more than
// prefetchBytes.
func (e entry) approximateBytes() int {
	key, value := int(e.head[4]), int(e.head[5])
	switch {
	case key > lengthShort || value == length4:
		return prefetchBytes
	case value == length2:
		value = 2 + int(binary.LittleEndian.Uint16(e.head[headBytes:]))
	}
	return min(headBytes+key+value, prefetchBytes)
}
