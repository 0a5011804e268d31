package backupfiles

import (
	"math/bits"

	"slotbench/internal/redis/slot"
)

const wordSlots = 64

// slotSet has a bit for each slot, so that hundreds of saves can be compared in pairs.
type slotSet struct {
	words    [slot.DefaultCount / wordSlots]uint64
	from, to int // the words outside [from, to) are 0
	count    int
}

// slotsWith returns the slots whose count is not 0.
func slotsWith(counts []uint32) (s slotSet) {
	for at, n := range counts {
		if n > 0 {
			s.add(slot.Slot(at))
		}
	}
	return s
}

// add adds a slot that the set lacks.
func (s *slotSet) add(at slot.Slot) {
	word := int(at / wordSlots)
	if s.to == 0 || word < s.from {
		s.from = word
	}
	s.to = max(s.to, word+1)
	s.count++
	s.words[word] |= 1 << (at % wordSlots)
}

// all yields the slots in ascending order.
func (s *slotSet) all(yield func(slot.Slot) bool) {
	for i := s.from; i < s.to; i++ {
		for word := s.words[i]; word != 0; word &= word - 1 {
			if !yield(slot.Slot(i*wordSlots + bits.TrailingZeros64(word))) {
				return
			}
		}
	}
}

func (s *slotSet) intersects(other *slotSet) bool {
	for i := max(s.from, other.from); i < min(s.to, other.to); i++ {
		if s.words[i]&other.words[i] != 0 {
			return true
		}
	}
	return false
}

// commonSpan returns the share of the wider span, from the first slot to the last, that both sets have.
func (s *slotSet) commonSpan(other *slotSet) float64 {
	return float64(max(min(s.to, other.to)-max(s.from, other.from), 0)) / float64(max(s.to-s.from, other.to-other.from, 1))
}
