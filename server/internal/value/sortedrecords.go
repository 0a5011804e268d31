package value

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
)

// sortedRecords stores the members of a SortedSet and their scores as records
// in pages of bytes. The memory is counted in units of 8 bytes. The reference
// of a record is the number of its first unit; 0 means that there is no record.
//
// When a record is removed, it leaves a free block ("room" in identifiers),
// which later records can use. If too much space is free, SortedSet.tidy moves
// the records out of the emptiest pages. These are the fields of a record and
// of a free block, with their lengths in bytes:
//
//	record: score (8) | length of the member (varint) | member | padding to a whole unit
//	room:   previous room in its list (4) | roomMark (4) | next room (4) | units (4)
type sortedRecords struct {
	pages    [][]byte // page 0 is not used; a long record has a page of its own
	live     []uint32 // for each page, how many units hold records
	unused   []uint32 // numbers of pages that have no memory
	tail     uint32   // page to which new records are added; 0: there is none
	expected uint32   // number of records for which the first page gets room at once
	free     [roomLists]uint32
	filled   uint64 // a bit for each list in free, which is 1 if the list is not empty

	liveUnits, freeUnits int
	bytes                int64
}

const (
	unitBytes        = 8
	pageUnits        = 2048
	pageBytes        = pageUnits * unitBytes
	minPageBytes     = 512
	recordScoreBytes = 8
	minUnits         = 2 // minimum record size; large enough for the fields of a free block

	// longUnits is the size of the longest record that shares a page with
	// others.
	longUnits = pageUnits / 4
	// maxPages is the largest number of pages for which 32-bit references
	// suffice. It allows 32 GiB of records, not counting those that have a page
	// of their own.
	maxPages = (1 << 32) / pageUnits

	// Free blocks are kept in lists by size. There is a list for each size up
	// to exactUnits. Larger blocks share one list per power of two.
	exactUnits = 32
	roomLists  = exactUnits + 5
	// maxRoomTries is the largest number of blocks of one list that a search examines.
	maxRoomTries = 8

	// roomMark distinguishes a free block from a record. It is the upper half
	// of a NaN, which cannot be a score.
	roomMark = 0xFFFC0000
)

// init prepares for about n records.
func (r *sortedRecords) init(n int) {
	r.expected = uint32(min(n, pageUnits))
	r.pages, r.live = make([][]byte, 1, 2), make([]uint32, 1, 2)
	r.bytes = 2 * pageNumberBytes
}

// pageNumberBytes is the size of one page's entries in the pages and live
// slices.
const pageNumberBytes = 24 + 4

// at returns the bytes from the beginning of a record to the end of its page.
func (r *sortedRecords) at(ref uint32) []byte {
	return r.pages[ref/pageUnits][ref%pageUnits*unitBytes:]
}

func (r *sortedRecords) score(ref uint32) float64 {
	return math.Float64frombits(binary.LittleEndian.Uint64(r.at(ref)))
}

func (r *sortedRecords) setScore(ref uint32, score float64) {
	binary.LittleEndian.PutUint64(r.at(ref), math.Float64bits(score))
}

func (r *sortedRecords) member(ref uint32) []byte {
	b := r.at(ref)[recordScoreBytes:]
	if n := int(b[0]); n < 0x80 {
		return b[1 : 1+n : 1+n]
	}
	n, head := binary.Uvarint(b)
	end := head + int(n)
	return b[head:end:end]
}

// unitsOf returns the number of units in the record of a member with this
// length.
func unitsOf(memberBytes int) int {
	head := 1 + (bits.Len(uint(memberBytes)|1)-1)/7
	return max(minUnits, (recordScoreBytes+head+memberBytes+unitBytes-1)/unitBytes)
}

// add stores a new record, and returns its reference.
func (r *sortedRecords) add(member []byte, score float64) uint32 {
	units := unitsOf(len(member))
	ref := r.alloc(units)
	b := r.at(ref)
	binary.LittleEndian.PutUint64(b, math.Float64bits(score))
	head := binary.PutUvarint(b[recordScoreBytes:], uint64(len(member)))
	copy(b[recordScoreBytes+head:], member)
	r.countLive(ref, units)
	return ref
}

// countLive adds units, which may be negative, to the live count of ref's page.
func (r *sortedRecords) countLive(ref uint32, units int) {
	r.live[ref/pageUnits] += uint32(units)
	r.liveUnits += units
}

// alloc allocates space for a record of the given size and returns its
// reference.
func (r *sortedRecords) alloc(units int) uint32 {
	if units > longUnits {
		return r.newPage(units*unitBytes) * pageUnits
	}
	if ref := r.reuse(units); ref != 0 {
		return ref
	}
	need := units * unitBytes
	if r.tail == 0 || len(r.pages[r.tail])+need > pageBytes {
		r.tail = r.newPage(0)
	}
	page := r.pages[r.tail]
	if at := len(page); at+need > cap(page) {
		size := max(minPageBytes, 2*cap(page), at+need)
		for at == 0 && size < int(r.expected)*need {
			size *= 2
		}
		grown := make([]byte, at, min(pageBytes, size))
		copy(grown, page)
		r.bytes += int64(cap(grown) - cap(page))
		page = grown
	}
	ref := r.tail*pageUnits + uint32(len(page)/unitBytes)
	r.pages[r.tail] = page[:len(page)+need]
	return ref
}

// newPage adds a page, and returns its number. A page for a single record gets
// n bytes. If n is 0, the page is for several records.
func (r *sortedRecords) newPage(n int) uint32 {
	page := make([]byte, n)
	if n == 0 && r.tail != 0 { // reserve memory for a full page, except for the first one
		page = make([]byte, 0, pageBytes)
	}
	r.bytes += int64(cap(page))
	if last := len(r.unused) - 1; last >= 0 {
		number := r.unused[last]
		r.unused = r.unused[:last]
		r.pages[number] = page
		return number
	}
	if len(r.pages) == maxPages {
		panic("value: sorted set exceeds 32 GiB")
	}
	had := cap(r.pages)
	r.pages = append(r.pages, page)
	r.live = append(slices.Grow(r.live, cap(r.pages)-len(r.live)), 0)
	r.bytes += int64(cap(r.pages)-had) * pageNumberBytes
	return uint32(len(r.pages) - 1)
}

// release removes a record and frees its space.
func (r *sortedRecords) release(ref uint32) {
	units := unitsOf(len(r.member(ref)))
	r.countLive(ref, -units)
	if units > longUnits {
		r.dropPage(ref / pageUnits)
		return
	}
	r.putRoom(ref, units)
}

// dropPage frees the memory of a page. The number can be used for another page.
func (r *sortedRecords) dropPage(number uint32) {
	r.bytes -= int64(cap(r.pages[number]))
	r.pages[number] = nil
	r.unused = append(r.unused, number)
}

// roomList returns the index of the list for free blocks of this size.
func roomList(units int) int {
	if units <= exactUnits {
		return units
	}
	return exactUnits + bits.Len(uint(units-1)/exactUnits)
}

// putRoom marks a block as free and adds it to the list for its size.
func (r *sortedRecords) putRoom(ref uint32, units int) {
	list := roomList(units)
	next := r.free[list]
	b := r.at(ref)
	binary.LittleEndian.PutUint32(b, 0)
	binary.LittleEndian.PutUint32(b[4:], roomMark)
	binary.LittleEndian.PutUint32(b[8:], next)
	binary.LittleEndian.PutUint32(b[12:], uint32(units))
	if next != 0 {
		binary.LittleEndian.PutUint32(r.at(next), ref)
	}
	r.free[list] = ref
	r.filled |= 1 << list
	r.freeUnits += units
}

// isRoom reports whether b begins with a free block rather than a record.
func isRoom(b []byte) bool { return binary.LittleEndian.Uint32(b[4:]) == roomMark }

// roomAt returns two fields of a free block: the next block in the same list,
// and the number of units.
func roomAt(b []byte) (next uint32, units int) {
	return binary.LittleEndian.Uint32(b[8:]), int(binary.LittleEndian.Uint32(b[12:]))
}

// unlinkRoom removes a free block from its list.
func (r *sortedRecords) unlinkRoom(ref uint32) {
	b := r.at(ref)
	before := binary.LittleEndian.Uint32(b)
	next, units := roomAt(b)
	if next != 0 {
		binary.LittleEndian.PutUint32(r.at(next), before)
	}
	list := roomList(units)
	if before != 0 {
		binary.LittleEndian.PutUint32(r.at(before)[8:], next)
	} else {
		r.free[list] = next
	}
	if r.free[list] == 0 {
		r.filled &^= 1 << list
	}
	r.freeUnits -= units
}

// reuse allocates units from a free block, whose remainder stays free. It
// returns the reference of the allocation, or 0 if it finds no suitable block.
func (r *sortedRecords) reuse(units int) uint32 {
	for lists := r.filled >> roomList(units) << roomList(units); lists != 0; lists &= lists - 1 {
		ref := r.free[bits.TrailingZeros64(lists)]
		for try := 0; try < maxRoomTries && ref != 0; try++ {
			next, has := roomAt(r.at(ref))
			if more := has - units; more == 0 || more >= minUnits {
				r.unlinkRoom(ref)
				if more > 0 {
					r.putRoom(ref+uint32(units), more)
				}
				return ref
			}
			ref = next
		}
	}
	return 0
}

// Pages are emptied when the free units make up at least 1/sparseShare of all
// units and number at least minSparse. A page with more than maxEmptied units
// in use is never emptied, since moving its records would cost more than the
// free memory is worth.
const (
	sparseShare = 4
	minSparse   = 2 * pageUnits
	maxEmptied  = pageUnits * 7 / 8
)

// sparsest returns the page that should be emptied, which is the one with the
// fewest units in use. It returns 0 if little space is free.
func (r *sortedRecords) sparsest() (number uint32) {
	if r.freeUnits < minSparse || r.freeUnits*sparseShare < r.liveUnits+r.freeUnits {
		return 0
	}
	fewest := uint32(maxEmptied)
	for i, page := range r.pages {
		if page != nil && uint32(i) != r.tail && cap(page) == pageBytes && r.live[i] < fewest {
			number, fewest = uint32(i), r.live[i]
		}
	}
	return number
}

// eachIn calls visit for every record and free block in a page. room is true
// for a free block.
func (r *sortedRecords) eachIn(number uint32, visit func(ref uint32, room bool)) {
	page := r.pages[number]
	for at := 0; at < len(page); {
		ref := number*pageUnits + uint32(at/unitBytes)
		var units int
		room := isRoom(page[at:])
		if room {
			_, units = roomAt(page[at:])
		} else {
			units = unitsOf(len(r.member(ref)))
		}
		visit(ref, room)
		at += units * unitBytes
	}
}

func (r *sortedRecords) clone() sortedRecords {
	c := *r
	c.pages = slices.Grow([][]byte(nil), cap(r.pages))[:len(r.pages)]
	for i, page := range r.pages {
		if page != nil {
			c.pages[i] = append(make([]byte, 0, cap(page)), page...)
		}
	}
	c.live, c.unused = slices.Clone(r.live), slices.Clone(r.unused)
	return c
}
