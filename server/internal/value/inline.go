package value

import "unsafe"

// The short slices of a small table begin in arrays inside the table. That saves
// an allocation and a cache miss for each. Such a table must not be copied.

// appendInline appends to a slice that uses the array inline while it fits.
func appendInline[T any](s, inline []T, more ...T) []T {
	if s == nil {
		s = inline[:0]
	}
	s = append(s, more...)
	if len(s) > len(inline) {
		clear(inline) // its pointers would keep memory alive
	}
	return s
}

// outsideBytes returns the size of a slice's memory, or 0 if that is the array
// inline.
func outsideBytes[T any](s, inline []T) int64 {
	if unsafe.SliceData(s) == &inline[0] {
		return 0
	}
	return int64(cap(s)) * int64(unsafe.Sizeof(inline[0]))
}
