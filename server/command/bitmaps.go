package command

import (
	"bytes"

	"slotbench/server/store"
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
func bitmapCommands() []Command {
	return []Command{
		{Name: "setbit", Arity: 4, Flags: Write | DenyOOM, First: 1, KeySpec: "RW ACCESS UPDATE", Run: setBit},
		{Name: "getbit", Arity: 3, Flags: ReadOnly | Fast, First: 1, KeySpec: "RO ACCESS", Run: getBit},
		{Name: "bitcount", Arity: -2, Flags: ReadOnly, First: 1, KeySpec: "RO ACCESS", Run: bitCount},
		{Name: "bitpos", Arity: -3, Flags: ReadOnly, First: 1, KeySpec: "RO ACCESS", Run: bitPos},
		{Name: "bitop", Arity: -4, Flags: Write | DenyOOM, First: 2, Last: -1, KeySpec: "OW UPDATE|RO ACCESS", Run: bitOp},
		{Name: "bitfield", Arity: -2, Flags: Write | DenyOOM, First: 1, KeySpec: "RW ACCESS UPDATE VARIABLE_FLAGS", Run: bitField},
		{Name: "bitfield_ro", Arity: -2, Flags: ReadOnly | Fast, First: 1, KeySpec: "RO ACCESS", Run: bitField},
	}
}

// bitOffset parses the position of a bit. If width is not 0, #N is also
// permitted, and means the first bit of the N-th field of that width.
func (c *Context) bitOffset(at, width int) (offset int64, ok bool) {
	text := c.Args[at]
	unit := int64(1)
	if width > 0 {
		if rest, counted := bytes.CutPrefix(text, []byte("#")); counted {
			text, unit = rest, int64(width)
		}
	}
	n, ok := parseInt(text)
	if !ok || n < 0 || n >= (maxBits+unit-1)/unit {
		c.Error(errBitOffset)
		return 0, false
	}
	return n * unit, true
}

// mask returns a byte in which only the bit at offset modulo 8 is set.
func mask(offset int64) byte { return 0x80 >> (offset & 7) }

func setBit(c *Context) {
	offset, ok := c.bitOffset(2, 0)
	if !ok {
		return
	}
	on, ok := c.validInt(3, 0, 1, errBit)
	if !ok {
		return
	}
	bitmap, ok := c.openBitmap(c.Args[1], offset+1)
	if !ok {
		return
	}
	old := int64(digit(bitAt(bitmap.value, offset)))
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
func (c *Context) openBitmap(key []byte, bits int64) (b bitmap, ok bool) {
	e, found, ok := c.collection(key, store.String)
	if !ok {
		return b, false
	}
	b = bitmap{table: c.TableOf(key), key: key, value: e.Value, bytes: max(len(e.Value), int((bits+7)>>3))}
	b.longer = !found || b.bytes > len(e.Value)
	b.embedded = found && e.Form != store.Changed && len(e.Value) <= maxEmbedded
	return b, true
}

// bitAt reports whether a bit is set. The bits after the end of value are clear.
func bitAt(value []byte, offset int64) bool {
	return offset>>3 < int64(len(value)) && value[offset>>3]&mask(offset) != 0
}

// write extends the value to its new length, and returns its memory for
// writing.
func (b *bitmap) write() []byte { return b.table.Resize(b.key, b.bytes, store.Changed) }

func getBit(c *Context) {
	offset, ok := c.bitOffset(2, 0)
	if !ok {
		return
	}
	if value, _, ok := c.String(c.Args[1]); ok {
		c.truth(bitAt(value, offset))
	}
}
