// LineEnds finds the lines of a text, and LineCRCs computes the CRC16 of each.
// If the processor has AVX2, they process many lines at a time, which is three
// times as fast as one by one. They do not interpret hash tags, quotes or blank
// lines.

package slot

import (
	"bytes"
	"encoding/binary"
	"math"
)

// MaxLinesBytes is the maximum input size. The limit exists because positions
// are stored in 32 bits.
const MaxLinesBytes = 1 << 31

const (
	blockBytes  = 64 // number of bytes that are searched for separators at once
	windowBytes = 32 // longest line that crcsAVX2 can process
	groupLines  = 4  // number of lines that crcsAVX2 processes at once
)

// LineEnds writes the positions of the separators in data to ends, as many as
// fit, and returns the part of ends that it has filled. It panics if data is
// longer than MaxLinesBytes.
func LineEnds(data []byte, separator byte, ends []uint32) []uint32 {
	if len(data) > MaxLinesBytes {
		panic("slot: text longer than MaxLinesBytes")
	}
	found, at := 0, 0
	for vectors {
		blocks := min(len(data)-at, len(ends)-found) / blockBytes // all bytes of a block may be separators
		if blocks == 0 {
			break
		}
		found += endsAVX2(&data[0], at, blocks, separator, &ends[found])
		at += blocks * blockBytes
	}
	for found < len(ends) {
		length := bytes.IndexByte(data[at:], separator)
		if length < 0 {
			break
		}
		at += length
		ends[found] = uint32(at)
		found, at = found+1, at+1
	}
	return ends[:found]
}

// LineCRCs sets crcs to the CRC16 of each line of data. ends holds the positions
// of the line ends, as LineEnds returns them. LineCRCs panics if there are more
// ends than crcs, or if an end is outside data.
func LineCRCs(data []byte, ends []uint32, crcs []uint16) {
	if len(ends) == 0 {
		return
	}
	crcs[0] = CRC16(data[:ends[0]])
	textCRCs(data, ends[:len(ends)-1], ends[1:], 1, crcs[1:], nil)
}

// LineCRCsBetween sets crcs[i] to the CRC16 of data[starts[i]:ends[i]], and
// marks[i] to its LineMark. The end positions must not decrease. LineCRCsBetween
// panics if starts, crcs or marks is shorter than ends, or if an end position is
// outside data.
func LineCRCsBetween(data []byte, starts, ends []uint32, crcs, marks []uint16) {
	textCRCs(data, starts, ends, 0, crcs, marks[:len(ends)])
}

// textCRCs computes the CRCs of the texts data[starts[i]+gap:ends[i]], and
// their marks unless marks is nil.
func textCRCs(data []byte, starts, ends []uint32, gap uint32, crcs, marks []uint16) {
	if len(ends) == 0 {
		return
	}
	starts, crcs = starts[:len(ends)], crcs[:len(ends)]
	_ = data[:ends[len(ends)-1]]
	one := func(i int) {
		text := data[starts[i]+gap : ends[i]]
		crcs[i] = CRC16(text)
		if marks != nil {
			marks[i] = LineMark(text)
		}
	}
	done := 0
	for ; done < len(ends) && (!vectors || ends[done] < windowBytes); done++ {
		one(done)
	}
	if groups := (len(ends) - done) / groupLines; groups > 0 {
		var mark *uint16
		if marks != nil {
			mark = &marks[done]
		}
		most := crcsAVX2(&data[0], &starts[done], &ends[done], gap, &crcs[done], groups, mark)
		from := done
		done += groups * groupLines
		for ; most > windowBytes && from < done; from++ {
			if ends[from]-starts[from]-gap > windowBytes {
				crcs[from] = CRC16(data[starts[from]+gap : ends[from]])
			}
		}
	}
	for ; done < len(ends); done++ {
		one(done)
	}
}

// LineMark returns a 16-bit fingerprint that distinguishes most texts with the
// same CRC16. It depends on the last windowBytes bytes. A mark adds little to the
// cost of the CRC, because it is a hash of an intermediate result: the 64-bit
// remainder modulo a multiple of the CRC polynomial.
func LineMark(text []byte) uint16 {
	var window [windowBytes]byte
	text = text[max(0, len(text)-windowBytes):]
	copy(window[windowBytes-len(text):], text)
	word := uint64(0)
	for at := 0; at < windowBytes; at += 8 {
		word = fold(word) ^ binary.BigEndian.Uint64(window[at:])
	}
	return uint16((word&math.MaxUint32*markFactorLow + word>>32*markFactorHigh) >> 32)
}

const (
	markFactorLow  = 0x9e3779b1
	markFactorHigh = 0x85ebca77
)

// fold returns the remainder of a word that is followed by 64 more bits.
func fold(word uint64) uint64 {
	low := word ^ word>>16
	low ^= low>>32 ^ word>>44
	return low ^ low<<20 ^ low<<48
}
