package workloads

import (
	"bytes"
	"slices"

	"slotbench/internal/redis/slot"
)

// writer appends the encoded arguments of a stream's frames.
type writer struct {
	random random
	stream int32
	seq    uint64
	frame  []byte
}

// key appends a key of f as a bulk string and returns its position.
func (m *writer) key(f *family, n, tag, member int64) (at int, s slot.Slot) {
	if f.stencils != nil {
		frame, one, s := f.stencils.fill(m.frame, uint64(n))
		at = len(m.frame) + one.keyAt
		m.frame = frame
		return at, s
	}
	// The length comes before the key, but is known only after the key is
	// written. So leave a gap for the digits of the length. Within a family, the
	// number of digits is usually the same.
	gap := 1 + f.lengthDigits + 2
	start := len(m.frame)
	m.frame = slices.Grow(m.frame, gap)[:start+gap]
	m.frame, s = f.appendMember(m.frame, n, tag, member)
	at = start + gap
	length := len(m.frame) - at
	if digits := decimalDigits(uint64(length)); digits != f.lengthDigits {
		shorter := f.lengthDigits - digits
		m.frame = append(m.frame[:at-shorter], m.frame[at:]...)
		at -= shorter
	}
	head := m.frame[start:at]
	head[0] = '$'
	for i, rest := len(head)-3, length; i > 0; i, rest = i-1, rest/10 {
		head[i] = byte('0' + rest%10)
	}
	head[len(head)-2], head[len(head)-1] = '\r', '\n'
	m.frame = append(m.frame, '\r', '\n')
	return at, s
}

// length appends the length header of a bulk string.
func (m *writer) length(n int) { m.header('$', n) }

// header appends the header of a bulk string or an array. Most have few digits,
// which are written without a loop.
func (m *writer) header(kind byte, n int) {
	switch {
	case n < 10:
		m.frame = append(m.frame, kind, byte('0'+n), '\r', '\n')
	case n < 100:
		m.frame = append(m.frame, kind, twoDigits[n][0], twoDigits[n][1], '\r', '\n')
	case n < 1000:
		m.frame = append(m.frame, kind, byte('0'+n/100), twoDigits[n%100][0], twoDigits[n%100][1], '\r', '\n')
	default:
		m.frame = append(appendNumber(append(m.frame, kind), uint64(n), false, 0), '\r', '\n')
	}
}

// bulk appends a bulk string.
func (m *writer) bulk(text []byte) {
	m.length(len(text))
	m.frame = append(append(m.frame, text...), '\r', '\n')
}

// number appends a number as a bulk string.
func (m *writer) number(n uint64) {
	m.length(decimalDigits(n))
	m.frame = appendNumber(m.frame, n, false, 0)
	m.frame = append(m.frame, '\r', '\n')
}

// array appends the array header of a command with n words.
func (m *writer) array(n int) { m.header('*', n) }

// prepend puts text before the content of the last bulk string, which begins at
// the given offset.
func (m *writer) prepend(at int, text string) {
	content := at + bytes.IndexByte(m.frame[at:], '\n') + 1
	size := len(m.frame) - content - len("\r\n")
	var room [24]byte
	head := append(appendNumber(append(room[:0], '$'), uint64(size+len(text)), false, 0), "\r\n"...)
	m.frame = slices.Replace(m.frame, at, content, append(head, text...)...)
}
