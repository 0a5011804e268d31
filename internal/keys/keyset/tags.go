package keyset

import (
	"math"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/sketch"
	"slotbench/internal/redis/slot"
)

// cellTextBytes is the maximum length of a hash tag in a cell.
const cellTextBytes = 24

// tagCell holds the counters for one of the hash tags that share a CRC16. It is
// the size of a cache line.
type tagCell struct {
	sums    [sketch.Measures]uint64
	skipped uint64 // the total weight of tags with this CRC16 that were not counted
	text    [cellTextBytes]byte
	length  uint8 // the length of the tag; 0: the cell is empty
}

// gate is a compact summary of a cell. It is checked first because all gates
// together fit in the CPU cache. The low bits hold the mark, a short hash of
// the cell's tag. Most other tags have a different mark, so they are ruled out
// without reading the cell. The high bits hold the total weight of skipped
// (uncounted) tags.
type gate uint32

const (
	markBits = 16
	maxGated = 1<<(32-markBits) - 1
)

// tagSums sums up hash tags in bounded memory. The first tag of each CRC16 has
// its own cell, which is found without a search. The other tags are counted in
// a sketch. All sums are exact until the sketch is full.
//
// After that, tags that cannot be heavy are skipped, that is, not counted. A
// tag cannot weigh more than all tags with its CRC16 together. So the tags of a
// CRC16 are skipped as long as their total weight stays below a fixed share of
// the overall weight. That share is smaller than the error of the sketch
// itself.
type tagSums struct {
	gates  *[1 << 16]gate
	cells  *[1 << 16]tagCell // nil until there is a tag, since allocating the memory takes time
	others *sketch.Frequent
	parts  uint64 // the tags of a CRC16 are skipped while they have less than 1/parts of the weight
	weight uint64 // the total weight of all tags
	limit  uint64 // weight / parts, updated periodically; 0 while there is room for all tags
	seen   uint8  // only written; without it, the compiler would remove the reads in prefetch
}

func newTagSums(o *Options) *tagSums {
	return &tagSums{others: sketch.NewFrequent(o.TagCounters), parts: 2 * uint64(o.TagCounters)}
}

// dropLight skips tags that cannot be heavy, giving each tag a weight of 1. The
// slice lines holds the indexes of the lines to check. dropLight removes the
// lines whose tags it skipped, and returns the rest.
func (t *tagSums) dropLight(crcs, marks, lines []uint16) []uint16 {
	most := uint32(min(t.limit, maxGated))
	if most == 0 {
		return lines
	}
	kept := 0
	marks = marks[:len(crcs)]
	for _, i := range lines { // this loop has no branches, since the processor could not predict them
		g := &t.gates[crcs[i]]
		differs := (uint32(marks[i]^uint16(*g)) + math.MaxUint16) >> 16
		below := (uint32(*g>>markBits) - most) >> 31
		*g += gate(differs&below) << markBits
		lines[kept] = i
		kept += 1 - int(differs&below)
	}
	t.weight = lists.AddUp(t.weight, uint64(len(lines)-kept))
	return lines[:kept]
}

// prefetch touches the cells of several lines, so that the CPU loads them in
// parallel.
func (t *tagSums) prefetch(crcs, lines []uint16) {
	if t.cells == nil {
		return
	}
	seen := uint8(0)
	for _, i := range lines {
		cell := &t.cells[crcs[i]]
		seen |= cell.length
	}
	t.seen = seen
}

// addIfHeld adds a key of weight 1 to a tag if the cell for crc holds that tag,
// and reports whether it did.
func (t *tagSums) addIfHeld(crc uint16, tag []byte, bytes uint64) bool {
	if t.cells == nil {
		return false
	}
	cell := &t.cells[crc]
	if string(cell.text[:cell.length]) != string(tag) {
		return false
	}
	cell.sums[Keys]++
	cell.sums[Bytes] = lists.AddUp(cell.sums[Bytes], bytes)
	t.weight++
	return true
}

// add adds the sums of some keys to a tag. The first sum is the weight.
func (t *tagSums) add(crc uint16, tag []byte, sums [sketch.Measures]uint64) {
	if t.cells == nil {
		t.cells, t.gates = new([1 << 16]tagCell), new([1 << 16]gate)
	}
	t.weight = lists.AddUp(t.weight, sums[0])
	cell := &t.cells[crc]
	if string(cell.text[:cell.length]) == string(tag) {
		for i, n := range sums {
			cell.sums[i] = lists.AddUp(cell.sums[i], n)
		}
		return
	}
	fits := len(tag) <= cellTextBytes
	switch {
	case fits && cell.length == 0:
		t.hold(crc, tag, sums)
	case t.others.Filled() && t.skip(crc, sums[0]):
	case fits && cell.sums[0] < t.skipped(crc): // replace the tag in the cell, since the new one is more likely to be heavy
		t.others.Add(cell.text[:cell.length], cell.sums)
		t.hold(crc, tag, sums)
	default:
		t.others.Add(tag, sums)
	}
}

// hold puts a tag into the cell for its CRC16.
func (t *tagSums) hold(crc uint16, tag []byte, sums [sketch.Measures]uint64) {
	cell := &t.cells[crc]
	cell.length, cell.sums = uint8(copy(cell.text[:], tag)), sums
	t.gates[crc] = t.gates[crc]>>markBits<<markBits | gate(slot.LineMark(tag))
}

// skip skips a tag if the total weight of the skipped tags with its CRC16 stays
// within t.limit, and reports whether it did.
func (t *tagSums) skip(crc uint16, weight uint64) bool {
	skipped := lists.AddUp(t.skipped(crc), weight)
	if skipped > t.limit {
		t.limit = t.weight / t.parts
		if skipped > t.limit {
			return false
		}
	}
	t.cells[crc].skipped = lists.AddUp(t.cells[crc].skipped, weight)
	return true
}

// skipped returns the total weight of the skipped tags with a CRC16.
func (t *tagSums) skipped(crc uint16) uint64 {
	return lists.AddUp(t.cells[crc].skipped, uint64(t.gates[crc]>>markBits))
}

// Tags holds the heaviest hash tags.
type Tags struct {
	named   *sketch.Named
	rank    Measure
	skipped [1 << 16]uint64 // the total weight of the skipped tags with each CRC16
	most    uint64          // the largest of these weights

	opsFactors map[uint16]float64 // by CRC16; see Summary.ByKey
}

// Tag is a hash tag with the sums over its keys. The true sums may be higher.
type Tag struct {
	ID               sketch.ID
	Text             string // "" if the tag comes from a part file that omits its name
	Keys, Bytes, Ops uint64
}

// newTags returns an empty Tags. It has room for the tags in the cells of two
// reading goroutines.
func newTags(o *Options) *Tags {
	return &Tags{named: sketch.NewNamed(min(o.TagCounters+2<<16, sketch.MaxCounters)), rank: o.RankTags}
}

// tagID returns the id of a hash tag.
func tagID(tag []byte) sketch.ID { return sketch.NewID(slot.CRC16(tag), tag) }

// join adds the sums of one reading goroutine. It omits tags that are no
// heavier than the skipped weight, since a skipped tag may be just as heavy.
func (t *Tags) join(other *tagSums) {
	t.named.Merge(other.others, tagID)
	if other.cells == nil {
		return
	}
	most := uint64(0)
	for crc := range other.cells {
		most = max(most, other.skipped(uint16(crc)))
	}
	for crc := range other.cells {
		cell := &other.cells[crc]
		skipped := other.skipped(uint16(crc))
		if lost := lists.AddUp(skipped, cell.sums[0]); cell.length > 0 && (lost > most || most == 0) {
			text := cell.text[:cell.length]
			id := sketch.NewID(uint16(crc), text)
			t.named.Add(id, cell.sums)
			t.named.Name(id, string(text))
		} else {
			skipped = lost
		}
		t.skipped[crc] = lists.AddUp(t.skipped[crc], skipped)
		t.most = max(t.most, t.skipped[crc])
	}
}

// Error returns the most weight that any tag's sum may be missing, in the
// measure that ranks the tags.
func (t *Tags) Error() uint64 {
	return lists.AddUp(t.named.Error(), t.most)
}

// Len returns the number of tags held. If Error returns 0, no tag is missing.
func (t *Tags) Len() int { return t.named.Len() }

// Top returns the k heaviest tags.
func (t *Tags) Top(k int) []Tag {
	var top []Tag
	for _, it := range t.named.Top(k) {
		sums := reorder(it.Sums, t.rank)
		if factor, found := t.opsFactors[it.ID.CRC()]; found {
			sums[Ops] = nearest(factor * float64(sums[Ops]))
		}
		top = append(top, Tag{it.ID, it.Text, sums[Keys], sums[Bytes], sums[Ops]})
	}
	return top
}

// reorder swaps sums[0] and sums[rank]. A second call restores the order.
func reorder[T any](sums [sketch.Measures]T, rank Measure) [sketch.Measures]T {
	sums[0], sums[rank] = sums[rank], sums[0]
	return sums
}
