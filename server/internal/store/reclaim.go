package store

// After deletions and changes of size, some pages contain only a few objects. A
// reclaim round empties such pages. First, shard.plan chooses pages whose
// objects fit into other pages. From then on, no new object is allocated in the
// chosen pages. continueRound then locks one slot after the other, and moves
// the slot's objects to other pages. When all slots are done, the chosen pages
// are empty.

// reclaim is the state of a round. It points to the next part of the work.
type reclaim struct {
	running bool
	drain   bitset // the pages that shard.plan has chosen
	slot    int    // index of the next table
	segment uint32 // index of the next segment in this table
	at      uint64 // position of the next bucket in this table; see nextPosition
}

// A round begins if it can free at least 1/wasteParts of the used pages, and no
// fewer than wastePages. It also begins if free pages are scattered among used
// ones, so that their memory cannot be returned to the system. These free pages
// must amount to at least one chunk, and to 1/holeParts of the used pages.
const (
	wasteParts = 24
	wastePages = chunkPages / 2
	holeParts  = 64
	spareParts = 128 // a round leaves room for needed + needed/spareParts + sparePages pages
	sparePages = 4
)

// These numbers measure work. Examining one bucket costs 1.
const (
	moveCost    = 8
	costAtOnce  = 256  // approximate maximum work each time a slot is locked
	pagesAtOnce = 4096 // number of pages that shard.plan examines each time it locks the shard
)

// surplus returns how many pages a full compaction would free, by class and in
// total, and how many pages are in use.
func (s *shard) surplus() (byClass [numClasses]uint32, sum, used uint32) {
	for c := range s.classes {
		pages, live := s.classes[c].pages, s.classes[c].live
		used += pages
		byClass[c] = pages - (live+pageObjects[c]-1)/pageObjects[c]
		sum += byClass[c]
	}
	return byClass, sum, used
}

// held returns the number of pages in chunks that may be backed by physical
// memory, and how many of those pages are free.
func (s *shard) held() (pages, free uint32) {
	for i := range s.chunks {
		if s.chunks[i].held {
			pages += chunkPages
			free += chunkPages - uint32(s.chunks[i].used)
		}
	}
	return pages, free
}

// plan begins a round if the round would free enough memory.
func (s *shard) plan() {
	s.mu.Lock()
	defer s.mu.Unlock()
	quota, sum, used := s.surplus()
	needs := used - sum
	limit := (needs+needs/spareParts+sparePages)/chunkPages*chunkPages + chunkPages // all pages from this index must become free
	held, _ := s.held()
	fewSparePages := sum < max(wastePages, used/wasteParts)
	fewHoles := held < limit+max(chunkPages, used/holeParts)
	if fewSparePages && fewHoles {
		return
	}
	s.reclaim = reclaim{running: true}
	for at := s.top - 1; at > 0; at-- {
		if at%pagesAtOnce == 0 {
			s.mu.Unlock() // let other goroutines allocate memory
			s.mu.Lock()
		}
		p := &s.pages[at]
		mayStay := at < limit && quota[p.class] == 0 // below the limit, and its class has no page to spare
		if p.state != pageInUse || mayStay {
			continue
		}
		if quota[p.class] > 0 {
			quota[p.class]--
		}
		if p.next != 0 {
			s.unlinkPage(at)
		}
		p.state = pageDraining
		s.reclaim.drain.add(at)
	}
}

// finish ends a round. If some objects could not be moved, their pages stay in
// use.
func (s *shard) finish() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for at, ok := s.reclaim.drain.lowest(0); ok; at, ok = s.reclaim.drain.lowest(at + 1) {
		p := &s.pages[at]
		if p.state != pageDraining {
			continue
		}
		p.state = pageInUse
		if uint32(p.used) < pageObjects[p.class] {
			s.linkPage(at)
		}
	}
	s.reclaim = reclaim{}
}

// drains reports whether an object is in one of the chosen pages.
func (r *reclaim) drains(ref reference) bool { return r.drain.has(uint32(ref) >> pageRefShift) }

// continueRound does a part of a round, and subtracts its cost from budget. It
// stops when budget is used up. The shard owns tables[0], tables[step],
// tables[2*step] and so on.
func (s *shard) continueRound(tables []table, step int, budget *int) {
	r := &s.reclaim
	for r.slot < len(tables) {
		t := &tables[r.slot]
		done, ok := true, true
		if t.account.keys.load() > 0 {
			if *budget <= 0 {
				return
			}
			cost := min(*budget, costAtOnce)
			*budget -= cost
			if !t.mu.TryLock() { // the slot may stay locked for a long time; try again in the next call
				*budget += cost
				return
			}
			t.found = place{}
			done, ok = t.relocate(r, &cost)
			t.mu.Unlock()
			*budget += cost
		}
		if !ok {
			break
		}
		if done {
			r.slot += step
			r.segment, r.at = 0, 0
		}
	}
	s.finish()
}

// relocate moves the objects of a slot out of the chosen pages, as far as
// budget allows. allMoved reports whether all of them were moved. ok is
// false if there is no room for them.
func (t *table) relocate(r *reclaim, budget *int) (allMoved, ok bool) {
	if t.buckets == 0 {
		return true, true
	}
	if r.at == 0 {
		if allMoved, ok := t.relocateBuckets(r, budget); !allMoved || !ok {
			return allMoved, ok
		}
	}
	for {
		at := t.buckets.index(r.at)
		if !t.relocateChain(r, t.shard.bucketRef(t.buckets, at), budget) {
			return false, false
		}
		r.at = nextPosition(r.at, t.buckets.mask(at))
		if r.at == 0 {
			return true, true
		}
		if *budget <= 0 {
			return false, true
		}
	}
}

// relocateBuckets moves the objects that contain the slot's buckets. Its
// results are those of relocate.
func (t *table) relocateBuckets(r *reclaim, budget *int) (done, ok bool) {
	s := t.shard
	if b := t.buckets; r.drains(b.ref()) {
		ref := s.moveObject(b.ref(), b.size(), budget)
		if ref == 0 {
			return false, false
		}
		t.buckets = makeBuckets(ref, b.n())
	}
	for b := t.buckets; !b.flat() && r.segment < b.segments(); r.segment++ {
		*budget--
		if *budget <= 0 {
			return false, true
		}
		if at := s.segment(b, r.segment); r.drains(*at) {
			ref := s.moveObject(*at, segmentBytes, budget)
			if ref == 0 {
				return false, false
			}
			*at = ref
		}
	}
	return true, true
}

// relocateChain moves the entries in a chain of buckets, and all of its buckets
// except the first. It returns false if there is no room.
func (t *table) relocateChain(r *reclaim, chain reference, budget *int) bool {
	s := t.shard
	for {
		*budget--
		b := s.bucket(chain)
		for set := b.filled(); set != 0; set &= set - 1 {
			if at := &b.refs[cellOf(set)]; r.drains(*at) {
				ref := s.moveObject(*at, s.entry(*at).layout().size(), budget)
				if ref == 0 {
					return false
				}
				*at = ref
			}
		}
		next := b.next()
		if next == 0 {
			return true
		}
		if r.drains(next) {
			if next = s.moveObject(next, bucketBytes, budget); next == 0 {
				return false
			}
			b.setNext(next)
		}
		chain = next
	}
}

// moveObject moves an object and returns its new reference. It returns 0 if
// there is no room.
func (s *shard) moveObject(from reference, size int, budget *int) reference {
	to := s.alloc(size)
	if to != 0 {
		copy(s.bytes(to, size), s.bytes(from, size))
		s.free(from)
		*budget -= moveCost
	}
	return to
}
