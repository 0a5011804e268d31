// Package hyperloglog estimates the number of distinct elements of a set, in
// the format of Redis's HyperLogLog strings. It produces the same bytes as
// Redis 7.0. It works on these strings only, not on keys.
//
// An element's hash selects one of 16,384 registers. The rest of the hash
// determines the element's rank: the length of its first run of zero bits, plus
// one. Each register keeps the highest rank of its elements. A sketch is a
// header and the registers:
//
//	"HYLL", encoding, 3 unused bytes, cached count (8 bytes, little-endian)
//	dense:  6 bits for each register, beginning with the lowest bits of a byte
//	sparse: runs of equal registers, see sparse.go
package hyperloglog

import (
	"encoding/binary"
	"errors"
	"math/bits"
)

const (
	indexBits   = 14
	registers   = 1 << indexBits
	maxRank     = 64 - indexBits + 1
	headerBytes = 16
	denseBytes  = headerBytes + registers*6/8
)

// Positions in the header.
const (
	encodingAt = 4
	countAt    = 8
	staleAt    = 15 // the byte whose highest bit marks an outdated count
	staleBit   = 0x80
)

const (
	dense  = 0
	sparse = 1
)

const magic = "HYLL"

// ErrCorrupt means that the runs of a sparse sketch do not cover the registers.
var ErrCorrupt = errors.New("INVALIDOBJ Corrupted HLL object detected")

// AppendNew appends an empty sketch.
func AppendNew(dst []byte) []byte {
	dst = append(append(dst, magic...), sparse, 0, 0, 0)
	dst = append(dst, make([]byte, headerBytes-countAt)...)
	return appendZeros(dst, registers)
}

// IsSketch reports whether s has a sketch's header and length. The runs of
// a sparse sketch may still be corrupt.
func IsSketch(s []byte) bool {
	return len(s) >= headerBytes && string(s[:len(magic)]) == magic &&
		(s[encodingAt] == sparse || s[encodingAt] == dense && len(s) == denseBytes)
}

// IsDense reports whether a sketch is dense.
func IsDense(s []byte) bool { return s[encodingAt] == dense }

// Cached returns the count cached in a sketch's header. ok is false if the
// sketch has changed since it was counted.
func Cached(s []byte) (n uint64, ok bool) {
	return binary.LittleEndian.Uint64(s[countAt:]), s[staleAt]&staleBit == 0
}

// Cache stores a count in a sketch.
func Cache(s []byte, n uint64) { binary.LittleEndian.PutUint64(s[countAt:], n) }

// SetStale marks the count in a sketch as outdated.
func SetStale(s []byte) { s[staleAt] |= staleBit }

// Mark holds the effect of an element on a sketch: a register and a rank.
type Mark struct {
	register int
	rank     uint8
}

// MarkOf returns the Mark of an element.
func MarkOf(element []byte) Mark {
	h := hash(element)
	return Mark{int(h & (registers - 1)), uint8(1 + bits.TrailingZeros64(h>>indexBits|1<<(maxRank-1)))}
}

// hash is the 64-bit MurmurHash2 with Redis's seed.
func hash(text []byte) uint64 {
	const (
		factor = 0xc6a4a7935bd1e995
		seed   = 0xadc83b19
		shift  = 47
	)
	h := seed ^ uint64(len(text))*factor
	for ; len(text) >= 8; text = text[8:] {
		k := binary.LittleEndian.Uint64(text) * factor
		h = (h ^ (k^k>>shift)*factor) * factor
	}
	if len(text) > 0 {
		var last [8]byte
		copy(last[:], text)
		h = (h ^ binary.LittleEndian.Uint64(last[:])) * factor
	}
	h = (h ^ h>>shift) * factor
	return h ^ h>>shift
}

// Spot is the place in a sketch where a Mark must be added.
type Spot struct {
	mark Mark
	run  run // only for a sparse sketch
}

// Lacks reports whether adding m would change the sketch, that is, whether the
// register's rank is lower than m's. If so, pass the spot to Put.
func Lacks(s []byte, m Mark) (spot Spot, lacks bool, err error) {
	if IsDense(s) {
		return Spot{mark: m}, Rank(s, m.register) < m.rank, nil
	}
	if m.rank > maxSparseRank {
		return Spot{mark: m}, true, nil
	}
	r, ok := findRun(s, run{at: headerBytes}, m.register)
	if !ok {
		return Spot{}, false, ErrCorrupt
	}
	return Spot{m, r}, r.rank < m.rank, nil
}

// Put adds a Mark at the spot that Lacks found, and returns the sketch. A
// sparse sketch becomes dense if it would be longer than maxSparseBytes. Put
// may overwrite a sparse sketch up to its capacity, and may return it in new
// memory. It changes a dense sketch in place.
func Put(s []byte, spot Spot, maxSparseBytes int) ([]byte, error) {
	if !IsDense(s) {
		if changed, fits := putSparse(s, spot.run, spot.mark, maxSparseBytes); fits {
			SetStale(changed)
			return changed, nil
		}
		var err error
		if s, err = Densify(s); err != nil {
			return s, err
		}
	}
	setDenseRank(s, spot.mark.register, spot.mark.rank)
	SetStale(s)
	return s, nil
}

// Densify returns a sketch in its dense form, in new memory if it was sparse.
func Densify(s []byte) ([]byte, error) {
	if IsDense(s) {
		return s, nil
	}
	var all Registers
	if err := all.Merge(s); err != nil {
		return s, err
	}
	d := make([]byte, denseBytes)
	copy(d, s[:headerBytes])
	d[encodingAt] = dense
	all.pack(d[headerBytes:])
	return d, nil
}

// Rank returns the value of a register in a dense sketch. The register index
// must be less than Len.
func Rank(s []byte, register int) uint8 {
	at, shift := headerBytes+register*6/8, register*6&7
	pair := uint16(s[at])
	if shift > 2 {
		pair |= uint16(s[at+1]) << 8
	}
	return uint8(pair>>shift) & 63
}

// setDenseRank changes a register of a dense sketch.
func setDenseRank(s []byte, register int, rank uint8) {
	at, shift := headerBytes+register*6/8, register*6&7
	s[at] = s[at]&^(63<<shift) | rank<<shift
	if shift > 2 {
		s[at+1] = s[at+1]&^(63>>(8-shift)) | rank>>(8-shift)
	}
}

// Registers holds a byte for each register. The zero value is an empty set.
type Registers [registers]uint8

// Merge adds a sketch: each register keeps the higher rank.
func (r *Registers) Merge(s []byte) error {
	if !IsDense(s) {
		return r.mergeSparse(s)
	}
	packed := s[headerBytes:denseBytes]
	for at := 0; at < registers; at += 4 {
		three := packed[at*6/8 : at*6/8+3 : at*6/8+3]
		four := r[at : at+4 : at+4]
		x := uint32(three[0]) | uint32(three[1])<<8 | uint32(three[2])<<16
		four[0] = max(four[0], uint8(x&63))
		four[1] = max(four[1], uint8(x>>6&63))
		four[2] = max(four[2], uint8(x>>12&63))
		four[3] = max(four[3], uint8(x>>18))
	}
	return nil
}

// pack writes the registers in the dense form.
func (r *Registers) pack(packed []byte) {
	for at := 0; at < registers; at += 4 {
		three := packed[at*6/8 : at*6/8+3 : at*6/8+3]
		four := r[at : at+4 : at+4]
		x := uint32(four[0]) | uint32(four[1])<<6 | uint32(four[2])<<12 | uint32(four[3])<<18
		three[0], three[1], three[2] = byte(x), byte(x>>8), byte(x>>16)
	}
}

// Absorb replaces the registers of a sketch with r. No rank in r may be lower
// than the sketch's. The result is dense if densify is set, or if a sparse
// sketch would be too long. Like Put, Absorb may overwrite the sketch or return
// new memory.
func Absorb(s []byte, r *Registers, densify bool, maxSparseBytes int) ([]byte, error) {
	fits := false
	if !IsDense(s) && !densify {
		s, fits = absorbSparse(s, r, maxSparseBytes)
	}
	if !fits {
		var err error
		if s, err = Densify(s); err != nil {
			return s, err
		}
		r.pack(s[headerBytes:])
	}
	SetStale(s)
	return s, nil
}

// Len is the number of registers.
const Len = registers
