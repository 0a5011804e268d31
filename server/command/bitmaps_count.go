package command

import (
	"encoding/binary"
	"math/bits"
)

// bitRange is the range of bits from first to last, including both.
type bitRange struct{ first, last int64 }

// newBitRange returns the range between two positions of a value. The positions
// count bits if inBits is true, and otherwise bytes. Negative positions count
// from the end.
func newBitRange(start, end int64, valueBytes int, inBits bool) (r bitRange, empty bool) {
	total := int64(valueBytes)
	if inBits {
		total *= 8
	}
	first, last := textRange(start, end, total)
	switch {
	case first > last:
		return r, true
	case inBits:
		return bitRange{first, last}, false
	}
	return bitRange{first * 8, last*8 + 7}, false
}

func bitCount(c *Context) {
	value, found, ok := c.String(c.Args[1])
	switch {
	case !ok:
		return
	case !found || len(c.Args) == 2:
		c.Int(countBits(value))
		return
	case len(c.Args) == 3 || len(c.Args) > 5:
		c.Error(errSyntax)
		return
	}
	start, end, ok := c.IntArgs(2)
	if !ok {
		return
	}
	if start < 0 && end < 0 && start > end { // as in Redis, a wrong unit is no error here
		c.Int(0)
		return
	}
	inBits := false
	if len(c.Args) == 5 {
		if inBits, ok = c.eitherArg(4, "bit", "byte"); !ok {
			return
		}
	}
	r, empty := newBitRange(start, end, len(value), inBits)
	if empty {
		c.Int(0)
		return
	}
	c.Int(r.count(value))
}

// count returns the number of set bits in the range.
func (r bitRange) count(value []byte) int64 {
	first, last := r.first>>3, r.last>>3
	n := countBits(value[first : last+1])
	before := value[first] &^ (0xFF >> (r.first & 7))
	after := value[last] & (0x7F >> (r.last & 7))
	return n - int64(bits.OnesCount8(before)) - int64(bits.OnesCount8(after))
}

// countBits returns the number of set bits. It reads 32 bytes at a time and adds
// to four independent counters, so that the processor can work on them in
// parallel.
func countBits(value []byte) int64 {
	var a, b, c, d int
	for ; len(value) >= 32; value = value[32:] {
		a += bits.OnesCount64(binary.LittleEndian.Uint64(value))
		b += bits.OnesCount64(binary.LittleEndian.Uint64(value[8:]))
		c += bits.OnesCount64(binary.LittleEndian.Uint64(value[16:]))
		d += bits.OnesCount64(binary.LittleEndian.Uint64(value[24:]))
	}
	for ; len(value) >= 8; value = value[8:] {
		a += bits.OnesCount64(binary.LittleEndian.Uint64(value))
	}
	for _, x := range value {
		b += bits.OnesCount8(x)
	}
	return int64(a + b + c + d)
}

func bitPos(c *Context) {
	bit, ok := c.intBetween(2, 0, 1, "ERR The bit argument must be 1 or 0.")
	if !ok {
		return
	}
	value, found, ok := c.String(c.Args[1])
	switch {
	case !ok:
		return
	case !found: // an absent key reads as endless zeros: the first 0 is at position 0, and there is no 1
		c.Int(-bit)
		return
	}
	r, empty, endGiven, ok := c.bitPosRange(value)
	switch {
	case !ok:
		return
	case empty:
		c.Int(-1)
		return
	}
	at := r.find(value, bit == 1)
	// The value counts as followed by zeros, unless the client has given an
	// end.
	if at < 0 && bit == 0 && !endGiven {
		at = int64(len(value)) * 8
	}
	c.Int(at)
}

// bitPosRange parses the arguments [start [end [BYTE|BIT]]] of BITPOS. If ok is
// false, bitPosRange has replied with an error.
func (c *Context) bitPosRange(value []byte) (r bitRange, empty, endGiven, ok bool) {
	start, end, inBits := int64(0), int64(len(value))-1, false
	n := len(c.Args)
	if n > 6 {
		c.Error(errSyntax)
		return r, false, false, false
	}
	if n > 3 {
		if start, ok = c.IntArg(3); !ok {
			return r, false, false, false
		}
	}
	if n > 5 {
		if inBits, ok = c.eitherArg(5, "bit", "byte"); !ok {
			return r, false, false, false
		}
	}
	if n > 4 {
		if end, ok = c.IntArg(4); !ok {
			return r, false, false, false
		}
	}
	r, empty = newBitRange(start, end, len(value), inBits)
	return r, empty, n > 4, true
}

// find returns the position of the first bit in the range whose value is `set`,
// or -1 if there is none.
func (r bitRange) find(value []byte, set bool) int64 {
	first, last := int(r.first>>3), int(r.last>>3)
	flip := byte(0xFF) // if we look for a clear bit, invert all bits and look for a set one
	if set {
		flip = 0
	}
	for at := first; at <= last; at++ {
		if at > first {
			at += skipSame(value[at:last+1], flip)
			if at > last {
				break
			}
		}
		x := value[at] ^ flip
		if at == first {
			x &= 0xFF >> (r.first & 7)
		}
		if x == 0 {
			continue
		}
		if found := int64(at)*8 + int64(bits.LeadingZeros8(x)); found <= r.last {
			return found
		}
		break
	}
	return -1
}

// skipSame returns the number of bytes at the beginning of value that equal
// `same`. It counts only whole words.
func skipSame(value []byte, same byte) (n int) {
	word := uint64(same) * 0x0101010101010101
	for len(value)-n >= 8 && binary.LittleEndian.Uint64(value[n:]) == word {
		n += 8
	}
	return n
}
