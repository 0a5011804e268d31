package rdb

import (
	"errors"
	"fmt"
)

// array skips a sparse array of Redis 8.8, and returns its memory.
func (s *Skimmer) array() uint64 {
	const tags = 4 // 0 string, 1 integer, 2 float, 3 short string
	n := s.w.count()
	s.entry.Encoding, s.entry.Elements = EncodingArray, n
	if flag := s.w.count(); flag == 1 {
		s.w.count() // index for the next insertion
	} else if flag != 0 {
		s.w.fail(fmt.Errorf("an array with invalid flag %d", flag))
	}
	bytes := uint64(0)
	for ; n > 0 && s.w.err == nil; n-- {
		s.w.count() // index of the element
		switch tag := s.w.count(); tag {
		case 1, 2:
			s.w.skip(doubleBytes)
			bytes += doubleBytes
		case 0, 3:
			bytes += doubleBytes
			if length := s.w.skipString(); tag == 0 {
				bytes += allocated(sdsBytes(length))
			}
		default:
			s.w.fail(fmt.Errorf("an array's element of kind %d: want less than %d", tag, tags))
		}
		s.countElement()
	}
	return objectBytes + allocated(arrayBytes) + bytes
}

// arrayBytes is the approximate size of an array without its elements.
const arrayBytes = 128

// The kinds of values that modules write. Each value is preceded by its kind.
const (
	moduleEOF = iota
	moduleSigned
	moduleUnsigned
	moduleFloat
	moduleDouble
	moduleString
)

func (s *Skimmer) oldModule() uint64 {
	s.w.fail(errors.New("a module's value from before Redis 4.0, which only the module can read"))
	return 0
}

// module skips a module's value. The result is the size of the numbers and
// strings in the file, because a file does not show how the module stores them
// in memory.
func (s *Skimmer) module() uint64 {
	s.entry.Encoding, s.entry.Elements = EncodingModule, 1
	s.w.count() // id of the module
	return objectBytes + moduleValueBytes + s.moduleValues()
}

// moduleValues skips the values that a module has written, and returns their
// size, or 0 after an error.
func (s *Skimmer) moduleValues() (sum uint64) {
	w := &s.w
	for w.err == nil {
		switch op := w.count(); op {
		case moduleEOF:
			return sum
		case moduleSigned, moduleUnsigned:
			w.count()
			sum += doubleBytes
		case moduleFloat:
			w.skip(4)
			sum += doubleBytes
		case moduleDouble:
			w.skip(doubleBytes)
			sum += doubleBytes
		case moduleString:
			sum += allocated(w.skipString() + 1)
		default:
			w.fail(fmt.Errorf("a module's value of kind %d", op))
		}
		s.countElement()
	}
	return 0
}
