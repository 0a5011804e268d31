package store

import (
	"hash/maphash"
	"sync"
	"sync/atomic"
	"unsafe"
)

// reference is the position of an object in its shard. It is the distance from
// the shard's first byte, in units of granuleBytes. 0 means that there is no
// object.
type reference uint32

// shard holds the memory of some of the slots. A slot belongs to the shard
// whose index is the slot's number modulo the number of shards. The memory is
// an address range that is reserved once and never moves. Small objects and
// extents are allocated from its two ends:
//
//	base| pages of small objects … top →      ← bottom … extents |reach
//
// An object belongs to the slot that has allocated it. Only a goroutine that
// has locked this slot may read, write or free the object. The mutex guards
// only the allocator's bookkeeping.
type shard struct {
	// Every command reads these fields. They change rarely or never.
	base  unsafe.Pointer
	seed  maphash.Seed // random, so that clients cannot choose keys with the same hash
	reach uintptr      // size of the address range in bytes
	arena *Arena

	frequency atomic.Pointer[Frequency] // nil: there is no LFU policy

	_ [cacheLineBytes]byte

	mu sync.Mutex
	slabs
	extents
	cleared []clearedTable // tables that were removed by Clear, but are not freed yet
	freed   int64          // number of keys in such tables that were freed
	inUse   gauge          // size of all objects, except those in cleared tables

	// The slots of the shard change these counters without the mutex. Counters
	// of the whole Arena would be written by all processors.
	objectBytes atomic.Int64 // size of all Objects
	dropped     atomic.Int64 // total bytes released by removing or shrinking Objects
	expired     atomic.Int64 // number of keys that were deleted because they had expired

	room atomic.Int64 // size of the free range between top and bottom

	reclaim reclaim // guarded by Arena.tidying
}

const cacheLineBytes = 64

// init reserves the shard's address range, of reach bytes if possible.
func (s *shard) init(a *Arena, seed maphash.Seed, reach uintptr) {
	s.arena, s.seed = a, seed
	s.reach = reach
	for s.base = reserve(a, s.reach); s.base == nil && s.reach > minReachBytes; s.base = reserve(a, s.reach) {
		s.reach = s.reach / 2 / chunkBytes * chunkBytes
	}
	if s.base == nil {
		panic("store: cannot reserve address space")
	}
	s.initExtents()
	s.initSlabs()
}

// mustReserve reserves a small address range. It panics if the system refuses,
// which should not happen.
func mustReserve(a *Arena, n uintptr) unsafe.Pointer {
	p := reserve(a, n)
	if p == nil {
		panic("store: cannot reserve address space")
	}
	return p
}

// at returns the address of an object.
func (s *shard) at(ref reference) unsafe.Pointer {
	return unsafe.Add(s.base, uintptr(ref)<<granuleShift)
}

// bytes returns the first n bytes of an object.
func (s *shard) bytes(ref reference, n int) []byte {
	return unsafe.Slice((*byte)(s.at(ref)), n)
}

// roomFor returns the number of bytes that an object of this size occupies.
func roomFor(size int) int {
	if isExtent(size) {
		return int(unitsFor(size)) * unitBytes
	}
	return int(classBytes[classOf(size)])
}

// isExtent reports whether an object of this size is an extent.
func isExtent(size int) bool { return size > maxSlabBytes }

// alloc allocates an object, whose content is undefined. size is its length in
// bytes. alloc returns 0 if the shard is full.
func (s *shard) alloc(size int) reference {
	s.mu.Lock()
	var ref reference
	if isExtent(size) {
		ref = s.allocExtent(unitsFor(size))
	} else {
		ref = s.allocObject(classOf(size))
	}
	s.mu.Unlock()
	return ref
}

// mustAlloc works like alloc, but panics if the shard is full. This should not
// happen, since commands that need memory leave reserveBytes free.
func (s *shard) mustAlloc(size int) reference {
	ref := s.alloc(size)
	if ref == 0 {
		panic("store: a shard has run out of address space")
	}
	return ref
}

// free frees an object.
func (s *shard) free(ref reference) {
	s.mu.Lock()
	s.freeLocked(ref)
	s.mu.Unlock()
}

func (s *shard) freeLocked(ref reference) {
	if uint32(ref)>>pageRefShift < s.top {
		s.freeObject(ref)
	} else {
		s.freeExtent(ref)
	}
}

// updateRoom updates s.room after s.top or s.bottom has changed.
func (s *shard) updateRoom() { s.room.Store(int64(s.bottomBytes()) - int64(s.topBytes())) }
