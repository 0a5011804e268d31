package datatypes

import (
	"bytes"
	"crypto/subtle"
	"encoding/binary"
	"math/bits"
	"slices"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// The error messages of the bitmap commands are Redis's.
const (
	errBitOffset = "ERR bit offset is not an integer or out of range"
	errBit       = "ERR bit is not an integer or out of range"
)

// maxBits is the largest number of bits in a value.
const maxBits = store.MaxValueBytes * 8

// bitmapCommands returns the bitmap commands. They use a String as an array of
// bits. Bit 0 is the highest bit of the first byte.
func bitmapCommands() []handler.Command {
	return []handler.Command{
		{Name: "setbit", Arity: 4, Flags: write | denyOOM, First: 1, KeySpec: "RW ACCESS UPDATE", Run: setBit},
		{Name: "getbit", Arity: 3, Flags: readOnly | fast, First: 1, KeySpec: "RO ACCESS", Run: getBit},
		{Name: "bitcount", Arity: -2, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: bitCount},
		{Name: "bitpos", Arity: -3, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: bitPos},
		{Name: "bitop", Arity: -4, Flags: write | denyOOM, First: 2, Last: -1, KeySpec: "OW UPDATE|RO ACCESS", Run: bitOp},
		{Name: "bitfield", Arity: -2, Flags: write | denyOOM, First: 1, KeySpec: "RW ACCESS UPDATE VARIABLE_FLAGS", Run: bitField},
		{Name: "bitfield_ro", Arity: -2, Flags: readOnly | fast, First: 1, KeySpec: "RO ACCESS", Run: bitField},
	}
}

// bitOffset parses the position of a bit. If width is not 0, #N is also
// permitted, and means the first bit of the N-th field of that width.
func bitOffset(c *handler.Call, at, width int) (offset int64, ok bool) {
	text := c.Args[at]
	unit := int64(1)
	if width > 0 {
		if rest, counted := bytes.CutPrefix(text, []byte("#")); counted {
			text, unit = rest, int64(width)
		}
	}
	n, ok := handler.ParseInt(text)
	if !ok || n < 0 || n >= (maxBits+unit-1)/unit {
		c.Error(errBitOffset)
		return 0, false
	}
	return n * unit, true
}

// mask returns a byte in which only the bit at offset modulo 8 is set.
func mask(offset int64) byte { return 0x80 >> (offset & 7) }

func setBit(c *handler.Call) {
	offset, ok := bitOffset(c, 2, 0)
	if !ok {
		return
	}
	on, ok := c.ValidInt(3, 0, 1, errBit)
	if !ok {
		return
	}
	bitmap, ok := openBitmap(c, c.Args[1], offset+1)
	if !ok {
		return
	}
	old := int64(handler.BoolToInt(bitAt(bitmap.value, offset)))
	if bitmap.longer || bitmap.embedded || old != on {
		value := bitmap.write()
		if on == 1 {
			value[offset>>3] |= mask(offset)
		} else {
			value[offset>>3] &^= mask(offset)
		}
	}
	c.Int(old)
}

// bitmap is a String that a command is about to change in place.
type bitmap struct {
	table    store.Table
	key      []byte
	value    []byte // the old value, valid until the first change
	bytes    int    // length of the value after the change
	longer   bool   // the value becomes longer, or is new
	embedded bool   // the encoding is int or embstr; it becomes raw even if no bit changes
}

// openBitmap looks up a String that the caller will extend to at least the
// given number of bits. If ok is false, openBitmap has replied with an error.
func openBitmap(c *handler.Call, key []byte, bits int64) (b bitmap, ok bool) {
	e, found, ok := lookupCollection(c, key, store.String)
	if !ok {
		return b, false
	}
	b = bitmap{table: c.TableOf(key), key: key, value: e.Value, bytes: max(len(e.Value), int((bits+7)>>3))}
	if b.bytes > c.Host.LongestValue() {
		c.Error(errTooLong)
		return b, false
	}
	b.longer = !found || b.bytes > len(e.Value)
	b.embedded = found && e.Form != store.Changed && len(e.Value) <= MaxEmbedded
	return b, true
}

// bitAt reports whether a bit is set. The bits after the end of value are clear.
func bitAt(value []byte, offset int64) bool {
	return offset>>3 < int64(len(value)) && value[offset>>3]&mask(offset) != 0
}

// write extends the value to its new length, and returns its memory for
// writing.
func (b *bitmap) write() []byte { return b.table.Resize(b.key, b.bytes, store.Changed) }

func getBit(c *handler.Call) {
	offset, ok := bitOffset(c, 2, 0)
	if !ok {
		return
	}
	if value, _, ok := c.String(c.Args[1]); ok {
		c.OneOrZero(bitAt(value, offset))
	}
}

// bitRange is the range of bits from first to last, inclusive.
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

func bitCount(c *handler.Call) {
	value, found, ok := c.String(c.Args[1])
	switch {
	case !ok:
		return
	case !found || len(c.Args) == 2:
		c.Int(countBits(value))
		return
	case len(c.Args) == 3 || len(c.Args) > 5:
		c.Error(handler.ErrSyntax)
		return
	}
	start, end, ok := c.IntArgs(2)
	if !ok {
		return
	}
	if start < 0 && end < 0 && start > end { // as in Redis, an invalid unit is not an error here
		c.Int(0)
		return
	}
	inBits := false
	if len(c.Args) == 5 {
		if inBits, ok = c.EitherArg(4, "bit", "byte"); !ok {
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

func bitPos(c *handler.Call) {
	bit, ok := c.IntBetween(2, 0, 1, "ERR The bit argument must be 1 or 0.")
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
	r, empty, endGiven, ok := bitPosRange(c, value)
	switch {
	case !ok:
		return
	case empty:
		c.Int(-1)
		return
	}
	at := r.find(value, bit == 1)
	// Unless the client specified an end, treat the value as padded with zeros.
	if at < 0 && bit == 0 && !endGiven {
		at = int64(len(value)) * 8
	}
	c.Int(at)
}

// bitPosRange parses the arguments [start [end [BYTE|BIT]]] of BITPOS. If ok is
// false, bitPosRange has replied with an error.
func bitPosRange(c *handler.Call, value []byte) (r bitRange, empty, endGiven, ok bool) {
	start := int64(0)
	end := int64(len(value)) - 1
	inBits := false
	n := len(c.Args)
	if n > 6 {
		c.Error(handler.ErrSyntax)
		return r, false, false, false
	}
	if n > 3 {
		if start, ok = c.IntArg(3); !ok {
			return r, false, false, false
		}
	}
	if n > 5 {
		if inBits, ok = c.EitherArg(5, "bit", "byte"); !ok {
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

// bitOps holds the operations of BITOP. The result begins as a copy of the
// first source, padded with zeros to the length of the longest source. Then the
// function `mix` combines the result with each further source. NOT instead
// begins with all bits set, and combines them with its only source.
var bitOps = []bitOperation{
	{"and", func(result, source []byte) {
		clear(result[len(source):])
		mixWords(result, source, false)
	}},
	{"or", func(result, source []byte) { mixWords(result, source, true) }},
	{"xor", xorBits},
	{"not", xorBits},
}

func bitOp(c *handler.Call) {
	at := slices.IndexFunc(bitOps, func(op bitOperation) bool { return handler.IsWord(c.Args[1], op.name) })
	if at < 0 {
		c.Error(handler.ErrSyntax)
		return
	}
	op, sources := bitOps[at], c.Args[3:]
	isNot := op.name == "not"
	if isNot && len(sources) > 1 {
		c.Error("ERR BITOP NOT must be called with a single source key.")
		return
	}
	longest := 0
	for _, key := range sources {
		value, _, ok := c.String(key)
		if !ok {
			return
		}
		longest = max(longest, len(value))
	}
	key := c.Args[2]
	if longest == 0 {
		c.TableOf(key).Delete(key)
		c.Int(0)
		return
	}
	// Use new memory, since the destination may also be a source.
	result := make([]byte, longest)
	if isNot {
		result = bytes.Repeat([]byte{0xFF}, longest)
	}
	for i, source := range sources {
		e, _ := c.TableOf(source).Peek(source)
		if i == 0 && !isNot {
			copy(result, e.Value)
		} else {
			op.mix(result, e.Value)
		}
	}
	c.TableOf(key).Set(key, store.Entry{Type: store.String, Form: store.Changed, Value: result})
	c.Int(int64(longest))
}

type bitOperation struct {
	name string
	mix  func(result, source []byte)
}

func xorBits(result, source []byte) { subtle.XORBytes(result, result, source) }

// mixWords combines the first bytes of result with those of source: by OR if
// `or` is true, and otherwise by AND.
func mixWords(result, source []byte, or bool) {
	n := 0
	for ; len(source)-n >= 8; n += 8 {
		a, b := binary.LittleEndian.Uint64(result[n:]), binary.LittleEndian.Uint64(source[n:])
		if or {
			a |= b
		} else {
			a &= b
		}
		binary.LittleEndian.PutUint64(result[n:], a)
	}
	for ; n < len(source); n++ {
		if or {
			result[n] |= source[n]
		} else {
			result[n] &= source[n]
		}
	}
}
