package store

// Footprint describes the memory of a Store.
type Footprint struct {
	Used    int64 // size of keys, values and tables
	Taken   int64 // memory that was obtained from the system for them
	Objects int64 // size of all Objects, which are in Go's memory
	// Dropped is the number of bytes released since the start by removing or
	// shrinking Objects. Go's garbage collector frees this memory.
	Dropped int64
	// Dead is the number of keys that were removed by Clear, but not freed by
	// Tidy yet. Freed is the number of such keys that Tidy has freed since the
	// start.
	Dead, Freed int64

	HeapBudget int64 // as returned by Arena.HeapBudget
}

// Footprint returns the memory that keys, values and tables use. It does not
// include the allocator's bookkeeping.
func (a *Arena) Footprint() (f Footprint) {
	f.HeapBudget = a.HeapBudget()
	for i := range a.shards {
		s := &a.shards[i]
		f.Dropped += s.dropped.Load()
		f.Objects += s.objectBytes.Load()
		s.mu.Lock()
		for class, pool := range s.classes {
			f.Used += int64(pool.live) * int64(classBytes[class])
			f.Taken += int64(pool.pages) * pageBytes
		}
		f.Freed += s.freed
		for _, d := range s.cleared {
			f.Dead += d.keys
		}
		f.Used += int64(s.extents.used) * unitBytes
		f.Taken += int64(s.extents.used+s.dirty) * unitBytes
		s.mu.Unlock()
	}
	return f
}

// Held returns the size of all keys, values and tables. It needs no lock. It
// does not include keys that Clear has removed and Tidy has not freed yet.
func (a *Arena) Held() int64 {
	return a.sum(func(s *shard) int64 { return s.inUse.load() + s.objectBytes.Load() })
}
