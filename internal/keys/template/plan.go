package template

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"math/bits"

	"slotbench/internal/base/hash"
)

// plan describes how the texts of a pattern are replaced. A pattern specifies
// the permitted characters at each position. The text is divided into spans, and
// the texts of each span are permuted.
type plan struct {
	pattern string
	spans   []span
}

// span is a part of a text that is replaced independently of the others.
type span struct {
	from, to int
	domain
}

// chunkTexts is the largest number of texts that are permuted together.
const chunkTexts = 1 << 54

func newPlan(block cipher.Block, pattern string) *plan {
	p := &plan{pattern: pattern}
	for end := len(pattern); end > 0; {
		if pattern[end-1] == keepChar {
			end--
			continue
		}
		from, size := chunk(pattern[:end], chunkTexts)
		p.spans = append(p.spans, span{from, end, newDomain(block, size, tweakOf(pattern[from:end], from, 'f'))})
		end = from
	}
	return p
}

// chunk finds the longest suffix of a pattern that has no fixed characters and
// no more than the given number of possible texts. It returns the suffix's
// start index and its number of texts.
func chunk(pattern string, most uint64) (from int, size uint64) {
	from, size = len(pattern), 1
	for from > 0 && pattern[from-1] != keepChar {
		n := size * uint64(len(alphabets[pattern[from-1]]))
		if n > most {
			break
		}
		from, size = from-1, n
	}
	return from, size
}

// replace overwrites a text with its replacement.
func (p *plan) replace(text []byte) {
	for i := range p.spans {
		s := &p.spans[i]
		part, pattern := text[s.from:s.to], p.pattern[s.from:s.to]
		write(part, pattern, s.next(read(part, pattern)))
	}
}

// tweakOf returns a number that selects a separate permutation for each
// pattern, position and mark. Its highest byte is 0, because the cipher stores
// the round number there.
func tweakOf(pattern string, at int, mark byte) uint64 {
	h := (hash.FNV1a(pattern) ^ uint64(at)) * hash.FNVPrime
	return (h ^ uint64(mark)) * hash.FNVPrime & (1<<56 - 1)
}

// domain arranges the numbers below size in a cycle whose order is secret. It
// uses format-preserving encryption: a Feistel network over AES, which is
// repeated until the result is below size (Black and Rogaway, CT-RSA 2002).
type domain struct {
	block         cipher.Block
	input, output [aes.BlockSize]byte
	size          uint64
	tweak         uint64 // each value selects a different order
	half          int    // a number is encrypted in two halves of this many bits
	// known caches the cipher's result for each round and half. An element is 1
	// + the result, or 0 if it was not needed yet. known is nil if the halves
	// are too large.
	known []uint32
}

// maxKnownHalf is the widest half, in bits, for which results are cached. They
// then take up to 64 kB; more would not fit in the CPU cache.
const maxKnownHalf = 11

// feistelRounds is the number of rounds that NIST SP 800-38G requires for binary
// halves.
const feistelRounds = 8

func newDomain(block cipher.Block, size, tweak uint64) domain {
	d := domain{block: block, size: size, tweak: tweak, half: (bits.Len64(size-1) + 1) / 2}
	if d.half <= maxKnownHalf {
		d.known = make([]uint32, feistelRounds<<d.half)
	}
	return d
}

func (d *domain) round(round int, half uint64) uint64 {
	if d.known == nil {
		return d.encrypt(round, half)
	}
	known := &d.known[uint64(round)<<d.half|half]
	if *known == 0 {
		*known = 1 + uint32(d.encrypt(round, half))
	}
	return uint64(*known - 1)
}

func (d *domain) encrypt(round int, half uint64) uint64 {
	binary.LittleEndian.PutUint64(d.input[:8], d.tweak+uint64(round)<<56)
	binary.LittleEndian.PutUint64(d.input[8:], half)
	d.block.Encrypt(d.output[:], d.input[:])
	return binary.LittleEndian.Uint64(d.output[:8]) & (1<<d.half - 1)
}

// place returns the position of x in the cycle.
func (d *domain) place(x uint64) uint64 {
	for {
		left, right := x>>d.half, x&(1<<d.half-1)
		for r := range feistelRounds {
			left, right = right, left^d.round(r, right)
		}
		x = left<<d.half | right
		if x < d.size {
			return x
		}
	}
}

// at returns the number at the given position in the cycle.
func (d *domain) at(place uint64) uint64 {
	for {
		left, right := place>>d.half, place&(1<<d.half-1)
		for r := feistelRounds - 1; r >= 0; r-- {
			left, right = right^d.round(r, left), left
		}
		place = left<<d.half | right
		if place < d.size {
			return place
		}
	}
}

// next returns the number that follows x in the cycle. It is never x, unless that is the only one.
func (d *domain) next(x uint64) uint64 { return d.at((d.place(x) + 1) % d.size) }
