package template

import (
	"math"
	"math/bits"
)

// alphabets holds sets of characters. A character is only replaced by one from
// the same set. Each set has a name of one byte. A pattern consists of such
// names, one for each character of a text.
var alphabets = [256]string{
	'd': "0123456789",
	'D': "123456789",
	'l': "abcdefghijklmnopqrstuvwxyz",
	'u': "ABCDEFGHIJKLMNOPQRSTUVWXYZ",
	'x': "abcdef",
	'X': "ABCDEF",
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
