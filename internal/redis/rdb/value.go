package rdb

import (
	"bytes"
	"cmp"
	"hash/maphash"
	"math"
	"math/bits"
	"slices"

	"slotbench/internal/redis/listpack"
)

// Value is a validated value from a payload: a string, or a collection with at
// least one element and without duplicate members or fields. The zero Value is
// ready to use. A Value can be used for several reads.
type Value struct {
	Kind Kind
	// Packed is true if the collection was a packed string. Redis then leaves it
	// packed, however long its elements are.
	Packed bool
	// Large, if not nil, is called for each stream, and for a collection when
	// its strings exceed HeldBytes in total. It must return a Visitor, which
	// receives all elements from the first one on. The Value itself remains empty,
	// so that a large collection is not held in memory twice.
	Large func(kind Kind) Visitor

	texts   []byte   // all elements, concatenated
	ends    []uint32 // end of each text in texts
	scores  []float64
	longest int     // length of the longest text
	tooLong bool    // the texts exceed maxTextBytes
	onward  Visitor // the result of Large, once it was called
	window  window
}

// HeldBytes is the maximum total length of the elements that a Value holds
// itself when Large is set.
const HeldBytes = 1 << 20

// maxTextBytes is the largest total length of the texts in a Value.
const maxTextBytes = math.MaxUint32

// ReadDump reads a DUMP payload. It returns ErrChecksum if the payload is
// damaged or has an unknown version, and ErrFormat or a similar error if it is
// malformed or not supported.
func (v *Value) ReadDump(payload []byte) error {
	body, version, err := open(payload)
	if err != nil {
		return err
	}
	if len(body) == 0 {
		return ErrFormat
	}
	t, value := Type(body[0]), body[1:]
	l := layoutOf(t, version)
	v.reset(t, l.kind)
	if v.Kind != Stream {
		v.texts = slices.Grow(v.texts, len(value))
	}
	if err := v.window.walkBytes((*collector)(v), l, value); err != nil {
		return err
	}
	if v.window.at != len(value) {
		return ErrFormat
	}
	return v.finish()
}

// reset empties the Value.
func (v *Value) reset(t Type, kind Kind) {
	v.Packed = t == TypeHashZiplist || t == TypeHashListpack || t == TypeSortedSetZiplist || t == TypeSortedSetListpack || t == TypeSetListpack
	v.texts, v.ends, v.scores, v.longest = v.texts[:0], v.ends[:0], v.scores[:0], 0
	v.Kind, v.tooLong, v.onward = kind, false, nil
}

// finish checks the value after reading, and sorts it if necessary.
func (v *Value) finish() error {
	switch {
	case v.onward != nil:
		return nil
	case v.tooLong || v.Len() == 0:
		return ErrFormat
	case v.Kind == Hash && v.hasDuplicates(2), (v.Kind == Set || v.Kind == SortedSet) && v.hasDuplicates(1):
		return ErrFormat
	}
	if v.Kind == SortedSet {
		v.sort()
	}
	return nil
}

// collector is a Value into which elements are read. It implements Visitor.
type collector Value

// Text adds a string.
func (v *collector) Text(text []byte) {
	if len(v.texts)+len(text) > HeldBytes && v.Large != nil && v.Kind != String && v.onward == nil {
		v.handOver()
	}
	if v.onward != nil {
		v.onward.Text(text)
		return
	}
	v.tooLong = v.tooLong || len(v.texts)+len(text) > maxTextBytes
	if v.tooLong {
		return
	}
	v.texts = append(v.texts, text...)
	v.ends = append(v.ends, uint32(len(v.texts)))
	v.longest = max(v.longest, len(text))
}

// handOver passes the elements read so far to the Visitor that will receive the
// rest.
func (v *collector) handOver() {
	v.onward = v.Large(v.Kind)
	(*Value)(v).Visit(v.onward)
	v.texts, v.ends, v.scores = v.texts[:0], v.ends[:0], v.scores[:0]
}

// Score adds a score.
func (v *collector) Score(score float64) {
	if v.onward != nil {
		v.onward.Score(score)
		return
	}
	v.scores = append(v.scores, score)
}

// Len returns the number of elements, members or pairs. It is 1 for a string.
func (v *Value) Len() int {
	if v.Kind == Hash {
		return len(v.ends) / 2
	}
	return len(v.ends)
}

// Text returns the text at an index: the string, an element, or a member. In a
// hash, the fields have even indexes, and each value follows its field. The
// members of a sorted set are ordered by score, then by member. The text is
// valid until the Value is used for another read.
func (v *Value) Text(i int) []byte {
	start := uint32(0)
	if i > 0 {
		start = v.ends[i-1]
	}
	return v.texts[start:v.ends[i]:v.ends[i]]
}

// Visit passes all texts and scores to a Visitor in order.
func (v *Value) Visit(to Visitor) {
	for i := range v.ends {
		to.Text(v.Text(i))
		if v.Kind == SortedSet {
			to.Score(v.scores[i])
		}
	}
}

// Score returns the score of the i-th member of a sorted set.
func (v *Value) Score(i int) float64 { return v.scores[i] }

// LongestBytes returns the length of the longest text.
func (v *Value) LongestBytes() int { return v.longest }

// TextBytes returns the total length of all texts.
func (v *Value) TextBytes() int { return len(v.texts) }

// hasDuplicates reports whether there are duplicates among the texts whose index
// is a multiple of step.
func (v *Value) hasDuplicates(step int) bool {
	n := len(v.ends) / step
	// The table uses open addressing. An entry is 1 + the index of a text, or 0
	// if it is free. At least half of the entries are free.
	table := make([]uint32, 1<<bits.Len(uint(2*n-1)))
	mask := uint64(len(table) - 1)
	seed := maphash.MakeSeed() // so that clients can't choose texts that collide
	for i := 0; i < len(v.ends); i += step {
		text := v.Text(i)
		at := maphash.Bytes(seed, text) & mask
		for table[at] != 0 {
			if bytes.Equal(v.Text(int(table[at]-1)), text) {
				return true
			}
			at = (at + 1) & mask
		}
		table[at] = uint32(i + 1)
	}
	return false
}

// sort sorts a sorted set if it is not in order. Servers write large sorted
// sets in reverse order.
func (v *Value) sort() {
	compare := func(i, j int) int {
		if order := cmp.Compare(v.scores[i], v.scores[j]); order != 0 {
			return order
		}
		return bytes.Compare(v.Text(i), v.Text(j))
	}
	inOrder := true
	for i := 1; i < len(v.ends) && inOrder; i++ {
		inOrder = compare(i-1, i) < 0
	}
	if inOrder {
		return
	}
	order := make([]int, len(v.ends))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, compare)
	sorted := collector{texts: make([]byte, 0, len(v.texts)), ends: make([]uint32, 0, len(v.ends)), scores: make([]float64, 0, len(v.ends))}
	for _, i := range order {
		sorted.Text(v.Text(i))
		sorted.Score(v.scores[i])
	}
	v.texts, v.ends, v.scores = sorted.texts, sorted.ends, sorted.scores
}

// Listpack returns a collection as a canonical listpack. appendScore formats the
// scores of a sorted set.
func (v *Value) Listpack(appendScore func(dst []byte, score float64) []byte) []byte {
	var scratch [64]byte
	roomBytes := listpack.EmptyBytes + len(v.texts) + elementBytes*(len(v.ends)+len(v.scores))
	lp := listpack.AppendNew(make([]byte, 0, roomBytes))
	for i := range v.ends {
		lp = listpack.Append(lp, v.Text(i))
		if v.Kind == SortedSet {
			lp = listpack.Append(lp, appendScore(scratch[:0], v.scores[i]))
		}
	}
	return lp
}

// elementBytes is the approximate number of bytes of listpack overhead per
// element.
const elementBytes = 4
