package template

import (
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/sketch"
	"slotbench/internal/redis/slot"
)

// Spread holds the distribution of a template's keys over the default number of
// slots, and over hash tags.
type Spread struct {
	// Tags counts the keys of the heaviest hash tags. While its Error is 0,
	// it has all tags, and the counts are exact. It is nil if there are no
	// tags.
	Tags *sketch.Named

	bySlot [2][]uint32 // number of keys in each slot, without and with a tag; nil while s.early is in use
	early  []uint16    // slots of the first keys; earlyTagged is added for keys with a tag
	lost   bool        // the distribution is unknown because there was no room
}

// A Spread is small while it lists the slot of each key, and large when it
// counts the keys in every slot. These are the limits for one Miner: the number
// of large Spreads, the number of keys in a small one, and the number of tags
// in each.
const (
	maxSpreads  = 64
	earlyKeys   = 256
	tagCounters = 1 << 14
)

const earlyTagged = uint16(slot.DefaultCount) // added to a slot in Spread.early if the key has a tag

// Slots returns the number of keys in each slot. It counts either the keys with
// a hash tag or the keys without one. It returns nil if the distribution is
// unknown.
func (s *Spread) Slots(tagged bool) []uint32 {
	if s == nil || s.lost {
		return nil
	}
	s.widen()
	return s.bySlot[tagIndex(tagged)]
}

// tagIndex returns the index in Spread.bySlot for keys with or without a tag.
func tagIndex(tagged bool) int {
	if tagged {
		return 1
	}
	return 0
}

// add counts a key. The room argument points to the number of Spreads that may
// still become large.
func (s *Spread) add(crc uint16, tag []byte, tagged bool, room *int) {
	if s.lost {
		return
	}
	at := crc & uint16(slot.DefaultCount-1)
	if tagged && len(tag) <= keyset.MaxTagBytes {
		if s.Tags == nil {
			s.Tags = sketch.NewNamed(tagCounters)
		}
		s.Tags.Add(sketch.NewID(crc, tag), [sketch.Measures]uint64{1})
	}
	if s.bySlot[0] == nil && len(s.early) == earlyKeys {
		if *room == 0 {
			*s = Spread{lost: true}
			return
		}
		*room--
		s.widen()
	}
	if s.bySlot[0] != nil {
		s.bySlot[tagIndex(tagged)][at]++
		return
	}
	if tagged {
		at |= earlyTagged
	}
	s.early = append(s.early, at)
}

// widen makes a small Spread large: it counts the keys by slot instead of
// listing them.
func (s *Spread) widen() {
	if s.bySlot[0] != nil {
		return
	}
	for i := range s.bySlot {
		s.bySlot[i] = make([]uint32, slot.DefaultCount)
	}
	for _, at := range s.early {
		s.bySlot[tagIndex(at&earlyTagged != 0)][at&^earlyTagged]++
	}
	s.early = nil
}

// merge adds the counts of another Spread, which must not be used afterwards.
func (s *Spread) merge(o *Spread) {
	if s.lost || o.lost {
		*s = Spread{lost: true}
		return
	}
	if s.Tags == nil {
		s.Tags = o.Tags
	} else if o.Tags != nil {
		s.Tags.Join(o.Tags)
	}
	if s.bySlot[0] == nil && o.bySlot[0] == nil && len(s.early)+len(o.early) <= earlyKeys {
		s.early = append(s.early, o.early...)
		return
	}
	s.widen()
	o.widen()
	for i := range s.bySlot {
		for at, n := range o.bySlot[i] {
			s.bySlot[i][at] += n
		}
	}
}
