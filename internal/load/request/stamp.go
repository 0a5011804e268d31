package request

import (
	"encoding/binary"
	"math/bits"
)

// StampBytes is the length of a stamp. Every value of at least this length
// starts with one, so that a reader knows which write it sees.
//
//	0        4         8                 16                24
//	| magic  | stream  | sequence        | check           |   little-endian
//
// The check covers key, stream and sequence. It exposes values of another key,
// torn values and values that another program wrote.
const StampBytes = 24

// PreloadStream is the stream number in the stamps of preloaded values. Their
// sequence is the number of the key, starting at 1.
const PreloadStream = -1

// FillStream is the stream number in the stamps of the writes that Refill makes
// after a read has found no key. Their sequence numbers are those of the
// preloaded values.
const FillStream = -2

// stampMagic begins every stamp. Its first byte in memory (0xB5) is not ASCII
// and cannot start UTF-8 text.
const stampMagic = 0x017462B5

// PutStamp writes a stamp into dst[:StampBytes].
func PutStamp(dst, key []byte, stream int32, seq uint64) {
	_ = dst[StampBytes-1]
	binary.LittleEndian.PutUint32(dst, stampMagic)
	binary.LittleEndian.PutUint32(dst[4:], uint32(stream))
	binary.LittleEndian.PutUint64(dst[8:], seq)
	binary.LittleEndian.PutUint64(dst[16:], stampCheck(key, stream, seq))
}

// ReadStamp reads the stamp at the start of a value. ok is false if there is
// none, or if it belongs to another key.
func ReadStamp(value, key []byte) (stream int32, seq uint64, ok bool) {
	if len(value) < StampBytes || binary.LittleEndian.Uint32(value) != stampMagic {
		return 0, 0, false
	}
	stream = int32(binary.LittleEndian.Uint32(value[4:]))
	seq = binary.LittleEndian.Uint64(value[8:])
	if binary.LittleEndian.Uint64(value[16:]) != stampCheck(key, stream, seq) {
		return 0, 0, false
	}
	return stream, seq, true
}

// stampCheck mixes eight bytes of the key at a time into a 128-bit product, as
// the wyhash family does. It must never change, because one version reads the
// values that another wrote; so it cannot use Go's runtime hash.
func stampCheck(key []byte, stream int32, seq uint64) uint64 {
	const (
		first  = 0x9E3779B97F4A7C15 // 2^64 / golden ratio
		second = 0xD6E8FEB86659FD93 // an odd number with balanced bits
	)
	hash := fold(uint64(len(key))^first, seq^second)
	hash = fold(hash^uint64(uint32(stream)), first)
	for ; len(key) >= 8; key = key[8:] {
		hash = fold(hash^binary.LittleEndian.Uint64(key), second)
	}
	if len(key) > 0 {
		var tail uint64
		for i, b := range key {
			tail |= uint64(b) << (8 * i)
		}
		hash = fold(hash^tail, first)
	}
	return hash
}

// fold mixes two numbers: it XORs both halves of their product with the first
// number.
func fold(a, b uint64) uint64 {
	high, low := bits.Mul64(a, b)
	return high ^ low ^ a
}
