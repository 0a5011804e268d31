package workloads

import (
	"cmp"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// tagTerm describes a number of keys in one slot, divided evenly among some
// tags.
type tagTerm struct {
	slot       slot.Slot
	rank       int64 // rank of the first of these tags among the tags of the slot
	keys, tags int64
}

// parseSlots reads the distribution of a family's keys over the slots. The text
// has one number for each slot, beginning with slot 0: the number of keys
// relative to the other slots. After @N, the text continues with slot N. Keys
// with several hash tags are written as 40+7+3 for three tags of these sizes,
// or 12/4 for four tags that share 12 keys evenly.
func parseSlots(text string) (terms []tagTerm, err error) {
	next, total, tags := 0, int64(0), int64(0)
	for cell := range strings.FieldsSeq(text) {
		if number, jumps := strings.CutPrefix(cell, "@"); jumps {
			to, err := strconv.ParseUint(number, 10, 32)
			if err != nil || int(to) >= int(slot.DefaultCount) || int(to) < next {
				return nil, fmt.Errorf("has %q: want @ and a slot from %d to %d, in ascending order", clip(cell), next, int(slot.DefaultCount)-1)
			}
			next = int(to)
			continue
		}
		if next >= int(slot.DefaultCount) {
			return nil, fmt.Errorf("has more than %d slots, from %q on", int(slot.DefaultCount), clip(cell))
		}
		rank := int64(0)
		for part := range strings.SplitSeq(cell, "+") {
			t := tagTerm{slot: slot.Slot(next), rank: rank, tags: 1}
			number, parts, several := strings.Cut(part, "/")
			if t.keys, err = countOf(number, 0); err == nil && several {
				t.tags, err = countOf(parts, 1)
			}
			if err != nil {
				return nil, fmt.Errorf("has %q at slot %d: want a number of keys (40), of each tag (40+7+3), or of several tags together (12/4)", clip(cell), next)
			}
			rank += t.tags
			tags += t.tags
			if tags > MaxTags {
				return nil, fmt.Errorf("has more than %d tags", MaxTags)
			}
			total += t.keys
			if total > MaxKeys {
				return nil, fmt.Errorf("has more than %d keys", int64(MaxKeys))
			}
			terms = append(terms, t)
		}
		next++
	}
	if total == 0 {
		return nil, errors.New("puts no key into any slot")
	}
	return terms, nil
}

// countOf reads a whole number in the range [least, MaxKeys].
func countOf(text string, least int64) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < least || n > MaxKeys || text[0] == '+' {
		return 0, errors.New("invalid count")
	}
	return n, nil
}

// placedTagging distributes the family's keys over the tags of the terms in
// proportion to the terms' key counts. If the family has as many keys as the
// terms, each tag gets exactly the stated number. Tags without keys are left
// out.
func placedTagging(keys int64, terms []tagTerm) *tagging {
	total := lists.SumOf(terms, func(t tagTerm) uint64 { return uint64(t.keys) })
	g := &tagging{keys: keys, bySlot: make([]int64, int(slot.DefaultCount)+1)}
	before := uint64(0)
	add := func(s slot.Slot, rank int64, weight uint64) {
		from := portion(uint64(keys), before, total)
		before += weight
		if portion(uint64(keys), before, total) > from {
			g.first = append(g.first, from)
			g.slots = append(g.slots, s)
			g.ranks = append(g.ranks, uint32(rank))
		}
	}
	at := 0
	for _, t := range terms {
		for ; at <= int(t.slot); at++ {
			g.bySlot[at] = int64(len(g.first))
		}
		each, more := uint64(t.keys/t.tags), uint64(t.keys%t.tags)
		for i := range uint64(t.tags) {
			weight := each
			if i < more {
				weight++
			}
			add(t.slot, t.rank+int64(i), weight)
		}
	}
	g.tags = int64(len(g.first))
	for ; at < len(g.bySlot); at++ {
		g.bySlot[at] = g.tags
	}
	g.first = append(g.first, keys)
	g.index()
	return g
}

// portion returns ⌊keys · before / total⌋.
func portion(keys, before, total uint64) int64 {
	high, low := bits.Mul64(keys, before)
	if before == total {
		return int64(keys)
	}
	quotient, _ := bits.Div64(high, low, total)
	return int64(quotient)
}

// placed returns the tag with the given rank in a slot.
func (g *tagging) placed(s slot.Slot, rank int64) (tag int64, ok bool) {
	i, ok := slices.BinarySearchFunc(g.ranks[g.bySlot[s]:g.bySlot[s+1]], rank, func(r uint32, rank int64) int { return cmp.Compare(int64(r), rank) })
	return g.bySlot[s] + int64(i), ok
}
