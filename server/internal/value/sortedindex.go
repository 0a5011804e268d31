package value

import (
	"math/bits"
	"slices"
)

// sortedIndex finds the reference of a member by the member's hash. The highest
// bits of the hash select an element of the directory, which points to a
// segment. A segment is a small hash table. It has slots for references and
// tags, which are the lowest bits of the hashes. The highest bits of a tag
// select the slot at which a search begins. This slot is called the tag's home.
//
// The index grows in small steps: a full segment is split into two.
type sortedIndex struct {
	directory []*sortedSegment // has 1 << depth elements; several neighbouring ones may point to the same segment
	depth     uint8
	bytes     int64
}

// sortedSegment is a part of the index. It contains all references whose hashes
// share the same top depth bits.
type sortedSegment struct {
	tags  []uint16 // the lowest bits of the hashes
	refs  []uint32 // 0: the slot is free
	n     int
	depth uint8
}

const (
	minSegment = 8
	maxSegment = 256
	tagBits    = 16
	// maxIndexDepth is the depth at which segments are no longer split. It
	// bounds the directory's size even if many hashes are similar.
	maxIndexDepth = 32

	indexSegmentBytes = 64 // size of a sortedSegment without its slots
	slotBytes         = 2 + 4
)

func newSortedSegment(slots int, depth uint8) *sortedSegment {
	return &sortedSegment{make([]uint16, slots), make([]uint32, slots), 0, depth}
}

// maxFirstDepth limits the memory that init wastes if fewer members arrive.
const maxFirstDepth = 2

// init makes an empty index with room for about n members.
func (x *sortedIndex) init(n int) {
	slots := minSegment
	for n > slots*7/8 && slots < maxSegment<<maxFirstDepth {
		slots *= 2
	}
	for ; slots > maxSegment; slots /= 2 {
		x.depth++
	}
	x.directory = make([]*sortedSegment, 1<<x.depth)
	for i := range x.directory {
		x.directory[i] = newSortedSegment(slots, x.depth)
		x.bytes += 8 + indexSegmentBytes + int64(slots)*slotBytes
	}
}

func (x *sortedIndex) segment(hash uint64) *sortedSegment { return x.directory[hash>>(64-x.depth)] }

// home returns the slot at which the search for a tag begins.
func (g *sortedSegment) home(tag uint16) int {
	return int(tag) >> (tagBits - bits.TrailingZeros(uint(len(g.refs))))
}

// tagOf returns the lowest tag that has this home.
func (g *sortedSegment) tagOf(home int) uint16 {
	return uint16(home << (tagBits - bits.TrailingZeros(uint(len(g.refs)))))
}

func (g *sortedSegment) next(at int) int { return (at + 1) & (len(g.refs) - 1) }

func (g *sortedSegment) put(tag uint16, ref uint32) {
	at := g.home(tag)
	for g.refs[at] != 0 {
		at = g.next(at)
	}
	g.tags[at], g.refs[at] = tag, ref
	g.n++
}

// putAll adds all references of another segment.
func (g *sortedSegment) putAll(from *sortedSegment) {
	for at, ref := range from.refs {
		if ref != 0 {
			g.put(from.tags[at], ref)
		}
	}
}

// add adds a reference. To split a segment, it calls hashOf, which maps a
// reference to the hash of its member.
func (x *sortedIndex) add(hash uint64, ref uint32, hashOf func(ref uint32) uint64) {
	g := x.segment(hash)
	for g.n+1 > len(g.refs)*7/8 {
		if len(g.refs) < maxSegment || g.depth == maxIndexDepth {
			x.resize(g, 2*len(g.refs))
		} else {
			x.split(hash, hashOf)
		}
		g = x.segment(hash)
	}
	g.put(uint16(hash), ref)
}

// resize changes the number of slots in a segment.
func (x *sortedIndex) resize(g *sortedSegment, slots int) {
	old := *g
	x.bytes += int64(slots-len(g.refs)) * slotBytes
	*g = *newSortedSegment(slots, g.depth)
	g.putAll(&old)
}

// span returns the directory elements whose index shares its top depth bits
// with hash.
func (x *sortedIndex) span(hash uint64, depth uint8) []*sortedSegment {
	n := 1 << (x.depth - depth)
	first := int(hash>>(64-x.depth)) &^ (n - 1)
	return x.directory[first : first+n]
}

// split replaces the segment for this hash by two new ones. The next bit of a
// member's hash decides which of them gets the reference.
func (x *sortedIndex) split(hash uint64, hashOf func(ref uint32) uint64) {
	old := x.segment(hash)
	if old.depth == x.depth {
		doubled := make([]*sortedSegment, 0, 2*len(x.directory))
		for _, g := range x.directory {
			doubled = append(doubled, g, g)
		}
		x.bytes += 8 * int64(len(x.directory))
		x.directory, x.depth = doubled, x.depth+1
	}
	span := x.span(hash, old.depth)
	halves := [2]*sortedSegment{newSortedSegment(len(old.refs), old.depth+1), newSortedSegment(len(old.refs), old.depth+1)}
	for at, ref := range old.refs {
		if ref != 0 {
			halves[hashOf(ref)<<old.depth>>63].put(old.tags[at], ref)
		}
	}
	x.bytes += indexSegmentBytes + int64(len(old.refs))*slotBytes
	for i := range span {
		span[i] = halves[2*i/len(span)]
	}
}

// remove removes a reference, which must exist.
func (x *sortedIndex) remove(hash uint64, ref uint32) {
	g := x.segment(hash)
	at := g.slot(hash, ref)
	g.n--
	for next := g.next(at); g.refs[next] != 0; next = g.next(next) {
		// Move a reference from a later slot into the free one. This is not
		// allowed if its home lies between the two, since a search would then
		// not find it.
		mask := len(g.refs) - 1
		if (next-g.home(g.tags[next]))&mask >= (next-at)&mask {
			g.tags[at], g.refs[at] = g.tags[next], g.refs[next]
			at = next
		}
	}
	g.refs[at] = 0
	if g.n < len(g.refs)/8 {
		x.shrink(hash, g)
	}
}

// slot returns the slot that contains a reference.
func (g *sortedSegment) slot(hash uint64, ref uint32) int {
	at := g.home(uint16(hash))
	for g.refs[at] != ref {
		if g.refs[at] == 0 {
			panic("value: a sorted set's index has lost a member")
		}
		at = g.next(at)
	}
	return at
}

// shrink is called for a segment with few references. It merges the segment
// with its neighbour if both are small. If there is no neighbour, it reduces
// the number of slots.
func (x *sortedIndex) shrink(hash uint64, g *sortedSegment) {
	if g.depth == 0 {
		if len(g.refs) > minSegment {
			x.resize(g, len(g.refs)/2)
		}
		return
	}
	both := x.span(hash, g.depth-1)
	left, right := both[0], both[len(both)-1]
	if left.depth != g.depth || right.depth != g.depth || left.n+right.n > maxSegment/2 {
		return
	}
	left.putAll(right)
	left.depth--
	for i := range both {
		both[i] = left
	}
	x.bytes -= indexSegmentBytes + int64(len(right.refs))*slotBytes
}

// replace changes the reference of a member after its record has moved.
func (x *sortedIndex) replace(hash uint64, oldRef, newRef uint32) {
	g := x.segment(hash)
	g.refs[g.slot(hash, oldRef)] = newRef
}

func (x *sortedIndex) clone() sortedIndex {
	c := *x
	c.directory = slices.Clone(x.directory)
	for i, g := range x.directory {
		if i > 0 && g == x.directory[i-1] {
			c.directory[i] = c.directory[i-1]
			continue
		}
		c.directory[i] = &sortedSegment{slices.Clone(g.tags), slices.Clone(g.refs), g.n, g.depth}
	}
	return c
}

// The cursor of a scan is a position in the order of the hashes. It contains a
// segment's hash prefix, the segment's depth at the last call, and the tag at
// which the scan resumes.
const (
	prefixBits  = 32
	prefixShift = tagBits
	depthShift  = tagBits + prefixBits
)

// scan calls visit for about want references. It returns the next cursor, or 0
// at the end.
//
// The index may change between two calls. If the segment was split, the scan
// continues at the tag in the first half, and later visits the whole second
// half. If the segment was merged with another one, it may contain members with
// lower tags that were not visited. The scan then visits the whole segment
// again.
func (x *sortedIndex) scan(cursor uint64, want int, visit func(ref uint32)) uint64 {
	for seen := 0; ; {
		prefix, depth, tag := cursor>>prefixShift&(1<<prefixBits-1), uint8(cursor>>depthShift), uint16(cursor)
		g := x.segment(prefix << (64 - prefixBits))
		if g.depth < depth {
			tag = 0
		}
		for home := g.home(tag); home < len(g.refs); home++ {
			if seen >= want {
				return uint64(g.depth)<<depthShift | prefix<<prefixShift | uint64(g.tagOf(home))
			}
			for at := home; g.refs[at] != 0; at = g.next(at) {
				if g.home(g.tags[at]) == home {
					seen++
					visit(g.refs[at])
				}
			}
		}
		width := uint64(1) << (prefixBits - g.depth)
		end := prefix&^(width-1) + width
		if end >= 1<<prefixBits {
			return 0
		}
		cursor = end << prefixShift
	}
}
