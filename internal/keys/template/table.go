package template

import (
	"math"
	"math/bits"
	"slices"
	"sync"

	"slotbench/internal/redis/slot"
)

// alphabets holds sets of characters. A character is only replaced by one from
// the same set. Each set has a name of one byte. A pattern consists of such
// names, one for each character of a text.
var alphabets = [256]string{
	'd': "0123456789",
	'D': "123456789",
	'l': "abcdefghijklmnopqrstuvwxyz",
	'u': "ABCDEFGHIJKLMNOPQRSTUVWXYZ",
	'h': "0123456789abcdef",
	'H': "0123456789ABCDEF",
	'n': "0123456789abcdefghijklmnopqrstuvwxyz",
	'N': "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ",
	'm': "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz",
	'b': upperBytes(),
}

func upperBytes() string {
	var all []byte
	for c := 0x80; c <= 0xff; c++ {
		all = append(all, byte(c))
	}
	return string(all)
}

// places holds the position of each character in each alphabet.
var places = func() (all [256]*[256]uint8) {
	for name, characters := range alphabets {
		if characters == "" {
			continue
		}
		all[name] = new([256]uint8)
		for i := range len(characters) {
			all[name][characters[i]] = uint8(i)
		}
	}
	return all
}()

// reciprocals holds 2^64 / n, rounded up, for each alphabet with n characters.
// It makes division by n fast: multiply a number below 2^57 by the reciprocal,
// and take the upper half of the product.
var reciprocals = func() (all [256]uint64) {
	for name, characters := range alphabets {
		if characters != "" {
			all[name] = math.MaxUint64/uint64(len(characters)) + 1
		}
	}
	return all
}()

// table lists all texts of a pattern by their CRC16. Texts are numbered in
// alphabetical order, and the table stores these numbers.
type table struct {
	pattern string
	start   []uint32 // for each CRC, the index of its first text in t.order; 65,537 elements
	order   []uint32
	most    uint64 // largest number of texts with the same CRC

	// A small table uses neither t.start nor t.order. For each text, it holds
	// the CRC with zeros in place of the last two characters. From this CRC,
	// withCRC calculates which two characters result in the wanted CRC.
	heads []uint16
	found []uint32
}

func newTable(pattern string) *table {
	t := &table{pattern: pattern, start: make([]uint32, 1<<16+1)}
	t.order = make([]uint32, countTexts(pattern))
	crcs := crcsOf(pattern, 0)
	for _, crc := range crcs {
		t.start[int(crc)+1]++
	}
	for crc := range 1 << 16 {
		t.most = max(t.most, uint64(t.start[crc+1]))
		t.start[crc+1] += t.start[crc]
	}
	fill := make([]uint32, 1<<16)
	for i, crc := range crcs {
		t.order[t.start[crc]+fill[crc]] = uint32(i)
		fill[crc]++
	}
	return t
}

// endBytes is the number of characters that a small table calculates from a
// CRC16. This is possible because no two texts of two bytes have the same
// CRC16.
const endBytes = 2

func newSmallTable(pattern string) *table {
	t := &table{pattern: pattern, heads: crcsOf(pattern[:len(pattern)-endBytes], endBytes)}
	counts, ends := make([]uint32, 1<<16), crcsOf(pattern[len(pattern)-endBytes:], 0)
	for _, head := range t.heads {
		for _, end := range ends {
			counts[head^end]++
		}
	}
	t.most = uint64(slices.Max(counts))
	return t
}

// crcsOf returns the CRC16 of each text of a pattern. Before the calculation,
// it appends the given number of zero bytes to the text.
func crcsOf(pattern string, zeros int) []uint16 {
	crcs, text := make([]uint16, countTexts(pattern)), make([]byte, len(pattern)+zeros)
	for i := range crcs {
		write(text[:len(pattern)], pattern, uint64(i))
		crcs[i] = slot.CRC16(text)
	}
	return crcs
}

// endOf returns an array that holds, for each CRC16, the text of two bytes with
// that CRC16.
var endOf = sync.OnceValue(func() *[1 << 16][endBytes]byte {
	ends := new([1 << 16][endBytes]byte)
	for i := range ends {
		end := [endBytes]byte{byte(i >> 8), byte(i)}
		ends[slot.CRC16(end[:])] = end
	}
	return ends
})

// withCRC returns the numbers of all texts with the given CRC, in ascending
// order. The result is valid until the next call.
func (t *table) withCRC(crc uint16) []uint32 {
	if t.order != nil {
		return t.order[t.start[crc]:t.start[int(crc)+1]]
	}
	t.found = t.found[:0]
	ends, first, second := endOf(), t.pattern[len(t.pattern)-endBytes], t.pattern[len(t.pattern)-1]
	for i, head := range t.heads {
		end := &ends[crc^head]
		x, y := places[first][end[0]], places[second][end[1]]
		if alphabets[first][x] == end[0] && alphabets[second][y] == end[1] {
			t.found = append(t.found, uint32((i*len(alphabets[first])+int(x))*len(alphabets[second])+int(y)))
		}
	}
	return t.found
}

// countTexts returns the number of texts of a pattern. The callers use only short
// patterns, so the number does not overflow.
func countTexts(pattern string) uint64 {
	n := uint64(1)
	for i := range len(pattern) {
		n *= uint64(len(alphabets[pattern[i]]))
	}
	return n
}

// write fills text with the pattern's text that has the given number.
func write(text []byte, pattern string, number uint64) {
	for i := len(pattern) - 1; i >= 0; i-- {
		characters := alphabets[pattern[i]]
		rest, _ := bits.Mul64(number, reciprocals[pattern[i]])
		text[i] = characters[number-rest*uint64(len(characters))]
		number = rest
	}
}

// read returns the number of text among the pattern's texts. It is the inverse
// of write.
func read(text []byte, pattern string) uint64 {
	n := uint64(0)
	for i := range len(pattern) {
		n = n*uint64(len(alphabets[pattern[i]])) + uint64(places[pattern[i]][text[i]])
	}
	return n
}
