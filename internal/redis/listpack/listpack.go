// Package listpack implements Redis's compact format for a list of strings and
// integers in one contiguous buffer. Servers store and dump small collections in
// it. The package allocates no memory for lists, except that functions with
// Append in their name may grow a slice.
//
//	total bytes (4, little endian) | elements (2) | element … | 0xFF
//	element: encoding and data | length of both, for reading backwards
//
// Format: https://github.com/antirez/listpack/blob/master/listpack.md
//
// Lists that this package writes are canonical: the decimal text of an integer
// is always stored as an integer, in the shortest encoding. Equal strings
// therefore have identical encodings.
package listpack

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"

	"slotbench/internal/redis/resp"
)

const (
	// First is the position of the first element.
	First = 6
	// EmptyBytes is the length of a list without elements.
	EmptyBytes = First + 1

	end = 0xFF
	// manyElements is stored in the header when the element count does not fit.
	manyElements = math.MaxUint16
)

// AppendNew appends an empty list to dst.
func AppendNew(dst []byte) []byte { return append(dst, EmptyBytes, 0, 0, 0, 0, 0, end) }

// End returns the position after the last element.
func End(lp []byte) int { return len(lp) - 1 }

// Len returns the number of elements.
func Len(lp []byte) int {
	if n := int(count(lp)); n != manyElements {
		return n
	}
	n := 0
	for at := First; at < End(lp); at = Next(lp, at) {
		n++
	}
	return n
}

// Value is an element: an integer, or a string that aliases the list.
type Value struct {
	Text  []byte
	Int   int64
	IsInt bool
}

// maxIntDigits is the maximum length of an integer in decimal.
const maxIntDigits = 20

// Append appends the element's text.
func (v Value) Append(dst []byte) []byte {
	if v.IsInt {
		return strconv.AppendInt(dst, v.Int, 10)
	}
	return append(dst, v.Text...)
}

// Bytes returns the element's text. The result aliases the list, except that an
// integer is formatted into scratch, which should have at least 20 bytes.
func (v Value) Bytes(scratch []byte) []byte {
	if v.IsInt {
		return strconv.AppendInt(scratch[:0], v.Int, 10)
	}
	return v.Text
}

// Len returns the length of the element's text.
func (v Value) Len() int {
	if !v.IsInt {
		return len(v.Text)
	}
	var scratch [maxIntDigits]byte
	return len(strconv.AppendInt(scratch[:0], v.Int, 10))
}

// sizes returns the sizes of the two parts of the element at lp[at]: the head,
// which contains the encoding and a string's length, and the string's bytes. An
// integer is part of the head.
func sizes(lp []byte, at int) (head, data int) {
	switch b := lp[at]; {
	case b < 0x80:
		return 1, 0
	case b < 0xC0:
		return 1, int(b & 0x3F)
	case b < 0xE0:
		return 2, 0
	case b < 0xF0:
		return 2, int(b&0x0F)<<8 | int(lp[at+1])
	case b == 0xF0:
		return 5, int(binary.LittleEndian.Uint32(lp[at+1:]))
	case b == 0xF1:
		return 3, 0
	case b == 0xF2:
		return 4, 0
	case b == 0xF3:
		return 5, 0
	case b == 0xF4:
		return 9, 0
	}
	panic("listpack: not the position of an element")
}

// backBytes returns the size of the trailing length field for an element of n
// bytes.
func backBytes(n int) int {
	switch {
	case n <= 127:
		return 1
	case n < 16383: // like Redis, which uses three bytes for 16383
		return 2
	case n < 2097151:
		return 3
	case n < 268435455:
		return 4
	}
	return 5
}

// strides holds the size of an element by its first byte. It is 0 for the
// strings whose length takes further bytes.
var strides = func() (strides [256]uint8) {
	for b := range byte(0xF5) {
		if isShortHead(b) || isIntHead(b) {
			strides[b] = uint8(nextOther([]byte{b}, 0))
		}
	}
	return strides
}()

// Next returns the position after an element, which is the next element or End.
func Next(lp []byte, at int) int {
	if stride := strides[lp[at]]; stride != 0 {
		return at + int(stride)
	}
	return nextOther(lp, at)
}

func nextOther(lp []byte, at int) int {
	head, data := sizes(lp, at)
	return at + head + data + backBytes(head+data)
}

// Prev returns the position of the previous element, or -1 if at is First.
func Prev(lp []byte, at int) int {
	if at <= First {
		return -1
	}
	n, shift, back := 0, 0, at-1
	for {
		n |= int(lp[back]&0x7F) << shift
		if lp[back]&0x80 == 0 {
			return back - n
		}
		back--
		shift += 7
	}
}

// Read returns the element at a position, and the position after it. Text and
// Int are faster in a loop, since a Value is too large to stay in registers.
func Read(lp []byte, at int) (v Value, next int) {
	if isIntHead(lp[at]) {
		n, next, _ := Int(lp, at)
		return Value{Int: n, IsInt: true}, next
	}
	text, next := Text(lp, at, nil)
	return Value{Text: text}, next
}

// Text returns the text of the element at a position, as Value.Bytes does, and
// the position after it.
func Text(lp []byte, at int, scratch []byte) (text []byte, next int) {
	var from, to int
	switch b := lp[at]; {
	case isShortHead(b):
		from = at + 1
		to = from + int(b&0x3F)
	case b&0xF0 == 0xE0:
		from = at + 2
		to = from + (int(b&0x0F)<<8 | int(lp[at+1]))
	case b == 0xF0:
		from = at + 5
		to = from + int(binary.LittleEndian.Uint32(lp[at+1:]))
	default:
		n, next, _ := Int(lp, at)
		return strconv.AppendInt(scratch[:0], n, 10), next
	}
	return lp[from:to:to], to + backBytes(to-at)
}

// Int returns the integer at a position, and the position after it. If the
// element is a string, ok is false.
func Int(lp []byte, at int) (n int64, next int, ok bool) {
	switch b := lp[at]; {
	case b < 0x80:
		return int64(b), at + 2, true
	case b&0xE0 == 0xC0:
		return int64(int16((uint16(b&0x1F)<<8|uint16(lp[at+1]))<<3) >> 3), at + 3, true
	case b == 0xF1:
		return int64(int16(binary.LittleEndian.Uint16(lp[at+1:]))), at + 4, true
	case b == 0xF2:
		return int64(int32(binary.LittleEndian.Uint32(lp[at:])) >> 8), at + 5, true
	case b == 0xF3:
		return int64(int32(binary.LittleEndian.Uint32(lp[at+1:]))), at + 6, true
	case b == 0xF4:
		return int64(binary.LittleEndian.Uint64(lp[at+1:])), at + 10, true
	}
	return 0, Next(lp, at), false
}

// Seek returns the position of the element with the given index, or -1 if there
// is none. Negative indices count from the end.
func Seek(lp []byte, index int) int {
	n := Len(lp)
	if index < 0 {
		index += n
	}
	if index < 0 || index >= n {
		return -1
	}
	if index > n/2 {
		at := End(lp)
		for ; index < n; index++ {
			at = Prev(lp, at)
		}
		return at
	}
	at := First
	for ; index > 0; index-- {
		at = Next(lp, at)
	}
	return at
}

// Find returns the position of the first element that equals text, or -1. The
// search begins at position at. If step is 2, it only compares every second
// element, such as the keys in a list of keys and values. The list must be
// canonical.
func Find(lp []byte, at int, text []byte, step int) int {
	var scratch [64]byte
	needle := appendHead(scratch[:0], text)
	body := text
	if isIntHead(needle[0]) {
		body = nil
	}
	final := len(needle) + len(body) - 1 // names often differ only at their end, so compare that first
	finalByte := needle[len(needle)-1]
	if len(body) > 0 {
		finalByte = body[len(body)-1]
	}
	for last, skip := End(lp), 0; at < last; skip-- {
		head := lp[at]
		if skip == 0 {
			if head == needle[0] && at+final < last && lp[at+final] == finalByte &&
				(len(needle) == 1 || bytes.HasPrefix(lp[at:], needle)) && bytes.HasPrefix(lp[at+len(needle):], body) {
				return at
			}
			skip = step
		}
		if isShortHead(head) { // the compiler does not inline Next
			at += 2 + int(head&0x3F)
		} else if stride := strides[head]; stride != 0 {
			at += int(stride)
		} else {
			at = nextOther(lp, at)
		}
	}
	return -1
}

// isShortHead reports whether an element that begins with b is a string of less
// than 64 bytes.
func isShortHead(b byte) bool { return b&0xC0 == 0x80 }

// isShortText reports whether text has less than 64 bytes, and its first or last
// byte shows that it is no integer.
func isShortText(text []byte) bool {
	return len(text) > 0 && len(text) < 64 && (text[0] > '9' || text[len(text)-1]-'0' > 9)
}

func isIntHead(b byte) bool { return b < 0x80 || b >= 0xC0 && b < 0xE0 || b > 0xF0 }

// appendHead appends the part of an element before the text's bytes. For an
// integer, that is the whole element except its trailing length.
func appendHead(dst, text []byte) []byte {
	if isShortText(text) {
		return append(dst, 0x80|byte(len(text)))
	}
	if n, ok := resp.ParseInt(text); ok {
		return appendInt(dst, n)
	}
	switch n := len(text); {
	case n < 64:
		return append(dst, 0x80|byte(n))
	case n < 4096:
		return append(dst, 0xE0|byte(n>>8), byte(n))
	default:
		return binary.LittleEndian.AppendUint32(append(dst, 0xF0), uint32(n))
	}
}

func appendInt(dst []byte, n int64) []byte {
	switch {
	case n >= 0 && n <= 127:
		return append(dst, byte(n))
	case n >= -4096 && n <= 4095:
		u := uint16(n) & 0x1FFF
		return append(dst, 0xC0|byte(u>>8), byte(u))
	case n >= math.MinInt16 && n <= math.MaxInt16:
		return binary.LittleEndian.AppendUint16(append(dst, 0xF1), uint16(n))
	case n >= -1<<23 && n < 1<<23:
		return append(dst, 0xF2, byte(n), byte(n>>8), byte(n>>16))
	case n >= math.MinInt32 && n <= math.MaxInt32:
		return binary.LittleEndian.AppendUint32(append(dst, 0xF3), uint32(n))
	default:
		return binary.LittleEndian.AppendUint64(append(dst, 0xF4), uint64(n))
	}
}

// appendElement appends text as a complete element.
func appendElement(dst, text []byte) []byte {
	if isShortText(text) {
		return append(append(append(dst, 0x80|byte(len(text))), text...), byte(len(text)+1))
	}
	at := len(dst)
	dst = appendHead(dst, text)
	if !isIntHead(dst[at]) {
		dst = append(dst, text...)
	}
	return appendBack(dst, len(dst)-at)
}

func appendBack(dst []byte, n int) []byte {
	for shift := 7 * (backBytes(n) - 1); shift >= 0; shift -= 7 {
		b := byte(n>>shift) & 0x7F
		if shift < 7*(backBytes(n)-1) {
			b |= 0x80
		}
		dst = append(dst, b)
	}
	return dst
}

// ElementBytes returns the number of bytes that text occupies as an element.
func ElementBytes(text []byte) int {
	if isShortText(text) {
		return len(text) + 2
	}
	var scratch [9]byte
	head := appendHead(scratch[:0], text)
	n := len(head)
	if !isIntHead(head[0]) {
		n += len(text)
	}
	return n + backBytes(n)
}

// Append appends text to a list and returns the list, which may have been
// reallocated.
func Append(lp, text []byte) []byte {
	lp = append(appendElement(lp[:End(lp)], text), end)
	setHeader(lp, plus(count(lp), 1))
	return lp
}

func setHeader(lp []byte, elements uint16) {
	binary.LittleEndian.PutUint32(lp, uint32(len(lp)))
	binary.LittleEndian.PutUint16(lp[4:], elements)
}
