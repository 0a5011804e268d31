package keyset

import (
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// Measure is a quantity by which keys are summed up.
type Measure int

// The measures. The sums for a hash tag are stored in this order too.
const (
	Keys Measure = iota
	Bytes
	Ops
)

// ParseMeasure parses "keys", "bytes" or "ops".
func ParseMeasure(text string) (Measure, error) {
	m := slices.Index(measureNames[:], text)
	if m < 0 {
		return 0, fmt.Errorf("measure %q: want keys, bytes or ops", text)
	}
	return Measure(m), nil
}

var measureNames = [...]string{"keys", "bytes", "ops"}

// String returns the name of the measure.
func (m Measure) String() string { return measureNames[m] }

// Of returns keys, bytes or ops, depending on m.
func (m Measure) Of(keys, bytes, ops uint64) uint64 { return [...]uint64{keys, bytes, ops}[m] }

// Bins holds the sums over the keys for each CRC16. The CRC16 is that of a
// key's hashed part: the hash tag, or the whole key if it has none.
type Bins struct {
	Keys, Bytes, Ops [1 << 16]uint64
}

// Of returns the sums of one measure.
func (b *Bins) Of(m Measure) *[1 << 16]uint64 {
	return [...]*[1 << 16]uint64{&b.Keys, &b.Bytes, &b.Ops}[m]
}

// add adds the sums of other bins. It skips sums that are 0, since writing
// would page in memory needlessly.
func (b *Bins) add(other *Bins) {
	for m := Keys; m <= Ops; m++ {
		to := b.Of(m)
		for crc, sum := range other.Of(m) {
			if sum != 0 {
				to[crc] = lists.AddUp(to[crc], sum)
			}
		}
	}
}

// BySlot returns the sums of one measure by slot, for any number of slots.
func (b *Bins) BySlot(m Measure, n slot.Count) []uint64 {
	bySlot := make([]uint64, n)
	for crc, sum := range b.Of(m) {
		s := n.FromCRC(uint16(crc))
		bySlot[s] = lists.AddUp(bySlot[s], sum)
	}
	return bySlot
}

// total returns the sum of one measure over all bins.
func (b *Bins) total(m Measure) (sum uint64) {
	for _, n := range b.Of(m) {
		sum = lists.AddUp(sum, n)
	}
	return sum
}
