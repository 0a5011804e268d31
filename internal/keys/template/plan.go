package template

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"math/bits"
	"slices"

	"slotbench/internal/base/hash"
	"slotbench/internal/redis/slot"
)

// plan describes how the texts of a pattern are replaced. A pattern specifies
// the permitted characters at each position.
//
// If the CRC16 may change, the text is divided into spans, and the texts of
// each span are permuted.
//
// If the CRC16 must stay the same, the end of the text is split into a head and
// a tail. A table lists all tails by their CRC. For each head, it therefore
// gives the tails that result in the right CRC. Each pair of a head and such a
// tail has a number. The permutation of these numbers chooses the replacement.
//
// If the text is too long for this, there are also spans before the head. They
// are permuted first, and the tail corrects the CRC. Two different texts of
// that length could get the same replacement, but this is very unlikely.
type plan struct {
	pattern string
	spans   []span

	tails              *table // the table of tails; nil if the CRC16 may change
	headFrom, tailFrom int
	heads              domain // permutes the numbers that stand for a head and a tail
}

// span is a part of a text that is replaced independently of the others.
type span struct {
	from, to int
	domain
}

const (
	chunkTexts = 1 << 54 // largest number of texts that are permuted together
	tailTexts  = 1 << 17 // a tail is long enough once it has this many possible values
)

func (a *Anonymizer) newPlan(pattern string, keepCRC bool) *plan {
	p := &plan{pattern: pattern}
	end := len(pattern)
	if keepCRC {
		p.tailFrom = end
		for size := uint64(1); size < tailTexts && p.tailFrom > 0 && pattern[p.tailFrom-1] != keepChar; {
			p.tailFrom--
			size *= uint64(len(alphabets[pattern[p.tailFrom]]))
		}
		p.tails = a.table(pattern[p.tailFrom:])
		var heads uint64
		p.headFrom, heads = chunk(pattern[:p.tailFrom], chunkTexts/p.tails.most)
		p.heads = newDomain(a.block, heads*p.tails.most, tweakOf(pattern[p.headFrom:], p.headFrom, 'b'))
		end = p.headFrom
	}
	for end > 0 {
		if pattern[end-1] == keepChar {
			end--
			continue
		}
		from, size := chunk(pattern[:end], chunkTexts)
		p.spans = append(p.spans, span{from, end, newDomain(a.block, size, tweakOf(pattern[from:end], from, 'f'))})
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
	if p.tails == nil {
		p.replaceSpans(text)
		return
	}
	crc, most := slot.CRC16(text), p.tails.most
	head, tail := text[p.headFrom:p.tailFrom], text[p.tailFrom:]
	headPattern, tailPattern := p.pattern[p.headFrom:p.tailFrom], p.pattern[p.tailFrom:]
	rank, _ := slices.BinarySearch(p.tails.withCRC(slot.CRC16(tail)), uint32(read(tail, tailPattern)))
	self := read(head, headPattern)*most + uint64(rank)
	p.replaceSpans(text)
	clear(tail)
	// fitting writes the head that a number stands for, and returns the
	// tails that give the right CRC with this head.
	fitting := func(number uint64) []uint32 {
		write(head, headPattern, number/most)
		return p.tails.withCRC(crc ^ slot.CRC16(text))
	}
	number, tails := self, []uint32(nil)
	for at := p.heads.place(self); ; {
		at = p.heads.after(at)
		number = p.heads.at(at)
		tails = fitting(number)
		if number == self || number%most < uint64(len(tails)) {
			break
		}
	}
	// Once the spans have changed, the search above may end without a fitting
	// tail. In that case, use the first head that has one.
	for i := uint64(0); len(tails) == 0 && i < p.heads.size; i += most {
		number, tails = i, fitting(i)
	}
	write(tail, tailPattern, uint64(tails[min(number%most, uint64(len(tails)-1))]))
}

func (p *plan) replaceSpans(text []byte) {
	for i := range p.spans {
		s := &p.spans[i]
		part, pattern := text[s.from:s.to], p.pattern[s.from:s.to]
		write(part, pattern, s.at(s.after(s.place(read(part, pattern)))))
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

// after returns the next position in the cycle.
func (d *domain) after(place uint64) uint64 {
	if place+1 == d.size {
		return 0
	}
	return place + 1
}
