package backupfiles

import (
	"cmp"
	"math"
	"slices"
)

// sample holds the keys with the smallest hashes. Every save thus samples the same keys.
type sample struct {
	ids   []keyID // sorted after trim
	limit keyID   // all keys up to it are in ids; 0: all keys are
	size  int     // how many ids trim keeps
}

// The sizes of samples. A few keys show whether most are shared, but it takes many to find
// those by which an append-only file and a dump differ.
const (
	roughSampleKeys = 64
	fineSampleKeys  = 4096
)

func (s *sample) add(id keyID) {
	if s.limit == 0 || id < s.limit {
		if s.ids = append(s.ids, id); len(s.ids) == 2*s.size {
			s.trim()
		}
	}
}

func (s *sample) trim() {
	slices.Sort(s.ids)
	if s.ids = slices.Compact(s.ids); len(s.ids) > s.size {
		s.ids = s.ids[:s.size]
		s.limit = s.ids[s.size-1]
	}
}

// within counts the keys about which another sample knows, by whether it has them.
func (s *sample) within(other *sample) (shared, lacking int) {
	rest := other.ids
	for _, id := range s.ids {
		if id > cmp.Or(other.limit, math.MaxUint64) {
			break
		}
		for len(rest) > 0 && rest[0] < id {
			rest = rest[1:]
		}
		if len(rest) > 0 && rest[0] == id {
			shared++
		} else {
			lacking++
		}
	}
	return shared, lacking
}

// shareIn estimates the share of the keys that another save has too.
func (s *Save) shareIn(other *Save) float64 {
	shared, lacking := s.live.within(&other.live)
	return float64(shared) / float64(max(shared+lacking, 1))
}

func (s *Save) sharesMostKeys(other *Save) bool {
	return max(s.shareIn(other), other.shareIn(s)) >= most
}
