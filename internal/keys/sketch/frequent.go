// Package sketch finds the heaviest items in a stream, such as the keys with
// the most requests. It sums several measures for each item within a hard
// memory limit; no known library does both. Its counts are never estimates:
// each is a lower bound, and the upper bound is the count plus the sketch's
// error.
package sketch

import (
	"bytes"
	"cmp"
	"hash/maphash"
	"math"
	"slices"

	"slotbench/internal/base/lists"
)

// Measures is the number of values that are summed for each item. The first is
// the weight, which decides which items are kept.
const Measures = 3

// Frequent finds the heaviest of many items. The algorithm is weighted
// Space-Saving with evictions in batches (Anderson et al., "A High-Performance
// Algorithm for Identifying Frequent Items in Data Streams", IMC 2017), which is
// Misra-Gries with weights. When all counters are in use, it subtracts the
// median count from each of them and removes the items that reach zero. Error
// is the sum of these subtractions, and no item's count is too low by more than
// that. Named.Merge combines sketches of parts of a stream, and their errors
// add up (Agarwal et al., "Mergeable Summaries", PODS 2012).
//
// As long as there are no more distinct items than counters, Error is 0 and
// every number is exact, even after merging.
type Frequent struct {
	counters   int
	error      uint64
	weighted   bool // set once all counters have been in use; from then on, only items with a nonzero weight get a counter
	weightless int  // the number of items with weight 0

	items  []item
	text   []byte   // the texts of all items, one after the other
	index  []uint64 // hash table with open addressing: the upper half of the hash, and 1 + the index in items; 0 if free
	seed   maphash.Seed
	counts []uint64 // scratch space for f.evict
}

type item struct {
	hash    uint64
	sums    [Measures]uint64
	textAt  uint32
	textLen uint32
}

// Item holds the text of an item and the sums of its measures.
type Item struct {
	Text string
	// Sums[0] is a lower bound on the item's weight. The true weight is at most
	// Error higher. The other sums are lower bounds too: they only include what
	// was added since the item last got a counter.
	Sums [Measures]uint64
}

// MaxCounters is the largest number of counters in a sketch.
const MaxCounters = 1 << 24

// NewFrequent returns an empty sketch with the given number of counters, from 2
// to MaxCounters. It never loses an item with more than 2/counters of the total
// weight.
func NewFrequent(counters int) *Frequent {
	if counters < 2 || counters > MaxCounters {
		panic("sketch: number of counters out of range")
	}
	return &Frequent{counters: counters, seed: maphash.MakeSeed(), index: make([]uint64, 64)}
}

// Add adds measures to an item. An item with weight 0 keeps its counter only
// until an item with a nonzero weight needs it. Add copies the text of a new
// item. The texts of all counters together must stay below 4 GiB, so callers
// must limit their length.
func (f *Frequent) Add(text []byte, sums [Measures]uint64) {
	hash := maphash.Bytes(f.seed, text)
	at := f.find(hash, text)
	if entry := f.index[at]; entry != 0 {
		it := &f.items[uint32(entry)-1]
		if it.sums[0] == 0 && sums[0] > 0 {
			f.weightless--
		}
		add(&it.sums, sums)
		return
	}
	full := len(f.items) == f.counters
	if sums[0] == 0 && (full || f.weighted) {
		return
	}
	if full && !f.weighted {
		f.weighted = true
		f.subtract(0)
		at, full = f.find(hash, text), len(f.items) == f.counters
	}
	if full {
		sums[0] = f.evict(sums[0])
		if sums[0] == 0 {
			return
		}
		at = f.find(hash, text)
	}
	if sums[0] == 0 {
		f.weightless++
	}
	f.items = append(f.items, item{hash, sums, uint32(len(f.text)), uint32(len(text))})
	f.text = append(f.text, text...)
	f.index[at] = entryOf(hash, len(f.items))
	if 2*len(f.items) > len(f.index) {
		f.reindex(2 * len(f.index))
	}
}

// Error returns the largest amount by which a count can be too low. An item
// without a counter has at most this weight.
func (f *Frequent) Error() uint64 { return f.error }

// Filled reports whether all counters have ever been held by items with a
// nonzero weight.
func (f *Frequent) Filled() bool {
	return f.error > 0 || f.Len()-f.weightless == f.counters
}

// Len returns the number of items that have a counter.
func (f *Frequent) Len() int { return len(f.items) }

// Top returns the k items with the largest counts in descending order. Items
// with equal counts are sorted by text.
func (f *Frequent) Top(k int) []Item {
	all := lists.Map(f.items, func(it item) Item { return Item{string(f.textOf(&it)), it.sums} })
	slices.SortFunc(all, func(a, b Item) int {
		return cmp.Or(cmp.Compare(b.Sums[0], a.Sums[0]), cmp.Compare(a.Text, b.Text))
	})
	return all[:min(k, len(all))]
}

// find returns the position of an item in the index, or the free position where
// it belongs.
func (f *Frequent) find(hash uint64, text []byte) int {
	mask := len(f.index) - 1
	for at := int(hash) & mask; ; at = (at + 1) & mask {
		entry := f.index[at]
		if entry == 0 {
			return at
		}
		if (entry^hash)>>32 == 0 && bytes.Equal(f.textOf(&f.items[uint32(entry)-1]), text) {
			return at
		}
	}
}

// entryOf returns the entry of an item in the index. It contains half of the
// hash, so that most other items can be rejected without comparing texts.
func entryOf(hash uint64, place int) uint64 { return hash&^math.MaxUint32 | uint64(place) }

func (f *Frequent) textOf(it *item) []byte { return f.text[it.textAt : it.textAt+it.textLen] }

// evict makes room for a new item with the given weight. It subtracts the median
// count from every counter and from the new item, removes the items with nothing
// left, and returns the remaining weight of the new item.
func (f *Frequent) evict(weight uint64) uint64 {
	f.counts = f.counts[:0]
	for i := range f.items {
		f.counts = append(f.counts, f.items[i].sums[0])
	}
	cut := median(f.counts)
	f.subtract(cut)
	f.error += cut
	return weight - min(weight, cut)
}

// subtract subtracts a weight from every counter, and removes the items with
// nothing left.
func (f *Frequent) subtract(cut uint64) {
	kept := f.items[:0]
	text := f.text[:0]
	for _, it := range f.items {
		if it.sums[0] <= cut {
			continue
		}
		it.sums[0] -= cut
		textAt := len(text)
		text = append(text, f.text[it.textAt:it.textAt+it.textLen]...) // safe, because texts only move towards the start
		it.textAt = uint32(textAt)
		kept = append(kept, it)
	}
	f.items, f.text = kept, text
	f.weightless = 0
	f.reindex(len(f.index))
}

func (f *Frequent) reindex(length int) {
	if length == len(f.index) {
		clear(f.index)
	} else {
		f.index = make([]uint64, length)
	}
	mask := length - 1
	for i := range f.items {
		at := int(f.items[i].hash) & mask
		for f.index[at] != 0 {
			at = (at + 1) & mask
		}
		f.index[at] = entryOf(f.items[i].hash, i+1)
	}
}

// add adds measures, saturating at math.MaxUint64.
func add(to *[Measures]uint64, sums [Measures]uint64) {
	for i, n := range sums {
		to[i] = lists.AddUp(to[i], n)
	}
}

// median returns the median of counts, or the lower of the two middle values if
// there is an even number. It reorders counts. Unlike lists.Median, it does not
// fully sort them, because sorting would dominate the running time of Add.
func median(counts []uint64) uint64 {
	from, to, want := 0, len(counts)-1, (len(counts)-1)/2
	for from < to {
		pivot := counts[(from+to)/2]
		low, high := from, to
		for low <= high {
			for counts[low] < pivot {
				low++
			}
			for counts[high] > pivot {
				high--
			}
			if low <= high {
				counts[low], counts[high] = counts[high], counts[low]
				low++
				high--
			}
		}
		switch {
		case want <= high:
			to = high
		case want >= low:
			from = low
		default:
			return counts[want]
		}
	}
	return counts[want]
}
