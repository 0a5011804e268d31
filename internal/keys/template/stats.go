package template

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"slotbench/internal/base/dist"
	"slotbench/internal/base/hash"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// Stats holds the totals of a template's keys.
type Stats struct {
	Keys, Ops, Writes, Elements uint64
	Bytes                       uint64 // size of the values, or of the names if the size of the values is unknown
	ModelBytes                  uint64 // the sum of keyset.Key.ModelBytes, from which values are built
	KeyBytes                    uint64
	MinKey, MaxKey              int    // smallest and largest length of a key
	Tagged                      uint64 // number of keys with a hash tag that is not empty
	OpSquares                   float64
	Kinds                       [rdb.Kinds]uint64
	TTLs                        [keyset.TTLClasses]uint64 // number of keys by class
	TTLBytes                    [keyset.TTLClasses]uint64
	HasBytes, HasKinds, HasTTLs bool
	HasOps                      bool
	Sizes                       map[uint16]uint64 // number of keys by the SizeClass of their ModelBytes, if those are known
	Span                        Span
	Parts                       Distinct // estimates the number of different hash tags
	Spread                      *Spread  // nil unless Miner.Spread is set
	Classes                     Classes  // nil unless Miner.Spread is set
	// ByOwner holds the numbers of keys, bytes and requests on each node of
	// a cluster (see Miner.Owner).
	ByOwner [3][]float64
	// Example is a prefix of the key that takes the most bytes. It does not
	// depend on the order of the keys.
	Example string
	// Estimated counts the keys that were read from running servers without
	// their size being measured. Only a part can have any; see older.go.
	Estimated uint64
	// Marks holds the numbers of the keys that were given to Miner.Mark.
	Marks []int

	measured, measuredBytes, measuredSquares float64 // number, bytes and squared bytes of the measured keys

	variance float64 // of Bytes, from sizes that are extrapolated

	seen         bool // whether there was any key or operation
	exampleBytes uint64
	exampleCRC   uint16
}

// BytesError returns half the width of the 95 % confidence interval of Bytes.
// It is estimated from the measured keys. It is 0 if all keys were measured, and
// -1 if too few were measured for an estimate.
func (s *Stats) BytesError() float64 {
	if s.Estimated > 0 {
		return s.errorOfEstimated()
	}
	return dist.Normal95 * math.Sqrt(s.variance)
}

// LargestBytes returns the size of the largest key.
func (s *Stats) LargestBytes() uint64 { return s.exampleBytes }

// SizeClass returns the class of a size. Each size below 16 has its own class.
// From 16 on, there are eight classes between two powers of two.
func SizeClass(bytes uint64) uint16 {
	if bytes < 16 {
		return uint16(bytes)
	}
	octave := bits.Len64(bytes) - 1
	return uint16(16 + (octave-4)*8 + int(bytes>>(octave-3))&7)
}

// SizesOf returns the smallest and the largest size in a class.
func SizesOf(class uint16) (least, most uint64) {
	if class < 16 {
		return uint64(class), uint64(class)
	}
	octave, eighth := int(class-16)/8+4, uint64(class-16)%8
	least = (8 + eighth) << (octave - 3)
	return least, least + 1<<(octave-3) - 1
}

// maxExampleBytes is the maximum length of an example. Longer keys are
// truncated.
const maxExampleBytes = 120

func (s *Stats) add(k *keyset.Key, crc uint16, tagged bool, owner int, owners int) {
	if !s.seen {
		s.seen = true
		s.setExample(k.Text, k.Bytes, crc)
		s.MinKey, s.MaxKey = len(k.Text), len(k.Text)
	} else if k.Bytes > s.exampleBytes || k.Bytes == s.exampleBytes && crc <= s.exampleCRC {
		s.setExample(k.Text, k.Bytes, crc)
	}
	s.Keys += k.Count
	s.Bytes += k.Bytes
	s.ModelBytes += k.ModelBytes()
	s.Ops += k.Ops
	s.Writes += k.Writes
	s.OpSquares += float64(k.Ops) * float64(k.Ops)
	s.HasOps = s.HasOps || k.HasOps
	if owner >= 0 {
		for m, n := range [...]float64{float64(k.Count), float64(k.Bytes), float64(k.Ops) - float64(k.Ceded)/keyset.RequestParts} {
			if s.ByOwner[m] == nil {
				s.ByOwner[m] = make([]float64, owners)
			}
			s.ByOwner[m][owner] += n
		}
	}
	if k.Count == 0 {
		return
	}
	s.Elements += k.Elements
	s.KeyBytes += uint64(len(k.Text))
	s.MinKey, s.MaxKey = min(s.MinKey, len(k.Text)), max(s.MaxKey, len(k.Text))
	if tagged {
		s.Tagged++
	}
	if k.HasKind {
		s.HasKinds = true
		s.Kinds[k.Kind]++
	}
	if k.HasTTL {
		s.HasTTLs = true
		s.TTLs[k.TTL]++
		s.TTLBytes[k.TTL] += k.Bytes
	}
	if k.HasBytes {
		s.HasBytes = true
		if s.Sizes == nil {
			s.Sizes = map[uint16]uint64{}
		}
		s.Sizes[SizeClass(k.ModelBytes())]++
		s.addSize(k)
	}
	s.Span.Add(crc)
}

// setExample makes key the example. If it has the same size and CRC as the
// current example, the one that sorts first wins.
func (s *Stats) setExample(key []byte, bytes uint64, crc uint16) {
	key = key[:min(len(key), maxExampleBytes)]
	if s.Example != "" && bytes == s.exampleBytes && crc == s.exampleCRC && string(key) >= s.Example {
		return
	}
	s.Example, s.exampleBytes, s.exampleCRC = string(key), bytes, crc
}

// addSize adds the size of a key to the measured sizes.
func (s *Stats) addSize(k *keyset.Key) {
	s.variance += k.BytesVariance
	s.measured++
	s.measuredBytes += float64(k.Bytes)
	s.measuredSquares += float64(k.Bytes) * float64(k.Bytes)
}

// Merge adds the totals of another Stats, which must not be used afterwards.
func (s *Stats) Merge(o *Stats) {
	if !o.seen {
		return
	}
	if len(s.Classes)+len(o.Classes) > 0 { // one of the two may come from a part without them
		s.Classes = s.ValueClasses()
		s.Classes.merge(o.ValueClasses())
	}
	if !s.seen {
		s.seen, s.MinKey = true, o.MinKey
	}
	if o.exampleBytes > s.exampleBytes || o.exampleBytes == s.exampleBytes && (o.exampleCRC <= s.exampleCRC || s.Example == "") {
		s.setExample([]byte(o.Example), o.exampleBytes, o.exampleCRC)
	}
	s.Marks = append(s.Marks, o.Marks...)
	s.Keys += o.Keys
	s.Ops += o.Ops
	s.Writes += o.Writes
	s.Elements += o.Elements
	s.Bytes += o.Bytes
	s.ModelBytes += o.ModelBytes
	s.KeyBytes += o.KeyBytes
	s.MinKey, s.MaxKey = min(s.MinKey, o.MinKey), max(s.MaxKey, o.MaxKey)
	s.Tagged += o.Tagged
	s.OpSquares += o.OpSquares
	for i, n := range o.Kinds {
		s.Kinds[i] += n
	}
	for i, n := range o.TTLs {
		s.TTLs[i] += n
		s.TTLBytes[i] += o.TTLBytes[i]
	}
	s.Estimated += o.Estimated
	s.variance += o.variance
	s.measured += o.measured
	s.measuredBytes += o.measuredBytes
	s.measuredSquares += o.measuredSquares
	s.HasBytes, s.HasKinds = s.HasBytes || o.HasBytes, s.HasKinds || o.HasKinds
	s.HasTTLs, s.HasOps = s.HasTTLs || o.HasTTLs, s.HasOps || o.HasOps
	if s.Sizes == nil {
		s.Sizes = o.Sizes
	} else {
		for class, n := range o.Sizes {
			s.Sizes[class] += n
		}
	}
	s.Span.Join(&o.Span)
	s.Parts.Join(&o.Parts)
	if s.Spread == nil {
		s.Spread = o.Spread
	} else if o.Spread != nil {
		s.Spread.merge(o.Spread)
	}
	for m := range s.ByOwner {
		if s.ByOwner[m] == nil {
			s.ByOwner[m] = o.ByOwner[m]
			continue
		}
		for i, n := range o.ByOwner[m] {
			s.ByOwner[m][i] += n
		}
	}
}

// Span is the smallest affine space over GF(2) that contains the CRC16 of every
// key. CRC16 is linear: if texts of equal length vary in only a few bits, their
// CRCs differ by sums of a few vectors. If the CRCs of a template span r
// dimensions of the bits that select the slot, its keys are in at most 2^r
// slots, however many keys there are.
type Span struct {
	base  uint16
	any   bool
	basis [16]uint16 // basis[i] has i as its highest bit
}

// Add extends the space so that it contains a CRC.
func (s *Span) Add(crc uint16) {
	if !s.any {
		s.base, s.any = crc, true
		return
	}
	s.widen(crc ^ s.base)
}

func (s *Span) widen(d uint16) {
	for d != 0 {
		top := bits.Len16(d) - 1
		if s.basis[top] == 0 {
			s.basis[top] = d
			return
		}
		d ^= s.basis[top]
	}
}

// Join extends the space so that it contains another one.
func (s *Span) Join(o *Span) {
	if !o.any {
		return
	}
	s.Add(o.base)
	for _, d := range o.basis {
		s.widen(d)
	}
}

// SlotBits returns the dimension r of the space in the bits that select one of
// the 16384 slots. It is 14 if the keys can be in every slot.
func (s *Span) SlotBits() int {
	var masked Span
	for _, d := range s.basis {
		masked.widen(d & uint16(slot.DefaultCount-1))
	}
	rank := 0
	for _, d := range masked.basis {
		if d != 0 {
			rank++
		}
	}
	return rank
}

// Distinct estimates the number of different texts. It keeps the distinctKept
// smallest hashes. With fewer texts than that, the count is exact. Otherwise
// the relative error is 1/√distinctKept, or 6 % (Bar-Yossef et al., RANDOM
// 2002).
type Distinct struct {
	least []uint64 // smallest hashes, in ascending order
	cut   int      // number of hashes that are kept; 0 means distinctKept
}

func (d *Distinct) kept() int { return cmp.Or(d.cut, distinctKept) }

const distinctKept = 256

// Add adds a text.
func (d *Distinct) Add(text []byte) { d.note(hash.Text(text)) }

func (d *Distinct) note(hash uint64) {
	kept := d.kept()
	if len(d.least) == kept && hash >= d.least[kept-1] {
		return
	}
	at, known := slices.BinarySearch(d.least, hash)
	if known {
		return
	}
	if len(d.least) == kept {
		d.least = d.least[:kept-1]
	}
	d.least = slices.Insert(d.least, at, hash)
}

// Join adds the texts of another Distinct.
func (d *Distinct) Join(o *Distinct) {
	if kept := o.kept(); kept < d.kept() {
		d.cut, d.least = kept, d.least[:min(kept, len(d.least))]
	}
	for _, hash := range o.least {
		d.note(hash)
	}
}

// Overlap estimates the Jaccard index of the two sets: the size of their
// intersection divided by the size of their union.
func (d *Distinct) Overlap(o *Distinct) float64 {
	both, all, kept := 0, 0, min(d.kept(), o.kept())
	for i, j := 0, 0; all < kept && (i < len(d.least) || j < len(o.least)); all++ {
		switch {
		case j == len(o.least) || i < len(d.least) && d.least[i] < o.least[j]:
			i++
		case i == len(d.least) || o.least[j] < d.least[i]:
			j++
		default:
			both, i, j = both+1, i+1, j+1
		}
	}
	return float64(both) / float64(max(all, 1))
}

// Estimate returns the approximate number of different texts.
func (d *Distinct) Estimate() float64 {
	kept := d.kept()
	if len(d.least) < kept {
		return float64(len(d.least))
	}
	return float64(kept-1) / (float64(d.least[kept-1]) / (1 << 64))
}
