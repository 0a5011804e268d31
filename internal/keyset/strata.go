package keyset

import (
	"strings"

	"slotbench/internal/rdb"
)

// The limits for the strata of a database. A stratum is a group of keys with
// similar names.
const (
	maxStrata      = 1 << 12
	maxNamedStrata = 64 // the largest number of strata whose names differ only in words after the first
)

// strata groups keys by the form of their names. The sizes of keys are
// estimated from other keys in the same stratum, so a few large keys of one
// kind do not affect the estimates for another kind. Keys are in the same
// stratum if their names differ only in numbers and identifiers. If there are
// too many strata, keys share one even if their names also differ in later
// words.
type strata struct {
	all   []*stratum
	named map[string]*stratum // by the form of the names, with all words
	wide  map[string]*stratum // by the form of the names, with only the first word
	rest  *stratum            // for all other keys, when there are maxStrata strata
	shape []byte
}

func newStrata() *strata {
	return &strata{named: map[string]*stratum{}, wide: map[string]*stratum{}}
}

// stratum holds the classes of keys with similar names.
type stratum struct {
	classes map[classOf]*class
	strata  int      // for a stratum in wide: the number of strata in named that were split off from it
	kind    rdb.Kind // the type of the last key whose type was read
}

// classOf identifies a class within a stratum by the type and the length of the
// value. Lengths between the same two powers of two are in the same class.
// Therefore a few long values do not affect the estimates for short ones.
type classOf struct {
	kind rdb.Kind
	bits int
}

// find returns the stratum of a key. It creates the stratum if there is room
// for it.
func (s *strata) find(key string) *stratum {
	s.shape = appendShape(s.shape[:0], key, true)
	if st := s.named[string(s.shape)]; st != nil {
		return st
	}
	named := string(s.shape)
	s.shape = appendShape(s.shape[:0], key, false)
	wide := s.wide[string(s.shape)]
	if wide == nil {
		if len(s.all) >= maxStrata {
			if s.rest == nil {
				s.rest = s.make()
			}
			return s.rest
		}
		wide = s.make()
		s.wide[string(s.shape)] = wide
	}
	if wide.strata == maxNamedStrata || len(s.all) >= maxStrata {
		return wide
	}
	wide.strata++
	s.named[named] = s.make()
	return s.named[named]
}

func (s *strata) make() *stratum {
	st := &stratum{classes: map[classOf]*class{}}
	s.all = append(s.all, st)
	return st
}

// appendShape appends the form of a key's name, which is the same for similar
// names. Delimiters stay. A word with digits becomes 0, but letters before a
// number stay, so that user17 and order17 differ. Other words stay if words is
// set. If it is not set, only the first word stays. Each later word then
// becomes the letter a, or 0 if it has digits.
func appendShape(dst []byte, key string, words bool) []byte {
	first := true
	for at := 0; at < len(key); {
		end, letters := at, -1
		for ; end < len(key) && isWordByte(key[end]); end++ {
			if letters < 0 && isDigit(key[end]) {
				letters = end
			}
		}
		switch {
		case end == at: // the key continues with a delimiter
			dst = append(dst, key[at])
			at++
			continue
		case letters < 0 && (words || first):
			dst = append(dst, key[at:end]...)
		case letters < 0:
			dst = append(dst, 'a')
		default:
			if (words || first) && !strings.ContainsFunc(key[letters:end], isNoDigit) {
				dst = append(dst, key[at:letters]...)
			}
			dst = append(dst, '0')
		}
		at, first = end, false
	}
	return dst
}

func isDigit(b byte) bool { return '0' <= b && b <= '9' }

func isNoDigit(r rune) bool { return r < '0' || r > '9' }

func isWordByte(b byte) bool {
	return isDigit(b) || 'a' <= b|0x20 && b|0x20 <= 'z' || b >= 0x80
}
