package rdb

import "slices"

// Each part of LZF data begins with a control byte:
//
//	000nnnnn                       n+1 literal bytes follow
//	nnnooooo [nnnnnnnn] oooooooo   copy n+2 bytes from o+1 bytes back; the
//	                               middle byte is there if the first n is 7
const (
	maxLiteral  = 32
	longCopy    = 7
	minCopy     = 2
	maxLongCopy = longCopy + 255 + minCopy

	// maxLZFGrowth is the largest ratio between decompressed and compressed
	// size: at best, three bytes stand for maxLongCopy bytes.
	maxLZFGrowth = maxLongCopy / 3
)

// appendLZF appends the decompressed src to dst. It returns an error unless the
// result has exactly the given length. On error, it still appends the bytes
// that it could decompress, up to this length.
func appendLZF(dst, src []byte, length int) ([]byte, error) {
	start, full := len(dst), len(dst)+length
	dst = slices.Grow(dst, length)
	for at := 0; at < len(src); {
		control := int(src[at])
		at++
		if control < maxLiteral {
			end := at + control + 1
			if end > len(src) || len(dst)+control+1 > full {
				return append(dst, src[at:min(len(src), at+full-len(dst))]...), ErrFormat
			}
			dst, at = append(dst, src[at:end]...), end
			continue
		}
		count := control >> 5
		if count == longCopy && at < len(src) {
			count += int(src[at])
			at++
		}
		if at >= len(src) {
			return dst, ErrFormat
		}
		count += minCopy
		from := len(dst) - 1 - (control&0x1F<<8 | int(src[at]))
		at++
		if from < start {
			return dst, ErrFormat
		}
		if len(dst)+count > full {
			return appendCopy(dst, from, full-len(dst)), ErrFormat
		}
		dst = appendCopy(dst, from, count)
	}
	if len(dst) != full {
		return dst, ErrFormat
	}
	return dst, nil
}

// appendCopy appends count bytes that begin at dst[from]. The copied bytes may
// include some that the same call has appended.
func appendCopy(dst []byte, from, count int) []byte {
	for count > 0 {
		n := min(count, len(dst)-from)
		dst = append(dst, dst[from:from+n]...)
		from, count = from+n, count-n
	}
	return dst
}
