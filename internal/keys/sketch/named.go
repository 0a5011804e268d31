package sketch

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"slotbench/internal/base/hash"
	"slotbench/internal/base/lists"
)

// ID identifies a text. It consists of the CRC16 of the text's hashed part (the
// part that determines the slot), followed by hashBits bits of hash.Text. Among
// a million texts, the probability of any collision is about 1 in 100,000.
type ID uint64

const hashBits = 40

// NewID returns the ID of a text. crc is the CRC16 of its hashed part.
func NewID(crc uint16, text []byte) ID { return idOf(crc, hash.Text(text)) }

func idOf(crc uint16, hash uint64) ID { return ID(crc)<<hashBits | ID(hash&(1<<hashBits-1)) }

// CRC returns the CRC16 of the text's hashed part.
func (id ID) CRC() uint16 { return uint16(id >> hashBits) }

// Named is a sketch like Frequent, but identifies items by ID. An item has a
// text only if Name has set it. This is sufficient to add up the counts of
// several machines.
type Named struct {
	counts *Frequent
	names  map[ID]string
	lost   uint64 // the part of the error that n.counts does not include
}

// NamedItem is an item with its sums. Known is true if Text is set.
type NamedItem struct {
	ID    ID
	Text  string
	Known bool
	Sums  [Measures]uint64
}

// NewNamed returns an empty sketch with the given number of counters.
func NewNamed(counters int) *Named {
	return &Named{counts: NewFrequent(counters), names: map[ID]string{}}
}

// Add adds measures to an item.
func (n *Named) Add(id ID, sums [Measures]uint64) {
	var text [8]byte
	binary.BigEndian.PutUint64(text[:], uint64(id))
	n.counts.Add(text[:], sums)
}

// Name sets the text of an item. The texts of items without a counter are
// removed periodically.
func (n *Named) Name(id ID, text string) {
	if _, known := n.names[id]; known {
		return
	}
	if len(n.names) >= 2*n.counts.counters {
		held := make(map[ID]string, n.Len())
		n.each(func(id ID, _ *item) {
			if text, known := n.names[id]; known {
				held[id] = text
			}
		})
		n.names = held
	}
	n.names[id] = text
}

// Merge adds the counts of a Frequent. The function id maps a text to its ID.
func (n *Named) Merge(other *Frequent, id func(text []byte) ID) {
	for i := range other.items {
		it := &other.items[i]
		text := other.textOf(it)
		own := id(text)
		n.Add(own, it.sums)
		n.Name(own, string(text))
	}
	n.Lose(other.error)
}

// Join adds the counts and names of another Named, which it does not change.
func (n *Named) Join(other *Named) {
	other.each(func(id ID, it *item) { n.Add(id, it.sums) })
	for id, text := range other.names {
		n.Name(id, text)
	}
	n.Lose(other.Error())
}

// Lose records that items with up to this weight have been left out. It adds
// the weight to Error.
func (n *Named) Lose(weight uint64) {
	n.lost = lists.AddUp(n.lost, weight)
}

// Error returns the largest amount by which a count can be too low.
func (n *Named) Error() uint64 {
	return lists.AddUp(n.lost, n.counts.Error())
}

// Len returns the number of items that have a counter.
func (n *Named) Len() int { return n.counts.Len() }

func (n *Named) each(visit func(ID, *item)) {
	for i := range n.counts.items {
		it := &n.counts.items[i]
		visit(ID(binary.BigEndian.Uint64(n.counts.textOf(it))), it)
	}
}

// Top returns the k items with the largest counts in descending order. Items
// with equal counts are in the order of their texts, and those without a known
// text come last.
func (n *Named) Top(k int) []NamedItem {
	all := make([]NamedItem, 0, n.Len())
	n.each(func(id ID, it *item) {
		text, known := n.names[id]
		all = append(all, NamedItem{id, text, known, it.sums})
	})
	slices.SortFunc(all, func(a, b NamedItem) int {
		if a.Sums[0] != b.Sums[0] {
			return cmp.Compare(b.Sums[0], a.Sums[0])
		}
		if a.Known != b.Known {
			if a.Known {
				return -1
			}
			return 1
		}
		return cmp.Or(strings.Compare(a.Text, b.Text), cmp.Compare(a.ID, b.ID))
	})
	return all[:min(k, len(all))]
}
