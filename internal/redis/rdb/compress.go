package rdb

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// compressor compresses strings to LZF (lzf.go). It stores the last position of
// each sequence of three bytes. All strings share one table. Positions are
// counted across the strings, so the table need not be cleared for a new
// string.
type compressor struct {
	seen [1 << compressorBits]uint32 // 1 + the position; values below base belong to earlier strings
	base uint32
}

const (
	compressorBits = 14
	maxBack        = 1 << 13 // largest distance of a back-reference
	minMatch       = 3       // shorter matches save nothing
	maxMatch       = maxLongCopy
)

// append appends src in compressed form. If that takes more than limit bytes,
// it returns dst unchanged and false.
func (c *compressor) append(dst, src []byte, limit int) (_ []byte, ok bool) {
	if uint64(c.base)+uint64(len(src)) >= math.MaxUint32 {
		c.seen, c.base = [1 << compressorBits]uint32{}, 0
	}
	base := c.base
	c.base += uint32(len(src)) // the next string must not use the positions in src
	start, end := len(dst), len(dst)+limit
	literal := 0 // start of the bytes that are not written yet
	at, last := 0, len(src)-minMatch
	for at <= last {
		word := uint32(src[at]) | uint32(src[at+1])<<8 | uint32(src[at+2])<<16
		slot := &c.seen[word*2654435761>>(32-compressorBits)]
		before := int64(*slot) - 1 - int64(base)
		*slot = base + uint32(at) + 1
		if before < 0 || at-int(before) > maxBack ||
			src[before] != src[at] || src[before+1] != src[at+1] || src[before+2] != src[at+2] {
			at += 1 + (at-literal)>>5 // skip faster through data that can't be compressed
			continue
		}
		n := minMatch + matching(src[int(before)+minMatch:], src[at+minMatch:min(len(src), at+maxMatch)])
		if len(dst)+(at-literal)+(at-literal)/maxLiteral+4 > end {
			return dst[:start], false
		}
		dst = appendLiterals(dst, src[literal:at])
		dst = appendCopyOf(dst, n, at-int(before))
		at += n
		literal = at
	}
	rest := len(src) - literal
	if len(dst)+rest+(rest+maxLiteral-1)/maxLiteral > end {
		return dst[:start], false
	}
	return appendLiterals(dst, src[literal:]), true
}

// matching returns the length of the common prefix of a and b. b must not be
// longer than a.
func matching(a, b []byte) (n int) {
	for ; n+8 <= len(b); n += 8 {
		if differ := binary.LittleEndian.Uint64(a[n:]) ^ binary.LittleEndian.Uint64(b[n:]); differ != 0 {
			return n + bits.TrailingZeros64(differ)/8
		}
	}
	for n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// appendLiterals appends bytes as literals.
func appendLiterals(dst, src []byte) []byte {
	for len(src) > 0 {
		n := min(len(src), maxLiteral)
		dst = append(append(dst, byte(n-1)), src[:n]...)
		src = src[n:]
	}
	return dst
}

// appendCopyOf appends a back-reference to n bytes. The back parameter is their
// distance from the current position.
func appendCopyOf(dst []byte, n, back int) []byte {
	n, back = n-minCopy, back-1
	if n < longCopy {
		return append(dst, byte(n<<5|back>>8), byte(back))
	}
	return append(dst, byte(longCopy<<5|back>>8), byte(n-longCopy), byte(back))
}
