package template

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"slotbench/internal/lists"
	"slotbench/internal/slot"
)

// The limits of a part, a file with intermediate results. They keep it small
// whatever the keys are. Templates with the most keys have priority.
const (
	partNodes      = 1 << 12
	partExamples   = 1 << 10   // number of templates with an example
	partHashes     = 1 << 6    // number of templates that keep all hashes of their tags, which are used to estimate the number of different tags
	fewHashes      = 1 << 4    // number of hashes that each other template keeps
	partSlotBytes  = 400 << 10 // approximate size of all key counts by slot
	partSpreadTags = 24 << 10  // number of hash tags that all templates together list by name
)

// partLeaf holds the totals of a template while they are written to a part.
type partLeaf struct {
	from *Stats
	to   *partStats
}

func (t *partTree) leaf(s *Stats) *partStats {
	leaf := partLeaf{s, newPartStats(s)}
	t.leaves = append(t.leaves, leaf)
	return leaf.to
}

// fit writes the distribution of the keys over slots and tags, and removes
// details that exceed the limits.
func (t *partTree) fit() {
	slices.SortStableFunc(t.leaves, func(a, b partLeaf) int { return cmp.Compare(b.from.Keys, a.from.Keys) })
	slotBytes, tags := float64(partSlotBytes), partSpreadTags
	for i, leaf := range t.leaves {
		if i >= partExamples {
			leaf.to.Example = ""
		}
		if i >= partHashes && len(leaf.from.Parts.least) > fewHashes {
			leaf.to.Tags, leaf.to.Cut = leaf.to.Tags[:fewHashes], fewHashes
		}
		s := leaf.from.Spread
		if s == nil {
			continue
		}
		slotBytes -= s.packedBytes()
		if s.lost || slotBytes < 0 {
			leaf.to.Spread = &partSpread{Lost: true}
			continue
		}
		p := newPartSpread(s)
		if s.Tags != nil {
			sure := s.sureTags()
			list := s.Tags.List(min(sure, tags), 0, nil)
			if sure <= tags { // all tags with accurate counts are listed, so the error does not grow
				list.Error = s.Tags.Error()
			}
			tags -= len(list.IDs)
			p.Tags = &list
		}
		leaf.to.Spread = p
	}
}

// sureTags returns the number of tags whose counts are accurate enough. These
// have more than twice as many keys as the largest possible error.
func (s *Spread) sureTags() int {
	top := s.Tags.Top(s.Tags.Len())
	return sort.Search(len(top), func(i int) bool { return top[i].Sums[0] <= 2*s.Tags.Error() })
}

// packedBytes returns the approximate compressed size of the key counts by slot.
// The count in a slot varies by about the square root of the mean.
func (s *Spread) packedBytes() (sum float64) {
	for _, keys := range s.bySlot {
		total := lists.SumOf(keys, func(n uint32) float64 { return float64(n) })
		if total > 0 {
			sum += float64(slot.DefaultCount) / 8 * (1 + math.Log2(1+4*math.Sqrt(total/float64(slot.DefaultCount))))
		}
	}
	return sum
}
