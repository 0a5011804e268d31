package template

import (
	"bytes"
)

// unit is a piece of a key, such as a number or a name, that is replaced as a
// whole.
type unit struct {
	from, to int
	kind     Kind
}

// fixed stands in a pattern for a character that is not replaced.
const fixed = '.'

// Kind is the kind of a piece of a key.
type Kind int

// The kinds of pieces.
const (
	Numbers Kind = iota
	Names
	Identifiers // hexadecimal numbers, UUIDs, random text, and bytes that are not ASCII
	Dates       // never replaced
	Kinds       // number of kinds
)

// units finds the pieces of a key, appends them to the last argument, and
// returns the result. The characters between pieces are delimiters. units also
// fills pattern, which has a byte for each character of the key. This byte
// names the alphabet that contains the replacement, or is fixed.
func units(key, pattern []byte, into []unit) []unit {
	for at := 0; at < len(key); {
		if !isWordByte(key[at]) {
			at++
			continue
		}
		end := at
		for end < len(key) && isWordByte(key[end]) && (key[end] >= 0x80) == (key[at] >= 0x80) {
			end++
		}
		if length := pieceLength(key[at:], UUIDBytes, IsUUID); length > 0 {
			end = at + length
			setUUID(pattern[at:end], key[at:end])
			into = append(into, unit{at, end, Identifiers})
		} else if length := pieceLength(key[at:], DateBytes, IsDate); length > 0 {
			end = at + length
			into = append(into, unit{at, end, Dates})
		} else {
			into = run(key, pattern, at, end, into)
		}
		at = end
	}
	return into
}

// pieceLength reports whether a text begins with a piece of a certain length.
// The function matches must accept the piece, and no letter or digit may
// follow. If so, pieceLength returns the length, and otherwise 0.
func pieceLength(text []byte, length int, matches func([]byte) bool) int {
	if len(text) < length || !matches(text[:length]) || len(text) > length && isWordByte(text[length]) {
		return 0
	}
	return length
}

// isWordByte reports whether a byte is a letter, a digit, or a part of a
// character that is not ASCII.
func isWordByte(c byte) bool {
	return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z' || c >= 0x80
}

func setAll(pattern []byte, name byte) {
	for i := range pattern {
		pattern[i] = name
	}
}

func setUUID(pattern, text []byte) {
	setAll(pattern, hexName(text))
	for i, c := range text {
		if c == '-' {
			pattern[i] = fixed
		}
	}
}

func hexName(text []byte) byte {
	if bytes.ContainsAny(text, "ABCDEF") {
		return 'H'
	}
	return 'h'
}

// run appends the pieces of a text of letters and digits, which has no
// delimiters.
func run(key, pattern []byte, from, to int, into []unit) []unit {
	text := key[from:to]
	digits, tail, lower, upper, hex := 0, 0, 0, 0, 0
	for _, c := range text {
		tail++
		switch {
		case c >= '0' && c <= '9':
			digits++
			continue
		case c >= 'a' && c <= 'z':
			lower++
		default:
			upper++
		}
		tail = 0
		if c|0x20 <= 'f' {
			hex++
		}
	}
	whole := func(name byte) []unit {
		setAll(pattern[from:to], name)
		return append(into, unit{from, to, Identifiers})
	}
	switch {
	case text[0] >= 0x80:
		return whole('b')
	case digits == len(text):
		return append(into, unit{from, to, setNumber(pattern[from:to], text)})
	case digits > 0 && digits+hex == len(text) && len(text) >= 8 && (lower == 0 || upper == 0):
		return whole(hexName(text))
	case digits > 0 && tail == digits && hex < lower+upper:
		number := to - digits // such as user17
		setWord(pattern[from:number], key[from:number])
		return append(into, unit{from, number, Names}, unit{number, to, setNumber(pattern[number:to], key[number:to])})
	case len(text) < minBase64Bytes || !LooksRandom(text):
		setWord(pattern[from:to], text)
		return append(into, unit{from, to, Names})
	case lower > 0 && upper > 0:
		return whole('m')
	case lower > 0:
		return whole('n')
	}
	return whole('N')
}

// setWord sets the pattern of a word so that capitals and digits keep their
// positions.
func setWord(pattern, text []byte) {
	for i, c := range text {
		switch {
		case c >= '0' && c <= '9':
			pattern[i] = 'd'
		case c >= 'a':
			pattern[i] = 'l'
		default:
			pattern[i] = 'u'
		}
	}
}

// epochDigits is the number of leading digits of a Unix time that are not
// replaced. The result is therefore still a plausible time.
const epochDigits = 2

// setNumber sets the pattern of a number, and returns its kind. The replacement
// has a leading zero only if the number has one.
func setNumber(pattern, text []byte) Kind {
	setAll(pattern, 'd')
	switch {
	case IsCompactDate(text):
		return Dates
	case IsEpoch(text):
		setAll(pattern[:epochDigits], fixed)
	case len(text) == 1:
	case text[0] == '0':
		pattern[0] = fixed
	default:
		pattern[0] = 'D'
	}
	return Numbers
}
