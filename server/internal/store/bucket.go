package store

import (
	"encoding/binary"
	"math"
	"math/bits"
	"unsafe"
)

// bucket is one cache line of a table. It has bucketCells cells. A cell holds
// the tag of a key, which is one byte of the key's hash, and the reference of
// the key's entry. If a bucket is full, further keys are in a chain of buckets
// that begins with it.
type bucket struct {
	tags [bucketCells]byte // 0: the cell is empty
	// The more field is the reference of the next bucket in the chain. Its lowest
	// bits hold flags; a reference does not need them, because buckets begin at
	// cache lines.
	more reference
	refs [bucketCells]reference
}

const (
	bucketCells = 12
	bucketBytes = 64

	// moreExpires is a flag in bucket.more. It means that the bucket may
	// contain a key with an expiry.
	moreExpires = 1
	moreBits    = bucketBytes/granuleBytes - 1
)

var _ [bucketBytes]byte = [unsafe.Sizeof(bucket{})]byte{}

// tagOf returns the tag of a hash, which is never 0. The tag comes from bits
// that are not used to select the bucket.
func tagOf(hash uint64) byte { return max(byte(hash>>56), 1) }

const (
	eachByte = 0x0101010101010101
	lowBits  = 0x7f * eachByte
)

// zeroBytes returns a word in which each byte is 0x80 if the same byte of x is
// zero, and 0 otherwise.
func zeroBytes(x uint64) uint64 { return ^((x&lowBits + lowBits) | x | lowBits) }

// match returns the set of cells that have the given tag. Use cellOf to read
// the set. Empty cells have tag 0.
func (b *bucket) match(tag byte) uint64 {
	each := uint64(tag) * eachByte
	first := zeroBytes(binary.LittleEndian.Uint64(b.tags[:8]) ^ each)
	rest := zeroBytes(uint64(binary.LittleEndian.Uint32(b.tags[8:])^uint32(each)) | math.MaxUint32<<32)
	return first>>7 | rest>>3
}

// cellOf returns the first cell of a set returned by match. In such a set, the
// bits 0, 8, … 56 stand for the first eight cells, and the bits 4, 12, 20 and
// 28 for the other four.
func cellOf(set uint64) int {
	bit := bits.TrailingZeros64(set)
	return bit>>3 | bit&4<<1
}

// filled returns the set of cells that contain a key.
func (b *bucket) filled() uint64 {
	const cells = eachByte | 0x10101010
	return cells &^ b.match(0)
}

func (b *bucket) len() int { return bits.OnesCount64(b.filled()) }

// next returns the reference of the next bucket in the chain, or 0 if there is
// none.
func (b *bucket) next() reference       { return b.more &^ moreBits }
func (b *bucket) setNext(ref reference) { b.more = ref | b.more&moreBits }
func (b *bucket) expires() bool         { return b.more&moreExpires != 0 }
