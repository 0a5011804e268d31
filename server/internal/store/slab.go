package store

import "unsafe"

// A chunk is a group of pages. The store obtains memory from the system and
// returns it in units of a chunk. A chunk is as large as one of the processor's
// huge pages.
const (
	chunkBytes   = 2 << 20
	chunkPages   = chunkBytes / pageBytes
	pageRefShift = pageShift - granuleShift
)

// hugeFromChunk returns the index of a shard's first chunk for which the store
// asks for huge pages. They avoid most address translations, which in a virtual
// machine cost more than reading the data. But each shard's last huge page is
// partly unused. So the more shards there are, the later they begin.
func (s *shard) hugeFromChunk() int { return max(1, len(s.arena.shards)/fewShards) }

// page describes a page. It is stored outside of the page, so that a search for
// room does not read unused memory.
type page struct {
	next, prev uint32 // neighbours in a ring: all pages of the same class that have room; 0: the page is not in the ring
	used       uint16 // number of objects in use; never more than p.bump
	bump       uint16 // number of positions in the page that were ever used for an object
	free       uint16 // position of the first free object below p.bump, in granules; each free object holds the position of the next
	class      class
	state      pageState
}

// noObject is the end of a page's list of free objects.
const noObject = 0xffff

// pageState says how a page is used.
//
//	free -> inUse -> draining
//	 ^        |         |
//	 +--------+---------+   when its last object is freed
type pageState uint8

const (
	pageFree pageState = iota
	pageInUse
	// pageDraining means that no new object is allocated in the page, since
	// reclaim is moving its objects to other pages.
	pageDraining
)

// slabs holds the pages of a shard, which contain the small objects. The
// shard's mutex guards all fields.
type slabs struct {
	pages   []page // by index, for the whole address space
	classes [numClasses]classPages
	chunks  []chunk
	top     uint32 // number of pages in all chunks
	ahead   uint32 // number of preallocated chunks above s.top

	freePages bitset
	lowFree   uint32 // no page below this index is free
	freeCount uint32
}

// classPages describes the pages of one size class.
type classPages struct {
	partial uint32 // head of the ring of pages that have room; 0: none
	pages   uint32
	live    uint32 // number of objects in use
}

// chunk describes a chunk.
type chunk struct {
	used uint8 // number of its pages that are in use
	held bool  // the chunk may be backed by physical memory
}

func (s *shard) initSlabs() {
	n := s.reach / pageBytes
	s.pages = unsafe.Slice((*page)(mustReserve(s.arena, n*unsafe.Sizeof(page{}))), n)
	s.growChunk()
	s.takePage() // page 0 stays in use, so that no object has the reference 0
}

// allocObject allocates an object of a class, and returns its reference. It
// returns 0 if there is no room.
func (s *shard) allocObject(c class) reference {
	pool := &s.classes[c]
	at := pool.partial
	if at == 0 {
		if at = s.takePage(); at == 0 {
			return 0
		}
		pool.pages++
		s.pages[at] = page{free: noObject, class: c, state: pageInUse}
		s.linkPage(at)
	}
	p := &s.pages[at]
	ref := reference(at << pageRefShift)
	if p.free != noObject {
		ref += reference(p.free)
		p.free = *(*uint16)(s.at(ref))
	} else {
		ref += reference(uint32(p.bump) * classBytes[c] >> granuleShift)
		p.bump++
	}
	p.used++
	pool.live++
	s.inUse.add(int64(classBytes[c]))
	if uint32(p.used) == pageObjects[c] {
		s.unlinkPage(at)
	}
	return ref
}

// freeObject frees an object. The next object in this page will use the same
// memory, which is probably still in the processor's cache.
func (s *shard) freeObject(ref reference) {
	at := uint32(ref) >> pageRefShift
	p := &s.pages[at]
	holdsObjects := p.state == pageInUse || p.state == pageDraining
	if !holdsObjects || p.used == 0 {
		panic("store: free of an object that is not allocated")
	}
	*(*uint16)(s.at(ref)) = p.free
	p.free = uint16(ref & (1<<pageRefShift - 1))
	p.used--
	pool := &s.classes[p.class]
	pool.live--
	s.inUse.add(-int64(classBytes[p.class]))
	if p.used == 0 {
		if p.next != 0 {
			s.unlinkPage(at)
		}
		pool.pages--
		s.givePage(at)
		return
	}
	if p.next == 0 && p.state == pageInUse {
		s.linkPage(at)
	}
}

// linkPage adds a page to the ring of its class. The next object of the class
// will be allocated in this page.
func (s *shard) linkPage(at uint32) {
	p := &s.pages[at]
	pool := &s.classes[p.class]
	p.next, p.prev = at, at
	if pool.partial != 0 {
		before := &s.pages[pool.partial]
		p.next, p.prev = pool.partial, before.prev
		s.pages[before.prev].next = at
		before.prev = at
	}
	pool.partial = at
}

// unlinkPage removes a page from the ring of its class.
func (s *shard) unlinkPage(at uint32) {
	p := &s.pages[at]
	pool := &s.classes[p.class]
	if pool.partial == at {
		pool.partial = p.next
	}
	if pool.partial == at {
		pool.partial = 0
	}
	s.pages[p.prev].next, s.pages[p.next].prev = p.next, p.prev
	p.next, p.prev = 0, 0
}

// takePage allocates the free page with the lowest index and returns that
// index. It returns 0 if there is no room.
func (s *shard) takePage() uint32 {
	at, ok := s.freePages.lowest(s.lowFree)
	if !ok {
		at = s.top
		if !s.growChunk() {
			return 0
		}
	}
	s.freePages.remove(at)
	s.freeCount--
	if s.freeCount == lowPages {
		s.arena.requestMemory()
	}
	s.lowFree = at + 1
	chunk := &s.chunks[at/chunkPages]
	chunk.used++
	chunk.held = true
	return at
}

// givePage frees a page.
func (s *shard) givePage(at uint32) {
	s.pages[at].state = pageFree
	s.freePages.add(at)
	s.freeCount++
	s.lowFree = min(s.lowFree, at)
	s.chunks[at/chunkPages].used--
}

// growChunk adds a chunk of free pages above s.top. It returns false if there is
// no room.
func (s *shard) growChunk() bool {
	if !s.roomForChunks(1) {
		return false
	}
	if s.ahead == 0 && len(s.chunks) >= s.hugeFromChunk() {
		hugePages(s.page(s.top), chunkBytes)
	}
	s.chunks = append(s.chunks, chunk{held: s.ahead > 0})
	s.ahead -= min(s.ahead, 1)
	for range chunkPages {
		s.freePages.add(s.top)
		s.top++
	}
	s.freeCount += chunkPages
	s.updateRoom()
	return true
}

// roomForChunks reports whether n more chunks fit between s.top and the extents.
func (s *shard) roomForChunks(n uint32) bool {
	return s.bottomBytes() >= s.topBytes()+uintptr(n)*chunkBytes
}

// page returns the address of the page with this index.
func (s *shard) page(at uint32) unsafe.Pointer { return s.at(reference(at << pageRefShift)) }

func (s *shard) topBytes() uintptr { return uintptr(s.top) * pageBytes }
