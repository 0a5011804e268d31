package prefixtree

import (
	"iter"
	"slices"
)

// runs sorts cursors by their keys, and yields those with equal keys together.
func (t *table) runs(list []cursor) iter.Seq[[]cursor] {
	t.sorter.sort(list, 0)
	return func(yield func([]cursor) bool) {
		for rest := list; len(rest) > 0; {
			n := 1
			for n < len(rest) && rest[n].key == rest[0].key {
				n++
			}
			if !yield(rest[:n]) {
				return
			}
			rest = rest[n:]
		}
	}
}

// sorter sorts cursors by their keys in linear time. It is stable, so the forms
// of a list stay in the order in which they lie in memory.
type sorter struct{ spare []cursor }

// shortList is the length below which comparing is faster than counting.
const shortList = 48

// sort brings equal keys together. They agree in their lowest shift bits. Most
// positions have a few words, which one more byte of the key tells apart.
func (s *sorter) sort(list []cursor, shift uint) {
	if len(list) < shortList {
		for i := 1; i < len(list); i++ {
			c, at := list[i], i
			for ; at > 0 && list[at-1].key > c.key; at-- {
				list[at] = list[at-1]
			}
			list[at] = c
		}
		return
	}
	var ends [256]int
	differ := uint64(0)
	for i := range list {
		ends[uint8(list[i].key>>shift)]++
		differ |= list[i].key ^ list[0].key
	}
	if differ == 0 {
		return
	}
	sum := 0
	for i, n := range ends {
		ends[i] = sum
		sum += n
	}
	s.spare = slices.Grow(s.spare[:0], len(list))[:len(list)]
	for i := range list {
		bucket := uint8(list[i].key >> shift)
		s.spare[ends[bucket]] = list[i]
		ends[bucket]++
	}
	copy(list, s.spare)
	from := 0
	for _, end := range ends {
		if end-from > 1 {
			s.sort(list[from:end], shift+8)
		}
		from = end
	}
}
