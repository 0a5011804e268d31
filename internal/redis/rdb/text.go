package rdb

import (
	"encoding/binary"

	"slotbench/internal/redis/resp"
)

// The first byte of a length determines its form:
//
//	00xxxxxx              6 bits
//	01xxxxxx yyyyyyyy     14 bits
//	10000000 + 4 bytes    32 bits, big-endian
//	10000001 + 8 bytes    64 bits, big-endian
//	11eeeeee              no length: a string in the encoding e
const (
	length14 = 0x40
	length32 = 0x80
	length64 = 0x81
	encoded  = 0xC0

	encodedInt8  = encoded
	encodedInt16 = encoded | 1
	encodedInt32 = encoded | 2
	encodedLZF   = encoded | 3
)

// AppendLength appends a length.
func AppendLength(dst []byte, n uint64) []byte {
	switch {
	case n < 1<<6:
		return append(dst, byte(n))
	case n < 1<<14:
		return append(dst, length14|byte(n>>8), byte(n))
	case n < 1<<32:
		return binary.BigEndian.AppendUint32(append(dst, length32), uint32(n))
	default:
		return binary.BigEndian.AppendUint64(append(dst, length64), n)
	}
}

// ReadLength reads a length at the start of p. size is the number of bytes
// consumed, or 0 if p ends early or holds an encoded string instead.
func ReadLength(p []byte) (n uint64, size int) {
	if len(p) == 0 {
		return 0, 0
	}
	switch head := p[0]; {
	case head < length14:
		return uint64(head), 1
	case head < length32:
		if len(p) < 2 {
			return 0, 0
		}
		return uint64(head&0x3F)<<8 | uint64(p[1]), 2
	case head == length32 && len(p) >= 5:
		return uint64(binary.BigEndian.Uint32(p[1:])), 5
	case head == length64 && len(p) >= 9:
		return binary.BigEndian.Uint64(p[1:]), 9
	}
	return 0, 0
}

// AppendString appends a string. If it is the text of an integer that fits in
// 32 bits, it is stored as an integer. AppendString does not compress.
func AppendString(dst, text []byte) []byte {
	n, ok := integer(text)
	switch {
	case !ok:
		return append(AppendLength(dst, uint64(len(text))), text...)
	case n == int64(int8(n)):
		return append(dst, encodedInt8, byte(n))
	case n == int64(int16(n)):
		return binary.LittleEndian.AppendUint16(append(dst, encodedInt16), uint16(n))
	default:
		return binary.LittleEndian.AppendUint32(append(dst, encodedInt32), uint32(n))
	}
}

// stringSize returns the number of bytes that AppendString appends.
func stringSize(text []byte) int {
	var scratch [9]byte
	if _, ok := integer(text); ok {
		return len(AppendString(scratch[:0], text))
	}
	return len(AppendLength(scratch[:0], uint64(len(text)))) + len(text)
}

// integer parses text if it is the canonical form of a 32-bit integer.
func integer(text []byte) (int64, bool) {
	n, ok := resp.ParseInt(text)
	return n, ok && n == int64(int32(n))
}
