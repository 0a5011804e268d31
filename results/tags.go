package results

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"slotbench/internal/base/hash"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// The size of a tag sketch. It holds up to tagSets × tagWays tags.
const (
	tagSets = 256
	tagWays = 8
	// MaxTagBytes is the number of bytes of a tag that are stored for
	// display. A hash of the whole tag identifies the tag.
	MaxTagBytes = 64
)

// tagSketch finds frequent hash tags in bounded memory. It consists of sets.
// The hash of a tag selects its set, which is a Space-Saving counter (Metwally,
// Agrawal, El Abbadi 2005).
//
// If a set is full, a new tag replaces the one with the smallest count. The new
// tag begins with that count, which is also its possible error. A count is
// therefore never too small, and too large by at most its error.
type tagSketch struct {
	oneIn   int64
	samples int64 // number of sampled requests, with or without a tag
	random  uint64
	hashes  [tagSets][tagWays]uint64 // hashes of the entries: one cache line shows whether a set holds a tag
	entries [tagSets][tagWays]tagEntry
}

type tagEntry struct {
	hash         uint64
	count, error int64 // count is 0 if the entry is free
	slot         slot.Slot
	size         uint8
	long         bool // the tag is longer than MaxTagBytes
	text         [MaxTagBytes]byte
}

func newTagSketch(oneIn, worker int) *tagSketch {
	return &tagSketch{oneIn: int64(oneIn), random: uint64(worker+1) * 0x9e3779b97f4a7c15}
}

// stride returns the number of requests until the next sample. The mean is
// oneIn. The number is random, so that the sample does not lock on to a periodic
// pattern in the load.
func (t *tagSketch) stride() int64 {
	if t.oneIn == 1 {
		return 1
	}
	t.random ^= t.random << 13
	t.random ^= t.random >> 7
	t.random ^= t.random << 17
	return 1 + int64(t.random%uint64(2*t.oneIn-1))
}

// add counts one request with this tag. It keeps no reference to the tag's
// memory.
func (t *tagSketch) add(tag []byte, s slot.Slot) {
	hash := hash.Text(tag)
	hashes, set := &t.hashes[tagSet(hash)], &t.entries[tagSet(hash)]
	for i := range hashes {
		if hashes[i] == hash && set[i].count > 0 {
			set[i].count++
			return
		}
	}
	least := 0
	for i := range set {
		if set[i].count < set[least].count {
			least = i
		}
	}
	hashes[least] = hash
	e := &set[least]
	e.hash, e.slot, e.error = hash, s, e.count
	e.count++
	e.size = uint8(copy(e.text[:], tag))
	e.long = len(tag) > MaxTagBytes
}

func tagSet(hash uint64) uint64 { return hash % tagSets }

// floor returns the smallest count in the set that a hash selects. Tags that
// are not in this set have at most this count.
func (t *tagSketch) floor(hash uint64) int64 {
	set := &t.entries[tagSet(hash)]
	least := set[0].count
	for i := range set {
		least = min(least, set[i].count)
	}
	return least
}

// hottestTags merges the sketches and returns the most frequent tags. The top
// parameter limits how many. They are sorted by the lower bound of their counts.
func hottestTags(sketches []*tagSketch, top int) []HotTag {
	samples := lists.SumOf(sketches, func(t *tagSketch) int64 { return t.samples })
	oneIn := sketches[0].oneIn
	var found []*tagEntry
	for set := range tagSets {
		found = append(found, mergeSet(sketches, set)...)
	}
	slices.SortFunc(found, func(a, b *tagEntry) int {
		return cmp.Or(cmp.Compare(b.count-b.error, a.count-a.error), cmp.Compare(b.count, a.count), cmp.Compare(a.hash, b.hash))
	})
	tags := []HotTag{}
	for _, e := range found[:min(top, len(found))] {
		tags = append(tags, HotTag{
			Tag:   tagText(e),
			Slot:  int(e.slot),
			Ops:   e.count * oneIn,
			Error: e.error * oneIn,
			Share: float64(e.count) / float64(samples),
		})
	}
	return tags
}

// mergeSet returns a new entry for each tag in one set of the sketches, with
// the counts of all sketches.
func mergeSet(sketches []*tagSketch, set int) (all []*tagEntry) {
	for _, t := range sketches {
		for _, e := range t.entries[set] {
			if e.count > 0 && !slices.ContainsFunc(all, func(found *tagEntry) bool { return found.hash == e.hash }) {
				all = append(all, mergeTag(sketches, &e))
			}
		}
	}
	return all
}

// mergeTag adds up the counts of a tag in all sketches. If a sketch lacks the
// tag, mergeTag adds the smallest count in the tag's set, which is an upper
// bound on the missing count.
func mergeTag(sketches []*tagSketch, like *tagEntry) *tagEntry {
	sum := *like
	sum.count, sum.error = 0, 0
	for _, t := range sketches {
		count, possible := t.floor(like.hash), t.floor(like.hash)
		set := &t.entries[tagSet(like.hash)]
		for i := range set {
			if set[i].count > 0 && set[i].hash == like.hash {
				count, possible = set[i].count, set[i].error
			}
		}
		sum.count += count
		sum.error += possible
	}
	return &sum
}

// tagText returns a tag as printable UTF-8, for the run record.
func tagText(e *tagEntry) string {
	text := string(e.text[:e.size])
	if e.long {
		// Do not cut within a character.
		for cut := len(text); cut > len(text)-utf8.UTFMax && !utf8.ValidString(text); cut-- {
			if utf8.RuneStart(text[cut-1]) {
				text = text[:cut-1]
			}
		}
	}
	if strings.ContainsFunc(text, func(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) }) {
		text = strconv.Quote(text)
	}
	if e.long {
		text += "…"
	}
	return text
}

// merge adds the content of another sketch. If there are too many tags for a
// set, it drops the rarest; their counts are at most the smallest one that
// remains.
func (t *tagSketch) merge(from *tagSketch) {
	for set := range tagSets {
		all := mergeSet([]*tagSketch{t, from}, set)
		slices.SortFunc(all, func(a, b *tagEntry) int {
			return cmp.Or(cmp.Compare(b.count, a.count), cmp.Compare(a.error, b.error), cmp.Compare(a.hash, b.hash))
		})
		t.entries[set], t.hashes[set] = [tagWays]tagEntry{}, [tagWays]uint64{}
		for i, e := range all[:min(len(all), tagWays)] {
			t.entries[set][i], t.hashes[set][i] = *e, e.hash
		}
	}
	t.samples += from.samples
}
