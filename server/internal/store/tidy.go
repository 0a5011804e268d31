package store

import "math"

// clearedTable holds the buckets of a slot whose keys were removed by Clear.
// Their memory must still be freed.
type clearedTable struct {
	buckets buckets
	left    uint32 // buckets from this index up have been freed
	keys    int64  // number of keys that the table had
	bytes   int64  // size of the entries that the table had
}

// rest returns the approximate size of the entries that were not freed yet.
func (d *clearedTable) rest() int64 {
	return int64(float64(d.bytes) * float64(d.left) / float64(d.buckets.n()))
}

// discardTable frees the memory of a table and its entries. If freeNow
// is false, it leaves that to Tidy.
func (s *shard) discardTable(b buckets, keys int, bytes int64, freeNow bool) {
	d := clearedTable{b, b.n(), int64(keys), bytes}
	if freeNow {
		limit := math.MaxInt
		s.freeTable(&d, &limit)
		return
	}
	s.mu.Lock()
	s.cleared = append(s.cleared, d)
	s.inUse.add(-bytes)
	s.mu.Unlock()
}

// freeTable frees keys of a cleared table, beginning with the last bucket. It
// frees about *limit keys, and subtracts the work done from *limit. It returns
// true when the whole table is free.
func (s *shard) freeTable(d *clearedTable, limit *int) bool {
	for ; d.left > 0; d.left-- {
		if *limit <= 0 {
			return false
		}
		head := s.bucketRef(d.buckets, d.left-1)
		for ref := head; ref != 0; {
			b := s.bucket(ref)
			for set := b.filled(); set != 0; set &= set - 1 {
				prefetch(s.at(b.refs[cellOf(set)]))
			}
			s.mu.Lock()
			for set := b.filled(); set != 0; set &= set - 1 {
				s.freeLocked(b.refs[cellOf(set)])
				*limit--
			}
			next := b.next()
			if ref != head {
				s.freeLocked(ref)
			}
			s.mu.Unlock()
			ref = next
		}
		*limit--
	}
	if !d.buckets.flat() {
		for i := range d.buckets.segments() {
			s.free(*s.segment(d.buckets, i))
		}
	}
	s.free(d.buckets.ref())
	return true
}

// freeCleared continues to free cleared tables. limit has the same meaning as in
// freeTable. freeCleared returns true if some tables are left.
func (s *shard) freeCleared(limit *int) (more bool) {
	for {
		s.mu.Lock()
		if len(s.cleared) == 0 {
			s.mu.Unlock()
			return false
		}
		d := s.cleared[0]
		s.mu.Unlock()
		before := d.rest()
		done := s.freeTable(&d, limit)
		s.mu.Lock()
		s.inUse.add(before - d.rest()) // discardTable has subtracted these entries before, and freeTable did it again
		if done {
			s.cleared = s.cleared[1:]
			s.freed += d.keys
		} else {
			s.cleared[0] = d
		}
		s.mu.Unlock()
		if !done {
			return true
		}
	}
}

// Tidy does a part of the maintenance of each shard. Each call begins with a
// different shard.
func (a *Arena) Tidy(_ int64, limit int) (more bool) {
	a.tidying.Lock()
	defer a.tidying.Unlock()
	for range a.shards {
		first := a.tidyAt
		a.tidyAt = (a.tidyAt + 1) % len(a.shards)
		more = a.tidyShard(first, &limit) || more
	}
	return more
}

// tidyShard does a part of the maintenance of one shard. It reports whether
// there is more to do.
func (a *Arena) tidyShard(first int, limit *int) (more bool) {
	s := &a.shards[first]
	if s.freeCleared(limit) {
		return true
	}
	if !s.reclaim.running {
		s.plan()
	}
	round := s.reclaim.running
	if round {
		budget := *limit * moveCost
		s.continueRound(a.tables[first:], len(a.shards), &budget)
		*limit = budget / moveCost
	}
	return s.giveBack(limit) || round // after this round, another one may be necessary
}

// giveBack returns free memory to the system. It keeps a few free pages, and
// some memory of free extents. It returns true if it used up *limit before it
// was done.
func (s *shard) giveBack(limit *int) (more bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, free := s.held()
	for at := len(s.chunks) - 1; at > 0 && free >= chunkPages+sparePages; at-- {
		if c := &s.chunks[at]; c.used > 0 || !c.held {
			continue
		}
		if *limit <= 0 {
			return true
		}
		*limit -= chunkPages
		free -= chunkPages
		s.giveChunk(uint32(at))
	}
	s.lowerTop()
	for s.mustPurge() {
		if *limit <= 0 {
			return true
		}
		*limit -= chunkPages
		s.purge()
	}
	s.raiseBottom()
	return false
}

// giveChunk returns the memory of a chunk to the system. All of its pages must
// be free. It unlocks the shard meanwhile, so that other pages can be
// allocated.
func (s *shard) giveChunk(at uint32) {
	begin := at * chunkPages
	for i := range uint32(chunkPages) {
		s.freePages.remove(begin + i)
	}
	s.freeCount -= chunkPages
	s.mu.Unlock()
	release(s.page(begin), chunkBytes)
	s.mu.Lock()
	for i := range uint32(chunkPages) {
		s.freePages.add(begin + i)
	}
	s.freeCount += chunkPages
	s.lowFree = min(s.lowFree, begin)
	s.chunks[at].held = false
}

// lowerTop removes the last chunks if their memory has been returned to the
// system.
func (s *shard) lowerTop() {
	for last := len(s.chunks) - 1; last > 0 && s.chunks[last] == (chunk{}); last-- {
		s.releaseAhead()
		s.chunks = s.chunks[:last]
		for range chunkPages {
			s.top--
			s.freePages.remove(s.top)
		}
		s.freeCount -= chunkPages
	}
	s.lowFree = min(s.lowFree, s.top)
	s.updateRoom()
}

// Free extents keep some of their memory for reuse: up to keptUnits plus
// 1/keptPart of the units in use.
const (
	keptUnits = 1 << 20 / unitBytes
	keptPart  = 32
)

// purge returns the memory of a free extent to the system. It chooses one of
// the longest dirty extents.
func (s *shard) purge() {
	for b := numBins - 1; b >= 0; b-- {
		head := s.bins[b]
		for at := head; at != 0; {
			if s.runs[at].state&runDirty != 0 {
				s.purgeRun(at)
				return
			}
			at = s.runs[at].next
			if at == head {
				break
			}
		}
	}
	panic("store: dirty units are counted, but no free extent is dirty")
}

// purgeRun returns the memory of a free extent to the system. It unlocks the
// shard meanwhile, so that other extents can be allocated.
func (s *shard) purgeRun(at uint32) {
	s.unbin(at)
	units := s.runs[at].units
	s.dirty -= units
	s.runs[at].state = runUsed
	s.mu.Unlock()
	release(s.at(reference(at<<unitRefShift)), uintptr(units)*unitBytes)
	s.mu.Lock()
	s.join(at, units, 0)
}

// raiseBottom removes the first extents if they are free and not dirty.
// Their address space is then available for pages.
func (s *shard) raiseBottom() {
	for s.bottom < uint32(len(s.runs)) && s.runs[s.bottom].state&(runFree|runDirty) == runFree {
		at := s.bottom
		s.unbin(at)
		s.bottom += s.runs[at].units
	}
	s.updateRoom()
}

// mustPurge reports whether memory of freed extents must go back to the system:
// because there is more of it than is worth keeping, or because the shard is nearly
// full.
func (s *shard) mustPurge() bool {
	keepsTooMuch := s.dirty > keptUnits+s.used/keptPart
	nearlyFull := s.room.Load() < 2*s.reserveBytes()
	return keepsTooMuch || (nearlyFull && s.dirty > 0)
}
