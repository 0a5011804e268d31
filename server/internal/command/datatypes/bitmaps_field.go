package datatypes

import (
	"encoding/binary"
	"math"

	"slotbench/server/internal/command/handler"
)

const errFieldType = "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is."

// overflowRule says what happens if a number does not fit into its field.
type overflowRule uint8

const (
	overflowWrap overflowRule = iota
	overflowSaturate
	overflowFail
)

// fieldVerb is the kind of an operation on a field: GET, SET or INCRBY.
type fieldVerb uint8

const (
	fieldGet fieldVerb = iota
	fieldSet
	fieldIncrement
)

// fieldOp is one operation of BITFIELD. A field is an integer at any position
// in the bits of a String.
type fieldOp struct {
	verb   fieldVerb
	signed bool
	width  int // bits
	offset int64
	number int64
	rule   overflowRule
}

// end returns the position after the field's last bit.
func (op fieldOp) end() int64 { return op.offset + int64(op.width) }

// bitField runs BITFIELD and BITFIELD_RO.
func bitField(c *handler.Call) {
	var few [4]fieldOp // large enough for most commands, without an allocation
	ops, ok := parseFieldOps(c, few[:0])
	if !ok {
		return
	}
	end := int64(0) // end of the last field that an operation writes; 0: there are no writes
	for _, op := range ops {
		if op.verb != fieldGet {
			end = max(end, op.end())
		}
	}
	if end == 0 {
		value, _, ok := c.String(c.Args[1])
		if !ok {
			return
		}
		c.Array(len(ops))
		for _, op := range ops {
			fieldNumber(c, op, readField(value, op.offset, op.width))
		}
		return
	}
	if !c.Host.Writes() {
		c.Error("ERR BITFIELD_RO only supports the GET subcommand")
		return
	}
	if end > maxBits {
		c.Error(errBitOffset)
		return
	}
	b, ok := openBitmap(c, c.Args[1], end)
	if !ok {
		return
	}
	c.Array(len(ops))
	changeFields(c, &b, ops)
}

// changeFields runs the operations of a BITFIELD that contains a SET or INCRBY.
func changeFields(c *handler.Call, b *bitmap, ops []fieldOp) {
	value := b.value
	written := false
	if b.longer || b.embedded {
		value, written = b.write(), true
	}
	for _, op := range ops {
		old := readField(value, op.offset, op.width)
		if op.verb == fieldGet {
			fieldNumber(c, op, old)
			continue
		}
		next, overflow := op.result(old)
		if overflow && op.rule == overflowFail {
			c.Null()
			continue
		}
		if next != old {
			if !written {
				value, written = b.write(), true
			}
			writeField(value, op.offset, op.width, next)
		}
		if op.verb == fieldSet {
			next = old
		}
		fieldNumber(c, op, next)
	}
}

// parseFieldOps appends the operations in the arguments to ops. If ok is false,
// parseFieldOps has replied with an error.
func parseFieldOps(c *handler.Call, ops []fieldOp) (_ []fieldOp, ok bool) {
	rule := overflowWrap
	for at := 2; at < len(c.Args); at++ {
		op := fieldOp{rule: rule}
		word, left := c.Args[at], len(c.Args)-at-1
		switch {
		case handler.IsWord(word, "get") && left >= 2:
			op.verb = fieldGet
		case handler.IsWord(word, "set") && left >= 3:
			op.verb = fieldSet
		case handler.IsWord(word, "incrby") && left >= 3:
			op.verb = fieldIncrement
		case handler.IsWord(word, "overflow") && left >= 1:
			at++
			index, ok := c.WordArg(at, "ERR Invalid OVERFLOW type specified", "wrap", "sat", "fail")
			if !ok {
				return nil, false
			}
			rule = overflowRule(index) // the words are in the same order as the constants
			continue
		default:
			c.Error(handler.ErrSyntax)
			return nil, false
		}
		if op.signed, op.width, ok = parseFieldType(c.Args[at+1]); !ok {
			c.Error(errFieldType)
			return nil, false
		}
		if op.offset, ok = bitOffset(c, at+2, op.width); !ok {
			return nil, false
		}
		at += 2
		if op.verb != fieldGet {
			at++
			if op.number, ok = c.IntArg(at); !ok {
				return nil, false
			}
		}
		ops = append(ops, op)
	}
	return ops, true
}

// parseFieldType parses the type of a field: i1 to i64 for signed numbers, or
// u1 to u63 for unsigned ones.
func parseFieldType(text []byte) (signed bool, width int, ok bool) {
	if len(text) == 0 || text[0] != 'i' && text[0] != 'u' {
		return false, 0, false
	}
	signed = text[0] == 'i'
	most := int64(63)
	if signed {
		most = 64
	}
	n, ok := handler.ParseInt(text[1:])
	return signed, int(n), ok && n >= 1 && n <= most
}

// readField returns the bits of the field at offset. It needs at most nine
// bytes of the value. Bits after the end of the value are zero.
func readField(value []byte, offset int64, width int) uint64 {
	var window [9]byte
	if at := offset >> 3; at < int64(len(value)) {
		copy(window[:], value[at:])
	}
	shift := uint(offset & 7)
	x := binary.BigEndian.Uint64(window[:])<<shift | uint64(window[8])>>(8-shift)
	return x >> (64 - width)
}

// writeField writes the lowest width bits of x to the field at offset.
func writeField(value []byte, offset int64, width int, x uint64) {
	var window [9]byte
	part := value[offset>>3:]
	n := copy(window[:], part)
	shift := uint(offset & 7)
	ones, x := uint64(math.MaxUint64)<<(64-width), x<<(64-width)
	word := binary.BigEndian.Uint64(window[:])
	binary.BigEndian.PutUint64(window[:], word&^(ones>>shift)|x>>shift)
	window[8] = window[8]&^byte(ones<<(8-shift)) | byte(x<<(8-shift))
	copy(part[:n], window[:])
}

// extended converts the bits of a field to a 64-bit number. It sign-extends a
// signed field.
func (op fieldOp) extended(x uint64) uint64 {
	if !op.signed {
		return x
	}
	unused := 64 - op.width
	return uint64(int64(x<<unused) >> unused)
}

// result returns the new bits of a field after SET or INCRBY. If the number
// does not fit, overflow is true, and the bits follow the overflow rule.
func (op fieldOp) result(old uint64) (bits uint64, overflow bool) {
	base, by := op.extended(old), op.number
	if op.verb == fieldSet {
		base, by = uint64(op.number), 0
	}
	sum := base + uint64(by)
	above, below := op.outside(base, by, sum)
	mask := uint64(math.MaxUint64) >> (64 - op.width)
	switch {
	case op.rule != overflowSaturate || !above && !below:
		return sum & mask, above || below
	case op.signed && above:
		return mask >> 1, true
	case op.signed:
		return mask>>1 + 1, true
	case above:
		return mask, true
	}
	return 0, true
}

// outside reports whether the number base + by is above or below the range of
// the field. The caller passes sum, which is base + by modulo 2^64.
func (op fieldOp) outside(base uint64, by int64, sum uint64) (above, below bool) {
	if op.signed {
		switch b, s := int64(base), int64(sum); {
		case by > 0 && s < b:
			return true, false
		case by < 0 && s > b:
			return false, true
		default:
			highest := int64(math.MaxInt64) >> (64 - op.width)
			if by == 0 && op.width < 64 && s < highest+math.MinInt64+1 {
				return true, false // as in Redis, where computing the distance to the maximum overflows
			}
			return s > highest, s < -highest-1
		}
	}
	if by < 0 {
		below = base < -uint64(by)
		return !below && sum>>op.width != 0, below
	}
	return sum>>op.width != 0, false
}

// fieldNumber replies with the number that the bits of a field stand for.
func fieldNumber(c *handler.Call, op fieldOp, bits uint64) { c.Int(int64(op.extended(bits))) }
