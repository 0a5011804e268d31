package listpack

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Validate checks a list written by another program and returns the first error
// it finds. A valid list need not be canonical. To get a canonical list, call
// Append to add the elements to a new list.
func Validate(lp []byte) error {
	if len(lp) < EmptyBytes {
		return errors.New("listpack: shorter than its header")
	}
	if n := int(binary.LittleEndian.Uint32(lp)); n != len(lp) {
		return fmt.Errorf("listpack: header declares %d bytes, but there are %d", n, len(lp))
	}
	if lp[End(lp)] != end {
		return errors.New("listpack: no end mark")
	}
	n, at := 0, First
	for ; at < End(lp); n++ {
		next, ok := check(lp[:End(lp)], at)
		if !ok {
			return fmt.Errorf("listpack: bad element %d at byte %d", n, at)
		}
		at = next
	}
	if said := int(count(lp)); said != n && said != manyElements {
		return fmt.Errorf("listpack: header declares %d elements, but there are %d", said, n)
	}
	return nil
}

// headBytes returns the size of the head of an element that begins with b, or 0
// if b is invalid. The sizes function reads at most that many bytes.
func headBytes(b byte) int {
	switch {
	case b < 0xC0:
		return 1
	case b < 0xF0:
		return 2
	case b == 0xF0 || b == 0xF3:
		return 5
	case b == 0xF1:
		return 3
	case b == 0xF2:
		return 4
	case b == 0xF4:
		return 9
	}
	return 0
}

// check returns the position after an element. ok is false if the element does
// not end within lp, or if its trailing length is wrong.
func check(lp []byte, at int) (next int, ok bool) {
	if n := headBytes(lp[at]); n == 0 || at+n > len(lp) {
		return 0, false
	}
	head, data := sizes(lp, at)
	if data > len(lp)-at-head {
		return 0, false
	}
	next = at + head + data + backBytes(head+data)
	if next > len(lp) {
		return 0, false
	}
	var scratch [5]byte
	return next, string(appendBack(scratch[:0], head+data)) == string(lp[at+head+data:next])
}
