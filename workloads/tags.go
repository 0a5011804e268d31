package workloads

import (
	"math/bits"
	"slices"

	"slotbench/internal/redis/slot"
)

// tagging distributes a family's keys over hash tags whose sizes follow Zipf's
// law. K keys are distributed over T tags as follows. Each tag has one key. Tag
// t, counted from 0, also gets a share of the other K-T keys, in proportion to
// (t+1)^-exponent. The keys of a tag have consecutive numbers.
type tagging struct {
	keys  int64
	tags  int64
	equal int64 // if the exponent is 0: keys per tag (the last tag may have fewer); otherwise 0

	// first[t] is the first key of tag t, and first[tags] = keys. guide[b] is
	// the tag of key b<<shift; the search for the tag of a key begins there.
	first []int64
	guide []uint32
	shift uint

	// These fields are used only if the family's spec assigns keys to slots.
	// slots holds the slot of each tag. ranks holds each tag's index within its
	// slot; this index appears in the keys. bySlot holds the index of the first tag
	// of each slot, with one more entry for the end. Empty tags are left out.
	slots  []slot.Slot
	ranks  []uint32
	bySlot []int64
}

// newTagging returns tags with keysPerTag keys on average. keys and keysPerTag
// are at least 1, and exponent at least 0. The caller has checked that there are
// at most MaxTags tags.
func newTagging(keys, keysPerTag int64, exponent float64) *tagging {
	g := &tagging{keys: keys, tags: (keys + keysPerTag - 1) / keysPerTag}
	if exponent == 0 {
		g.equal = keysPerTag
		return g
	}
	weights := make([]float64, g.tags)
	sum := 0.0
	for t := range weights {
		weights[t] = rankWeight(float64(t+1), exponent)
		sum += weights[t]
	}
	g.first = make([]int64, g.tags+1)
	spare, before := float64(keys-g.tags), 0.0
	for t := range weights {
		g.first[t] = int64(t) + int64(spare*before/sum)
		before += weights[t]
	}
	g.first[g.tags] = keys
	g.index()
	return g
}

// maxGuide is the largest number of entries in guide, which limits it to 4 MiB.
const maxGuide = 1 << 20

func (g *tagging) index() {
	// Each entry of guide covers at least 8 keys, and more if there are so many
	// keys that guide would exceed maxGuide entries.
	g.shift = uint(max(3, bits.Len64(uint64(g.keys-1))-bits.Len64(maxGuide-1)))
	tag := 0
	for key := int64(0); key < g.keys; key += 1 << g.shift {
		for g.first[tag+1] <= key {
			tag++
		}
		g.guide = append(g.guide, uint32(tag))
	}
	g.guide = append(slices.Clip(g.guide), uint32(g.tags-1))
}

// tagOf returns a key's tag and its number within the tag.
func (g *tagging) tagOf(key int64) (tag, member int64) {
	if g.equal > 0 {
		return key / g.equal, key % g.equal
	}
	block := key >> g.shift
	low, high := int64(g.guide[block]), int64(g.guide[block+1])
	for low < high { // find the last tag that begins at key or before it
		middle := (low + high + 1) / 2
		if g.first[middle] <= key {
			low = middle
		} else {
			high = middle - 1
		}
	}
	return low, key - g.first[low]
}

// shown returns the number that stands for the tag in its keys.
func (g *tagging) shown(tag int64) int64 {
	if g.slots == nil {
		return tag
	}
	return int64(g.ranks[tag])
}

// size returns the first key of a tag, and the number of keys that the tag has.
func (g *tagging) size(tag int64) (first, keys int64) {
	if g.equal > 0 {
		first = tag * g.equal
		return first, min(g.equal, g.keys-first)
	}
	return g.first[tag], g.first[tag+1] - g.first[tag]
}
