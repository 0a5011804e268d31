package datatypes

import "slotbench/server/internal/command/handler"

// popCount returns the optional count of a command such as SPOP, or 1 if there
// is none. If ok is false, popCount has replied with an error.
func popCount(c *handler.Call) (n int64, ok bool) {
	switch len(c.Args) {
	case 2:
		return 1, true
	case 3:
		return c.ValidInt(2, 0, handler.NoLimit, handler.ErrNotPositive)
	}
	c.Error(handler.ErrSyntax)
	return 0, false
}

// indexRange converts the start and stop indexes into a sequence of n elements
// to the range `from` <= i < `to`. Negative indexes count from the end. Indexes
// outside the sequence are permitted. If the range is empty, `from` equals
// `to`.
func indexRange(start, stop int64, n int) (from, to int) {
	if start < 0 {
		start = max(0, start+int64(n))
	}
	if stop < 0 {
		stop += int64(n)
	}
	stop = min(stop, int64(n)-1)
	if start > stop {
		return 0, 0
	}
	return int(start), int(stop) + 1
}

// textRange converts the start and end offsets into a string to the inclusive
// range [first, last]. Negative offsets count from the end. An offset before
// the beginning is clamped to the first byte. If the range is empty, `first` is
// greater than `last`.
func textRange(start, end, length int64) (first, last int64) {
	if start < 0 {
		start = max(0, length+start)
	}
	if end < 0 {
		end = max(0, length+end)
	}
	return start, min(end, length-1)
}
