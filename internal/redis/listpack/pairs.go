package listpack

import (
	"bytes"
	"encoding/binary"
)

// AppendAll appends texts to a list and returns the list, which may have been
// reallocated.
func AppendAll(lp []byte, texts [][]byte) []byte {
	lp = lp[:End(lp)]
	for _, text := range texts {
		lp = appendElement(lp, text)
	}
	lp = append(lp, end)
	setHeader(lp, plus(count(lp), len(texts)))
	return lp
}

// AppendUpdated copies a list of alternating keys and values to dst, which must
// be empty, and changes values in the copy. pairs contains the keys to change,
// each followed by its new value. The keys must be in the same order as in the
// list, because AppendUpdated reads it only once. If a key is missing or out of
// order, ok is false and the copy is useless.
func AppendUpdated(dst, lp []byte, pairs [][]byte) (updated []byte, ok bool) {
	dst = append(dst, lp[:First]...)
	kept, last := First, End(lp) // lp[kept:] has not been copied yet
	for at := First; at < last && len(pairs) > 0; {
		valueAt := Next(lp, at)
		next := Next(lp, valueAt)
		if isElement(lp[at:valueAt], pairs[0]) {
			dst = append(dst, lp[kept:valueAt]...)
			dst = appendElement(dst, pairs[1])
			kept, pairs = next, pairs[2:]
		}
		at = next
	}
	if len(pairs) > 0 {
		return dst, false
	}
	dst = append(dst, lp[kept:]...)
	binary.LittleEndian.PutUint32(dst, uint32(len(dst)))
	return dst, true
}

// isElement reports whether a complete element equals text.
func isElement(element, text []byte) bool {
	if b := element[0]; b >= 0x80 && b < 0xC0 { // a short string, not an integer
		return int(b&0x3F) == len(text) && bytes.Equal(element[1:1+len(text)], text)
	}
	var scratch [9]byte
	head := appendHead(scratch[:0], text)
	if !bytes.HasPrefix(element, head) {
		return false
	}
	return isIntHead(head[0]) || bytes.HasPrefix(element[len(head):], text)
}
