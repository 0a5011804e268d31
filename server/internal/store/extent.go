package store

import (
	"math/bits"
	"unsafe"
)

// An extent is an object that is too long for a size class. It is a run of
// units, which are pages of the operating system. Extents are never moved. Free
// units between them can return their memory to the system, and then occupy
// only address space.
const (
	unitBytes    = 4 << 10
	unitRefShift = 12 - granuleShift
)

// run describes a sequence of consecutive units. It is stored at the
// index of the first unit. For a free run, the length is also stored at the last
// unit, so that the next run can merge with it.
type run struct {
	units      uint32
	next, prev uint32 // neighbours in the ring of free runs in the same bin; 0: the run is not in a bin
	state      runState
}

// runState holds flags of the unit with the same index.
type runState uint8

const (
	runUsed     runState = 1 << iota // the first unit of an object
	runFree                          // the first unit of a free run
	runFreeLast                      // the last unit of a free run
	runDirty                         // with runFree: the run may still be backed by physical memory
)

// extents holds the runs of a shard. They occupy its address space from
// s.bottom to the end. Two neighbouring runs are never both free, except while
// purgeRun returns the memory of one of them. The shard's mutex guards all
// fields.
type extents struct {
	runs   []run // by the index of the unit, for the whole address space
	bottom uint32
	bins   [numBins]uint32 // for each bin, one of its free runs; 0: the bin is empty
	binned [(numBins + 63) / 64]uint64
	dirty  uint32 // number of units in free runs that may still be backed by physical memory
	used   uint32 // number of units in extents that are in use
}

// Free runs are kept in bins by their length. Up to exactBins units, each
// length has its own bin. Above that, there are eight bins between a power of two
// and the next.
const (
	exactBins = 64
	binSteps  = 8
	numBins   = exactBins + (32-12+granuleShift-6)*binSteps + 1
)

// binOf returns the bin for a free run with this number of units.
func binOf(units uint32) uint32 {
	if units < exactBins {
		return units
	}
	octave := uint32(bits.Len32(units)) - 1
	return exactBins + (octave-6)*binSteps + units>>(octave-3) - binSteps
}

// fitBin returns the first bin in which every run has at least this number of
// units.
func fitBin(units uint32) uint32 {
	if units < exactBins {
		return units
	}
	octave := uint32(bits.Len32(units)) - 1
	return binOf(units + 1<<(octave-3) - 1)
}

func unitsFor(size int) uint32 { return uint32((size + unitBytes - 1) / unitBytes) }

func (s *shard) initExtents() {
	n := s.reach / unitBytes
	s.runs = unsafe.Slice((*run)(mustReserve(s.arena, n*unsafe.Sizeof(run{}))), n)
	s.bottom = uint32(n)
}

// allocExtent allocates a run of units, and returns its reference. It returns 0
// if there is not enough room.
func (s *shard) allocExtent(units uint32) reference {
	at := s.findRun(units)
	switch {
	case at != 0:
		s.unbin(at)
		r := &s.runs[at]
		if r.state&runDirty != 0 {
			s.dirty -= units // the remainder stays counted as dirty
		}
		s.runs[at+r.units-1].state &^= runFreeLast
		if rest := r.units - units; rest > 0 { // use the upper part, so that the rest can merge with the free range below the extents
			s.bin(at, rest, r.state&runDirty)
			at += rest
		}
	case s.bottomBytes() >= s.topBytes()+uintptr(units)*unitBytes:
		s.bottom -= units
		at = s.bottom
		s.updateRoom()
	default:
		return 0
	}
	s.runs[at] = run{units: units, state: runUsed}
	s.used += units
	s.inUse.add(int64(units) * unitBytes)
	return reference(at << unitRefShift)
}

// findRun returns a free run that has at least this number of units, but not
// many more. It returns 0 if there is none.
func (s *shard) findRun(units uint32) uint32 {
	if b, ok := bitset(s.binned[:]).lowest(fitBin(units)); ok {
		return s.bins[b]
	}
	return 0
}

// extentUnits returns the number of units of an extent. The caller must have
// locked the slot to which the extent belongs.
func (s *shard) extentUnits(ref reference) uint32 { return s.runs[ref>>unitRefShift].units }

// trim shortens an extent to this number of units, and frees the rest.
func (s *shard) trim(ref reference, units uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := uint32(ref) >> unitRefShift
	rest := s.runs[at].units - units
	s.runs[at].units = units
	s.runs[at+units] = run{units: rest, state: runUsed}
	s.freeExtent(reference((at + units) << unitRefShift))
}

// freeExtent frees an extent. The shard keeps its memory for later extents,
// until purge returns the memory to the system.
func (s *shard) freeExtent(ref reference) {
	at := uint32(ref) >> unitRefShift
	r := s.runs[at]
	if r.state != runUsed {
		panic("store: free of an object that is not allocated")
	}
	s.used -= r.units
	s.inUse.add(-int64(r.units) * unitBytes)
	s.dirty += r.units
	s.join(at, r.units, runDirty)
}

// join merges a run of units with its free neighbours, and adds the result to a
// bin. state has the flag runDirty if the run may still be backed by physical
// memory.
func (s *shard) join(at, units uint32, state runState) {
	if after := at + units; after < uint32(len(s.runs)) && s.runs[after].state&runFree != 0 {
		s.unbin(after)
		state |= s.absorb(after, units, state)
		units += s.runs[after].units
	}
	if at > s.bottom && s.runs[at-1].state&runFreeLast != 0 {
		before := at - s.runs[at-1].units
		s.unbin(before)
		state |= s.absorb(before, units, state)
		s.runs[at-1].state &^= runFreeLast
		units += s.runs[before].units
		at = before
	}
	s.bin(at, units, state)
}

// absorb must be called before a free run is merged with other free units. It
// returns that run's runDirty flag. If either part of the merged run is dirty,
// the whole run counts as dirty, so absorb updates s.dirty. The units and state
// arguments describe the other part.
func (s *shard) absorb(at, units uint32, state runState) runState {
	r := &s.runs[at]
	switch had := r.state & runDirty; {
	case had != 0 && state&runDirty == 0:
		s.dirty += units
	case had == 0 && state&runDirty != 0:
		s.dirty += r.units
	}
	return r.state & runDirty
}

// bin adds a free run to its bin.
func (s *shard) bin(at, units uint32, dirty runState) {
	s.runs[at] = run{units: units, next: at, prev: at, state: runFree | dirty&runDirty}
	last := &s.runs[at+units-1]
	last.units = units
	last.state |= runFreeLast
	b := binOf(units)
	if head := s.bins[b]; head != 0 {
		r := &s.runs[at]
		r.next, r.prev = head, s.runs[head].prev
		s.runs[r.prev].next = at
		s.runs[head].prev = at
	}
	s.bins[b] = at
	s.binned[b/64] |= 1 << (b % 64)
}

// unbin removes a free run from its bin. The run no longer counts as free.
func (s *shard) unbin(at uint32) {
	r := &s.runs[at]
	b := binOf(r.units)
	if s.bins[b] == at {
		s.bins[b] = r.next
	}
	if s.bins[b] == at {
		s.bins[b] = 0
		s.binned[b/64] &^= 1 << (b % 64)
	}
	s.runs[r.prev].next, s.runs[r.next].prev = r.next, r.prev
	r.next, r.prev = 0, 0
	r.state &^= runFree
	s.runs[at+r.units-1].state &^= runFreeLast
}

func (s *shard) bottomBytes() uintptr { return uintptr(s.bottom) * unitBytes }
