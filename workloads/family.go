package workloads

import (
	"math/bits"
	"slices"
	"strings"

	"slotbench/internal/base/hash"
	"slotbench/internal/redis/slot"
)

// family is a compiled Family. It makes the names of the keys, and finds the
// part of a name that Redis hashes.
type family struct {
	name         string
	index        int   // in Workload.families
	keys         int64 // number of keys, without inserts
	first        int64 // number of the family's first key, counted over the whole workload
	parts        []part
	tags         *tagging
	sizes        sizes
	content      content
	stamps       bool    // values that are long enough begin with a stamp
	bits         content // of the bitmaps in the preload
	counter      bool
	absent       bool // the preload does not write its keys
	inserted     bool // some operation inserts keys
	apart        bool // see Spec.keysApart
	elements     elements
	shaping      *shaping // nil if the family has no shapes
	padding      *padding // sizes for %[pad]s; nil if the template has none
	lengthDigits int      // how many digits the key length has, for most keys
	stencils     *stencils

	// parts[hashFrom:hashTo] make the hashed part of the key. If hashTo is 0,
	// Redis hashes the whole key.
	hashFrom, hashTo int
	tagInOneSlot     bool // see Family.tagInOneSlot

	popularity keyPopularity
	// keyShares returns the probability of each key, or nil if that changes during the load. It makes
	// the table once, which takes 8 bytes a key. Callers must not change it.
	keyShares func() []float64
	hot       *hotKeys // may be nil
	lives     *lives   // nil if the preload gives the keys no time to live
	preload   familyPreload
}

// maxTagTries limits how many tags slotTag tries when it looks for one in a
// given slot. On average, it needs 16384 tries.
const maxTagTries = 1 << 20

// slotTag returns the smallest number whose decimal digits, used as a hash tag,
// hash to slot s.
func slotTag(s slot.Slot) string {
	var text []byte
	for n := range uint64(maxTagTries) {
		text = appendNumber(text[:0], n, false, 0)
		if slot.Of(text) == s {
			return string(text)
		}
	}
	panic("workloads: no decimal number hashes to the slot")
}

// layOut joins neighbouring literal parts and splits them at the ends of the
// hash tag. The tag lies between the first '{' and the next '}'. An empty tag
// does not count. Numbers contain no braces and are never empty, so the tag is
// at the same place in all keys of a template.
func layOut(parts []part) (laid []part, hashFrom, hashTo int) {
	for _, p := range parts {
		if n := len(laid); p.kind == literalField && n > 0 && laid[n-1].kind == literalField {
			laid[n-1].text += p.text
			continue
		}
		laid = append(laid, p)
	}
	open, opened := find(laid, 0, 0, '{')
	if !opened {
		return laid, 0, 0
	}
	closing, closed := find(laid, open.part, open.offset+1, '}')
	if !closed || closing.part == open.part && closing.offset == open.offset+1 {
		return laid, 0, 0
	}
	laid = cut(laid, closing.part, closing.offset)
	before := len(laid)
	laid = cut(laid, open.part, open.offset+1)
	hashFrom = open.part + 1
	hashTo = closing.part + len(laid) - before
	if closing.offset > 0 { // the text before the '}' is a separate part
		hashTo++
	}
	return laid, hashFrom, hashTo
}

// find returns the position of the first byte b in the literal parts, starting
// at the given position.
func find(parts []part, from, offset int, b byte) (position, bool) {
	for i := from; i < len(parts); i++ {
		if at := strings.IndexByte(parts[i].text[min(offset, len(parts[i].text)):], b); at >= 0 {
			return position{i, at + offset}, true
		}
		offset = 0
	}
	return position{}, false
}

// cut splits the text parts[i] at offset, unless one side would be empty.
func cut(parts []part, i, offset int) []part {
	text := parts[i].text
	if offset == 0 || offset == len(text) {
		return parts
	}
	return slices.Replace(parts, i, i+1, part{text: text[:offset]}, part{text: text[offset:]})
}

// appendKey appends key n of the family, and also returns its slot.
func (f *family) appendKey(dst []byte, n int64) ([]byte, slot.Slot) {
	var tag, member int64
	if f.tags != nil {
		tag, member = f.tags.tagOf(n)
	}
	return f.appendMember(dst, n, tag, member)
}

func (f *family) appendMember(dst []byte, n, tag, member int64) ([]byte, slot.Slot) {
	start := len(dst)
	from, to, placeAt := start, start, -1
	for i := range f.parts {
		if i == f.hashFrom {
			from = len(dst)
		}
		if i == f.hashTo {
			to = len(dst)
		}
		p := &f.parts[i]
		if p.kind == literalField {
			dst = append(dst, p.text...)
			continue
		}
		if p.kind == padField {
			dst = f.padding.fill(dst, start, n, p.filler())
			continue
		}
		if p.kind == slotField {
			placeAt = len(dst)
			dst = append(dst, "000000"[:placeDigits]...)
			continue
		}
		number := n
		switch p.kind {
		case idField:
			if p.div > 1 {
				number /= p.div
			}
		case tagField:
			number = f.tags.shown(tag)
		case memberField:
			number = member
		case rangeField:
			number = number / p.div % p.mod
		}
		dst = appendNumber(dst, uint64(number), p.hex, p.width)
	}
	if f.hashTo == 0 {
		to = len(dst)
	}
	if placeAt >= from {
		target := f.tags.slots[tag]
		placings().place(dst[from:to], placeAt-from, target)
		return dst, target
	}
	return dst, slot.Slot(slot.CRC16(dst[from:to]) & uint16(slot.DefaultCount-1))
}

// numbers returns how many numbers the family can share with other families:
// the number of its tags if it has any, and otherwise the number of its keys.
func (f *family) numbers() int64 {
	if f.tags != nil {
		return f.tags.tags
	}
	return f.keys
}

// tagKeys returns the first of the keys that have a tag, and their number. Without
// tags, these are all keys.
func (f *family) tagKeys(tag int64) (first, count int64) {
	if f.tags == nil {
		return 0, f.keys
	}
	return f.tags.size(tag)
}

// tagged reports whether several keys can have the same hash tag.
func (f *family) tagged() bool {
	if f.tags == nil || f.tags.slots == nil {
		return f.tags != nil
	}
	hashed := f.parts[f.hashFrom:f.hashTo]
	return len(hashed) > 0 && !hasField(hashed, idField) && !hasField(hashed, memberField)
}

// maxNumberBytes is the largest length of a number, with or without padding.
const maxNumberBytes = 20

// appendNumber appends a number, padded with zeros to width digits. width is at
// most maxNumberBytes.
func appendNumber(dst []byte, n uint64, hex bool, width int) []byte {
	start := len(dst)
	if hex {
		dst = slices.Grow(dst, maxNumberBytes)[:start+max(width, hexDigits(n))]
		for at := len(dst) - 1; at >= start; at, n = at-1, n>>4 {
			dst[at] = "0123456789abcdef"[n&15]
		}
		return dst
	}
	dst = slices.Grow(dst, maxNumberBytes)[:start+max(width, decimalDigits(n))]
	at := len(dst)
	for ; n >= 10; n /= 100 {
		at -= 2
		*(*[2]byte)(dst[at:]) = twoDigits[n%100]
	}
	if at > start { // there is one digit left; after padding, there may be none
		at--
		dst[at] = byte('0' + n)
	}
	for at > start {
		at--
		dst[at] = '0'
	}
	return dst
}

var twoDigits = func() (pairs [100][2]byte) {
	for n := range pairs {
		pairs[n] = [2]byte{byte('0' + n/10), byte('0' + n%10)}
	}
	return pairs
}()

// decimalDigits returns the number of decimal digits of n: its number of bits
// times log10 2, plus one if n has passed a power of ten. It contains no
// branch, because a processor could not predict the branch for random numbers.
func decimalDigits(n uint64) int {
	n |= 1 // 0 also has one digit; the digit count of other numbers does not change
	digits := bits.Len64(n) * 1233 >> 12
	_, fewer := bits.Sub64(n, powersOfTen[digits], 0)
	return digits + 1 - int(fewer)
}

// hexDigits returns the number of hexadecimal digits of n.
func hexDigits(n uint64) int { return (bits.Len64(n|1) + 3) / 4 }

var powersOfTen = func() (powers [20]uint64) {
	power := uint64(1)
	for i := range powers {
		powers[i] = power
		power *= 10
	}
	return powers
}()

// meanKeyBytes estimates the mean length of keys from a sample of evenly spaced
// key numbers.
func (f *family) meanKeyBytes() float64 {
	const samples = 1000
	step := max(f.keys/samples, 1)
	var key []byte
	total, count := 0, 0
	for n := int64(0); n < f.keys; n += step {
		key, _ = f.appendKey(key[:0], n)
		total, count = total+len(key), count+1
	}
	return float64(total) / float64(count)
}

// filler returns the byte with which a part pads keys.
func (p *part) filler() byte {
	if p.zeros {
		return '0'
	}
	return 'x'
}

// padding holds the sizes of a family's padded keys. A hash of the key's number
// selects the size from a table, so that a key always has the same size.
type padding struct {
	sizes []uint16
	after int // largest number of bytes after the filler
}

const padTable = 1 << 13

// newPadding draws the sizes of a family's padded keys. It assumes that the text
// after the filler has the same length in every key as in the last key.
//
// A run's prefix that leaves keys in their slots comes on top of the size, since a shorter
// filler would move them. Any other is part of it, as in the keys that earlier releases kept.
func newPadding(f *family, keySizes sizes, prefix string, r random) *padding {
	if slot.CRC16([]byte(prefix)) != 0 {
		prefix = ""
	}
	filler := slices.IndexFunc(f.parts, func(p part) bool { return p.kind == padField })
	tail := family{parts: f.parts[filler+1:], tags: f.tags}
	text, _ := tail.appendKey(nil, f.keys-1)
	p := &padding{after: len(text)}
	for range padTable {
		p.sizes = append(p.sizes, uint16(len(prefix))+uint16(min(keySizes.draw(&r), MaxKeySize)))
	}
	return p
}

// most returns the largest size of a padded key, or 0 if the keys have no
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
