package workloads

import (
	"slices"

	"slotbench/internal/hash"
)

// filler returns the byte with which a part pads keys.
func (p *part) filler() byte {
	if p.zeros {
		return '0'
	}
	return 'x'
}

// padding holds the sizes of a family's filled keys. A hash of the key's number
// selects the size from a table, so that a key always has the same size.
type padding struct {
	sizes []uint16
	after int // largest number of bytes after the filler
}

const padTable = 1 << 13

// newPadding draws the sizes of a family's padded keys. It assumes that the text
// after the filler has the same length in every key as in the last key.
func newPadding(f *family, keySizes sizes, r random) *padding {
	filler := slices.IndexFunc(f.parts, func(p part) bool { return p.kind == padField })
	tail := family{parts: f.parts[filler+1:], tags: f.tags}
	text, _ := tail.appendKey(nil, f.keys-1)
	p := &padding{after: len(text)}
	for range padTable {
		p.sizes = append(p.sizes, uint16(min(keySizes.draw(&r), MaxKeySize)))
	}
	return p
}

// most returns the largest size of a filled key, or 0 if the keys have no
// filler.
func (p *padding) most() int {
	if p == nil {
		return 0
	}
	return int(slices.Max(p.sizes))
}

// fill appends the filler of key n. start is the position of the key in dst.
// The filler has as many bytes as the key needs to reach its size, but at least
// one.
func (p *padding) fill(dst []byte, start int, n int64, filler byte) []byte {
	size := int(p.sizes[hash.SplitMix(uint64(n))&(padTable-1)])
	dst = append(dst, filler)
	if missing := size - p.after - (len(dst) - start); missing > 0 {
		from := len(dst)
		dst = slices.Grow(dst, missing)[:from+missing]
		for i := from; i < len(dst); i++ {
			dst[i] = filler
		}
	}
	return dst
}
