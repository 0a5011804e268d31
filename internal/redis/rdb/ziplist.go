package rdb

import (
	"encoding/binary"
	"strconv"
)

// Until Redis 7.0, small collections were stored as ziplists:
//
//	total bytes (4, little-endian) | position of the last entry (4) | entries (2) | entry … | 0xFF
//	entry: length of the previous entry (1 byte, or 254 and 4 bytes) | encoding | data
//
// The encoding is one of these:
//
//	00xxxxxx                  a string of up to 63 bytes
//	01xxxxxx yyyyyyyy         a string of up to 16383 bytes
//	10------ + 4 bytes        a string of any length; the length is big-endian
//	11000000, 11010000, 11100000, 11110000, 11111110
//	                          an integer of 2, 4, 8, 3 or 1 bytes, little-endian
//	1111xxxx                  an integer from 0 to 12: xxxx - 1
const (
	zipHeadBytes   = 10
	zipMark        = 0xFF
	zipManyEntries = 0xFFFF // the number of entries does not fit the header
	zipLongBefore  = 254
	zipString14    = 0x40
	zipString32    = 0x80
	zipNoString    = 0xC0
	zipSmallest    = 0xF1 // encodes the integer 0
	zipLargest     = 0xFD // encodes the integer 12
)

// zipIntegers maps the encodings of integers to their sizes in bytes.
var zipIntegers = map[byte]int{0xC0: 2, 0xD0: 4, 0xE0: 8, 0xF0: 3, 0xFE: 1}

func ziplist(w *window, p []byte, v Visitor) (entries int) {
	if len(p) < zipHeadBytes+1 || binary.LittleEndian.Uint32(p) != uint32(len(p)) || p[len(p)-1] != zipMark {
		w.fail(ErrFormat)
		return 0
	}
	last, said := binary.LittleEndian.Uint32(p[4:]), int(binary.LittleEndian.Uint16(p[8:]))
	body := window{buf: p[:len(p)-1], at: zipHeadBytes}
	previous := zipHeadBytes // position of the previous entry
	for ; body.at < len(body.buf) && body.err == nil; entries++ {
		at := body.at
		if body.zipLength() != at-previous {
			body.fail(ErrFormat)
		}
		body.zipEntry(v)
		previous = at
	}
	if body.err != nil || said != entries && said != zipManyEntries || last != uint32(previous) {
		w.fail(ErrFormat)
	}
	return entries
}

// zipLength reads the length of a ziplist's previous entry, or of a string in a
// zipmap.
func (w *window) zipLength() int {
	switch head := w.byte(); head {
	case zipLongBefore:
		return int(uint32(littleEndian(w.bytes(4))))
	case zipMark:
		w.fail(ErrFormat)
		return 0
	default:
		return int(head)
	}
}

// zipEntry reads the encoding and the data of an entry.
func (w *window) zipEntry(v Visitor) {
	var text []byte
	switch head := w.byte(); {
	case head < zipString14:
		text = w.bytes(int(head))
	case head < zipString32:
		text = w.bytes(int(head&0x3F)<<8 | int(w.byte()))
	case head < zipNoString:
		if n := w.bytes(4); n != nil {
			text = w.bytes(int(binary.BigEndian.Uint32(n)))
		}
	case head >= zipSmallest && head <= zipLargest:
		text = strconv.AppendInt(nil, int64(head-zipSmallest), 10)
	case zipIntegers[head] > 0:
		text = strconv.AppendInt(nil, littleEndian(w.bytes(zipIntegers[head])), 10)
	default:
		w.fail(ErrFormat)
	}
	if w.err == nil {
		v.Text(text)
	}
}

// Until Redis 2.6, small hashes were stored as zipmaps:
//
//	number of pairs (1; 254: not stored) | length, field, length, unused bytes (1), value, unused … | 0xFF
//
// A length is one byte, or 254 and 4 bytes, little-endian.
const zipmapMany = 254

func zipmap(w *window, p []byte, v Visitor) (texts int) {
	if len(p) < 2 || p[len(p)-1] != zipMark {
		w.fail(ErrFormat)
		return 0
	}
	body := window{buf: p[1 : len(p)-1]}
	for ; body.at < len(body.buf); texts += 2 {
		field := body.bytes(body.zipLength())
		length, unused := body.zipLength(), body.byte()
		value := body.bytes(length)
		body.skip(uint64(unused))
		if body.err != nil {
			break
		}
		v.Text(field)
		v.Text(value)
	}
	if body.err != nil || p[0] < zipmapMany && int(p[0]) != texts/2 {
		w.fail(ErrFormat)
	}
	return texts
}
