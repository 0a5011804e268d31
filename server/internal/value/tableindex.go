package value

import (
	"slices"

	"slotbench/internal/base/hash"
)

// This file contains the methods that grow, shrink and traverse a table's
// index.

// widths holds the possible numbers of groups in a segment.
var widths = [...]int{1, 2, 3, 4, 6, 8, 10, 12, 16, 20, 24, maxGroups}

// These numbers are percentages of the slots in a segment. If more than
// fullPercent are used, the segment grows. If fewer than thinPercent are used,
// it shrinks. After either change, no more than about freshPercent are used.
const (
	fullPercent  = 88
	freshPercent = 70
	thinPercent  = 30
)

// width returns the number of groups that a rebuilt segment gets for count
// entries.
func width(count int) int {
	slots := (count*100 + freshPercent - 1) / freshPercent
	for _, w := range widths {
		if slots <= w*groupSlots {
			return w
		}
	}
	return (slots + groupSlots - 1) / groupSlots
}

// full reports whether a segment must grow before another entry is added.
func (s *segment) full() bool {
	return int(s.count+1)*100 > len(s.groups)*groupSlots*fullPercent
}

// beginIndex gives an empty table a segment for count entries, or the widest.
func (t *table) beginIndex(count int) {
	for _, t.groups = range widths {
		if count*100 <= t.groups*groupSlots*fullPercent {
			break
		}
	}
	t.directory = appendInline(nil, t.firstDirectory[:], 0)
	t.segments = appendInline(nil, t.firstSegments[:], segment{groups: make([]group, t.groups)})
	t.widest = t.groups
	t.deepest = 1
}

// Reserve makes room in a new table for about count entries, whose texts have
// textBytes in total.
func (t *table) Reserve(count, textBytes int) {
	t.beginIndex(count)
	t.reserve(textBytes + count*(2+granuleBytes-1)) // two lengths, and padding
}

// makeRoom ensures that the segment for a hash has a slot for another entry.
func (t *table) makeRoom(hash uint64) {
	if len(t.directory) == 0 {
		t.beginIndex(1)
		return
	}
	for {
		number := t.segmentOf(hash)
		s := &t.segments[number]
		if !s.full() {
			return
		}
		if w := width(int(s.count) + 1); w <= maxGroups && len(s.groups) < maxGroups || s.depth == maxDepth {
			t.rebuild(number, max(w, len(s.groups)+1))
			return
		}
		t.split(number)
	}
}

// rebuild rebuilds a segment. width is its new number of groups.
func (t *table) rebuild(number, width int) {
	s := &t.segments[number]
	old := s.groups
	t.groups += width - len(old)
	t.widest = max(t.widest, width)
	s.groups, s.count = make([]group, width), 0
	t.each(old, s.insert)
}

// each calls visit for all entries in the given groups.
func (t *table) each(groups []group, visit func(hash uint64, r chunkRef)) {
	for i := range groups {
		g := &groups[i]
		for slot := range groupSlots {
			if g.tag(slot) != 0 {
				r := g.ref(slot)
				visit(hashOf(t.key(r)), r)
			}
		}
	}
}

// split replaces a segment by two. The next bit of a hash decides which of them
// gets the entry.
func (t *table) split(number int) {
	if t.segments[number].depth == t.depth {
		t.double()
	}
	old := t.segments[number]
	depth := old.depth + 1
	bit := uint64(1) << (64 - depth)
	ones := 0
	t.each(old.groups, func(hash uint64, _ chunkRef) {
		if hash&bit != 0 {
			ones++
		}
	})
	widths := [2]int{width(int(old.count) - ones), width(ones)}
	var halves [2]segment
	for i := range halves {
		halves[i] = segment{groups: make([]group, widths[i]), prefix: old.prefix<<1 | uint32(i), depth: depth}
		t.groups += widths[i]
	}
	t.groups -= len(old.groups)
	t.widest = max(t.widest, widths[0], widths[1])
	t.each(old.groups, func(hash uint64, r chunkRef) {
		half := &halves[0]
		if hash&bit != 0 {
			half = &halves[1]
		}
		half.insert(hash, r)
	})
	t.segments[number] = halves[0]
	t.segments = appendInline(t.segments, t.firstSegments[:], halves[1])
	if depth == t.depth {
		t.deepest += 2
	}
	t.point(len(t.segments) - 1)
}

// point stores the number of a segment in all elements of the directory that
// belong to it.
func (t *table) point(number int) {
	s := &t.segments[number]
	span := 1 << (t.depth - s.depth)
	first := int(s.prefix) * span
	for i := first; i < first+span; i++ {
		t.directory[i] = uint32(number)
	}
}

// double doubles the length of the directory. Lookups then use one more bit of
// the hash.
func (t *table) double() {
	n := len(t.directory)
	t.directory = slices.Grow(t.directory, n)[:2*n]
	for i := n - 1; i >= 0; i-- {
		t.directory[2*i], t.directory[2*i+1] = t.directory[i], t.directory[i]
	}
	t.depth++
	t.deepest = 0
}

// halve halves the length of the directory. No segment may have the same depth
// as the directory.
func (t *table) halve() {
	half := make([]uint32, len(t.directory)/2)
	for i := range half {
		half[i] = t.directory[2*i]
	}
	t.directory = half
	t.depth--
	t.deepest = 0
	for i := range t.segments {
		if t.segments[i].depth == t.depth {
			t.deepest++
		}
	}
}

// shrinkSegment reduces the memory of a segment if most of its slots are free.
// It merges the segment with its neighbour or, if they cannot be merged,
// rebuilds it with fewer groups.
func (t *table) shrinkSegment(number int) {
	s := &t.segments[number]
	if int(s.count)*100 >= len(s.groups)*groupSlots*thinPercent {
		return
	}
	if s.depth > 0 {
		buddy := int(t.directory[int(s.prefix^1)<<(t.depth-s.depth)])
		b := &t.segments[buddy]
		if b.depth == s.depth && width(int(s.count+b.count)) < maxGroups {
			t.join(number, buddy)
			return
		}
	}
	if w := width(int(s.count)); w < len(s.groups) {
		t.rebuild(number, w)
	}
}

// join merges two segments. Their prefixes must differ only in the last bit.
func (t *table) join(a, b int) {
	one, other := t.segments[a], t.segments[b]
	w := width(int(one.count + other.count))
	both := segment{groups: make([]group, w), prefix: one.prefix >> 1, depth: one.depth - 1}
	for _, groups := range [][]group{one.groups, other.groups} {
		t.groups -= len(groups)
		t.each(groups, both.insert)
	}
	t.groups += w
	if one.depth == t.depth {
		t.deepest -= 2
	}
	t.segments[a] = both
	t.point(a)
	last := len(t.segments) - 1
	if b != last {
		t.segments[b] = t.segments[last]
		t.point(b)
	}
	t.segments[last] = segment{}
	t.segments = t.segments[:last]
	if cap(t.segments) > 4*len(t.segments) {
		t.segments = slices.Clip(slices.Clone(t.segments))
	}
	if t.deepest == 0 && t.depth > 0 {
		t.halve()
	}
}

// visitAll calls visit for every entry until visit returns false.
func (t *table) visitAll(visit func(key, value []byte) bool) {
	for i := range t.segments {
		groups := t.segments[i].groups
		for j := range groups {
			g := &groups[j]
			for slot := range groupSlots {
				if g.tag(slot) != 0 && !visit(t.entry(g.ref(slot))) {
					return
				}
			}
		}
	}
}

// scanGroups is the largest number of groups that scan examines per requested entry.
const scanGroups = 10

// scan calls visit for about want entries. It returns the next cursor, or 0 at
// the end. A cursor consists of the first bits of a hash. The scan has visited
// all entries with lower hashes. This remains true if the index grows or
// shrinks, since the hashes do not change.
func (t *table) scan(cursor uint64, want int, visit func(key, value []byte)) uint64 {
	from := cursor << cursorShift
	if t.count == 0 || from>>cursorShift != cursor {
		return 0
	}
	seen := 0
	for looked := 0; looked < max(want, 1)*scanGroups; looked++ {
		s := &t.segments[t.segmentOf(from)]
		home := s.home(from)
		seen += t.scanGroup(s, home, from, visit)
		// Go to the first hash that belongs to the next group or segment.
		width := uint64(len(s.groups))
		if uint64(home+1) < width {
			from = uint64(s.prefix)<<(64-s.depth) | (uint64(home+1)<<32+width-1)/width<<(32-s.depth)
		} else {
			from = uint64(s.prefix+1) << (64 - s.depth) // 0 after the last segment
		}
		if from == 0 || seen >= want {
			break
		}
	}
	return from >> cursorShift
}

// scanGroup calls visit for the entries that belong to the group at index home
// and have hash >= from. It returns how many it visited.
func (t *table) scanGroup(s *segment, home int, from uint64, visit func(key, value []byte)) (seen int) {
	at := home
	for range s.groups {
		g := &s.groups[at]
		for slot := range groupSlots {
			if g.tag(slot) == 0 {
				continue
			}
			key, value := t.entry(g.ref(slot))
			if hash := hashOf(key); hash >= from && s.home(hash) == home {
				visit(key, value)
				seen++
			}
		}
		if g.overflow == 0 {
			break
		}
		at = s.next(at)
	}
	return seen
}

// random returns a random entry. pick must be a uniformly distributed random
// number. The table must not be empty. random chooses slots until it finds one
// with an entry. All slots are equally likely.
func (t *table) random(pick uint64) chunkRef {
	width := t.widest
	if len(t.segments) == 1 {
		width = len(t.segments[0].groups)
	}
	for {
		pick = hash.SplitMix(pick)
		s := &t.segments[pick>>32*uint64(len(t.segments))>>32]
		slot := int(pick & (1<<32 - 1) * uint64(width*groupSlots) >> 32)
		if at := slot / groupSlots; at < len(s.groups) {
			if g := &s.groups[at]; g.tag(slot%groupSlots) != 0 {
				return g.ref(slot % groupSlots)
			}
		}
	}
}

// Len returns the number of fields or members.
func (t *table) Len() int { return t.count }

// Bytes returns how much memory the table uses.
func (t *table) Bytes() int64 {
	return tableBytes + t.bytes + int64(t.groups)*groupBytes + int64(cap(t.vacant))*4 + int64(cap(t.free))*8 +
		outsideBytes(t.list, t.firstSlabs[:]) +
		outsideBytes(t.directory, t.firstDirectory[:]) +
		outsideBytes(t.segments, t.firstSegments[:])
}

// copyFrom makes t a deep copy of another table.
func (t *table) copyFrom(from *table) {
	*t = *from
	t.unshare()
	t.directory = appendInline(nil, t.firstDirectory[:], from.directory...)
	t.segments = appendInline(nil, t.firstSegments[:], from.segments...)
	for i := range t.segments {
		t.segments[i].groups = slices.Clone(t.segments[i].groups)
	}
}

// Chains returns a histogram of group occupancy: element i is the number of
// groups with i entries.
func (t *table) Chains() []int {
	chains := make([]int, groupSlots+1)
	for i := range t.segments {
		for j := range t.segments[i].groups {
			chains[t.segments[i].groups[j].used]++
		}
	}
	return chains
}
