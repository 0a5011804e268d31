package value

import (
	"hash/maphash"
	"math/bits"
	"unsafe"
)

// table implements Hash and Set. Its entries are stored in slabs, and an index
// finds them by the hash of their key. The index works by extendible hashing:
// the first bits of a hash select an element of the directory, which contains
// the number of a segment. A segment consists of groups, and a group has slots
// that refer to entries.
//
//	directory[hash >> (64-depth)] -> segment -> group[the next bits] -> slot -> chunk
//
// When a segment is full, it is rebuilt with more groups. A large segment is
// split into two instead. So even in a large table, no change takes much longer
// than rebuilding one segment.
//
// An entry belongs to the group that its hash selects. If this group is full,
// the entry is in one of the next groups. So the entries of a segment are
// nearly in the order of their hashes. scan relies on this: it visits the
// entries in that order, even if the index changes between its calls.
type table struct {
	slabs
	pairs bool // the entries have values, as in a Hash

	directory []uint32  // numbers of segments; its length is 1 << depth, or 0 if the table is empty
	segments  []segment // by number
	depth     uint8
	deepest   int // number of segments that have the same depth as the directory
	widest    int // largest number of groups that any segment has had
	groups    int // number of groups in all segments
	count     int

	emptyingAt int // position in the slab that is being emptied

	firstDirectory [1]uint32 // see appendInline
	firstSegments  [1]segment
}

// segment contains the entries whose hashes share a prefix.
type segment struct {
	groups []group
	count  uint32
	prefix uint32
	depth  uint8 // number of bits in the prefix
}

// group is a cache line with slots for entries. A slot has a tag and a
// reference. The tag is the last byte of the entry's hash.
type group struct {
	tags     uint64 // tags of the first 8 slots, one byte each; 0: the slot is free
	low      [groupSlots]uint32
	moreTags uint16 // tags of the last 2 slots
	overflow uint16 // number of entries that belong to this group or an earlier one, and are stored in a later one
	high     [groupSlots]uint8
	used     uint8
	_        uint8
}

const (
	groupSlots  = 10
	firstTags   = 8
	maxGroups   = 32 // largest number of groups in a segment, unless its depth is maxDepth
	maxDepth    = 24 // largest number of bits in a prefix; the tag needs the low bits of the hash
	cursorShift = 64 - maxDepth - 32

	tableBytes = int64(unsafe.Sizeof(table{}))
	groupBytes = int64(unsafe.Sizeof(group{}))
)

// seed is random, so that clients cannot choose keys with the same hash.
var seed = maphash.MakeSeed()

func hashOf(key []byte) uint64 { return maphash.Bytes(seed, key) }

func newTable(pairs bool) table { return table{slabs: newSlabs(), pairs: pairs, widest: 1} }

// tagOf returns the tag of a hash: its last byte, or 1 if that is 0.
func tagOf(hash uint64) uint8 { return uint8(hash) | uint8((uint64(uint8(hash))-1)>>63) }

// match returns the slots with this tag as a bit mask, which may include false
// positives.
func (g *group) match(tag uint8) uint64 {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	differ := g.tags ^ ones*uint64(tag)
	found := (differ - ones) &^ differ & tops
	found = found >> 7 * 0x0102040810204080 >> 56 // pack into one bit per slot
	if uint8(g.moreTags) == tag {
		found |= 1 << firstTags
	}
	if uint8(g.moreTags>>8) == tag {
		found |= 1 << (firstTags + 1)
	}
	return found
}

func (g *group) tag(slot int) uint8 {
	if slot < firstTags {
		return uint8(g.tags >> (8 * slot))
	}
	return uint8(g.moreTags >> (8 * (slot - firstTags)))
}

func (g *group) setTag(slot int, tag uint8) {
	if slot < firstTags {
		g.tags = g.tags&^(0xFF<<(8*slot)) | uint64(tag)<<(8*slot)
		return
	}
	slot -= firstTags
	g.moreTags = g.moreTags&^(0xFF<<(8*slot)) | uint16(tag)<<(8*slot)
}

func (g *group) ref(slot int) chunkRef { return chunkRef(g.low[slot]) | chunkRef(g.high[slot])<<32 }

func (g *group) setRef(slot int, r chunkRef) {
	g.low[slot], g.high[slot] = uint32(r), uint8(r>>32)
}

// put stores a reference in a free slot. The group must have one.
func (g *group) put(tag uint8, r chunkRef) {
	slot := 0
	for g.tag(slot) != 0 {
		slot++
	}
	g.setTag(slot, tag)
	g.setRef(slot, r)
	g.used++
}

// home returns the index of the group to which a hash belongs.
func (s *segment) home(hash uint64) int {
	return int(hash << s.depth >> 32 * uint64(len(s.groups)) >> 32)
}

// next returns the index of the group after this one. The first group follows
// the last.
func (s *segment) next(at int) int {
	if at+1 == len(s.groups) {
		return 0
	}
	return at + 1
}

// insert adds an entry to its group or, if that group is full, to the next one
// with a free slot.
func (s *segment) insert(hash uint64, r chunkRef) {
	at := s.home(hash)
	for s.groups[at].used == groupSlots {
		s.groups[at].overflow++
		at = s.next(at)
	}
	s.groups[at].put(tagOf(hash), r)
	s.count++
}

// place is the position of an entry in the index.
type place struct {
	segment     int
	group, slot int
}

// segmentOf returns the number of the segment for a hash. The table must not be
// empty.
func (t *table) segmentOf(hash uint64) int {
	return int(t.directory[hash>>(64-t.depth)])
}

// find returns the position of an entry, and the reference of its chunk. ok is
// false if there is no entry with this key.
func (t *table) find(key []byte, hash uint64) (p place, r chunkRef, ok bool) {
	if t.count == 0 {
		return p, 0, false
	}
	p.segment = t.segmentOf(hash)
	s := &t.segments[p.segment]
	p.group = s.home(hash)
	tag := tagOf(hash)
	for range s.groups {
		g := &s.groups[p.group]
		for found := g.match(tag); found != 0; found &= found - 1 {
			p.slot = bits.TrailingZeros64(found)
			r = g.ref(p.slot)
			if g.tag(p.slot) == tag && t.isKey(r, key) {
				return p, r, true
			}
		}
		if g.overflow == 0 {
			break
		}
		p.group = s.next(p.group)
	}
	return p, 0, false
}

// set adds an entry, or changes the value of an existing one. It reports
// whether the entry is new.
func (t *table) set(key, value []byte) (added bool) {
	hash := hashOf(key)
	p, r, found := t.find(key, hash)
	size := t.entrySize(key, value)
	if !found {
		t.makeRoom(hash)
		r = t.alloc(size)
		t.write(r, key, value)
		t.segments[t.segmentOf(hash)].insert(hash, r)
		t.count++
		return true
	}
	if !t.pairs {
		return false
	}
	had := t.chunkSize(t.at(r))
	if had == size {
		t.write(r, key, value)
		return false
	}
	moved := t.alloc(size)
	t.write(moved, key, value)
	t.segments[p.segment].groups[p.group].setRef(p.slot, moved)
	t.release(r, had)
	t.tidy()
	return false
}

// remove removes an entry, and reports whether it existed.
func (t *table) remove(key []byte) bool {
	hash := hashOf(key)
	p, r, found := t.find(key, hash)
	if !found {
		return false
	}
	s := &t.segments[p.segment]
	for at := s.home(hash); at != p.group; {
		s.groups[at].overflow--
		at = s.next(at)
	}
	g := &s.groups[p.group]
	g.setTag(p.slot, 0)
	g.used--
	s.count--
	t.count--
	t.release(r, t.chunkSize(t.at(r)))
	if t.count == 0 {
		*t = newTable(t.pairs)
		return true
	}
	t.shrinkSegment(p.segment)
	t.tidy()
	return true
}

// tidyBytes is the approximate number of bytes that tidy handles in one call.
const tidyBytes = 512

// tidy reclaims the memory of free chunks. If there are too many of them, it
// chooses a slab and moves its entries to other slabs. Each call does a part of
// this work.
func (t *table) tidy() {
	if t.emptying < 0 {
		if !t.fragmented() {
			return
		}
		t.beginEmptying(t.chunkSize)
		t.emptyingAt = 0
		if t.head < 0 {
			sl := &t.list[t.emptying]
			t.reserve(len(sl.data) - sl.free)
		}
	}
	data := t.list[t.emptying].data
	for until := t.emptyingAt + tidyBytes; t.emptyingAt < until && t.emptyingAt < len(data); {
		chunk := data[t.emptyingAt:]
		if chunk[0] == freeMark {
			t.emptyingAt += freeChunkBytes(chunk)
			continue
		}
		t.emptyingAt += t.move(chunk, chunkRef(t.emptying)<<granuleBits|chunkRef(t.emptyingAt/granuleBytes))
	}
	if t.emptyingAt >= len(data) {
		number := t.emptying
		t.emptying = -1
		t.drop(number)
	}
}

// move copies an entry to another chunk, and updates the index. It returns the
// size of the old chunk.
func (t *table) move(chunk []byte, from chunkRef) (size int) {
	k, v, head := t.lengths(chunk)
	size = chunkBytes(head + k + v)
	to := t.alloc(size)
	copy(t.at(to), chunk[:head+k+v])
	t.relink(hashOf(chunk[head:head+k]), from, to)
	t.list[t.emptying].free += size
	t.freeBytes += int64(size)
	return size
}

// relink changes the reference of an entry in the index. hash is the hash of
// the entry's key.
func (t *table) relink(hash uint64, from, to chunkRef) {
	s := &t.segments[t.segmentOf(hash)]
	at, tag := s.home(hash), tagOf(hash)
	for range s.groups {
		g := &s.groups[at]
		for found := g.match(tag); found != 0; found &= found - 1 {
			if slot := bits.TrailingZeros64(found); g.ref(slot) == from && g.tag(slot) == tag {
				g.setRef(slot, to)
				return
			}
		}
		at = s.next(at)
	}
	panic("value: no slot refers to a chunk that is in use")
}
