package template

import (
	"bytes"
	"slices"

	"slotbench/internal/keys/keytoken"
)

// shape is what an Anonymizer keeps of a text.
type shape struct {
	units []unit // the characters between them are delimiters
	// pattern has one byte per byte of the text: the name of the alphabet that the
	// replacement is drawn from, or keepChar.
	pattern []byte
}

// unit is a piece of a key, such as a number or a name, that is replaced as a
// whole.
type unit struct {
	from, to int
	kind     unitKind
}

// keepChar is the pattern byte for a character that no alphabet replaces.
const keepChar = '.'

// unitKind is the kind of a piece of a key.
type unitKind int

// The kinds of pieces.
const (
	number         unitKind = iota
	labelledNumber          // the 17 of user17
	unixTime
	plainName
	label      // a name in a word with digits
	identifier // hexadecimal numbers, UUIDs, random text, and bytes that are not ASCII
	calendarDate
	ipAddress
)

// equal reports whether two texts have the same shape, apart from their delimiters.
func (s *shape) equal(other *shape) bool {
	return slices.Equal(s.units, other.units) && bytes.Equal(s.pattern, other.pattern)
}

// read sets s to the shape of a text.
func (s *shape) read(key []byte) {
	s.units = s.units[:0]
	s.pattern = append(s.pattern[:0], key...)
	setAll(s.pattern, keepChar)
	for at := 0; at < len(key); {
		if !isWordByte(key[at]) {
			at++
			continue
		}
		end := at
		for end < len(key) && isWordByte(key[end]) && (key[end] >= 0x80) == (key[at] >= 0x80) {
			end++
		}
		if length := pieceLength(key[at:], keytoken.UUIDBytes, isUUID); length > 0 {
			end = at + length
			setUUID(s.pattern[at:end], key[at:end])
			s.units = append(s.units, unit{at, end, identifier})
		} else if length := pieceLength(key[at:], keytoken.DateBytes, keytoken.IsDate); length > 0 {
			end = at + length
			s.units = append(s.units, unit{at, end, calendarDate})
		} else if _, length := parseAddress(key[at:]); length > 0 {
			end = at + length
			s.units = append(s.units, unit{at, end, ipAddress})
		} else {
			s.units = splitWord(key, s.pattern, at, end, s.units)
		}
		at = end
	}
}

// pieceLength returns length if text begins with a piece of that length, and 0
// otherwise. The piece must satisfy the predicate matches, and must not be
// followed by a letter or digit.
func pieceLength(text []byte, length int, matches func([]byte) bool) int {
	if len(text) < length || !matches(text[:length]) || len(text) > length && isWordByte(text[length]) {
		return 0
	}
	return length
}

// isWordByte reports whether c is a letter, a digit, or part of a non-ASCII
// character.
func isWordByte(c byte) bool {
	return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z' || c >= 0x80
}

func setAll(pattern []byte, name byte) {
	for i := range pattern {
		pattern[i] = name
	}
}

// isUUID reports whether a text is a UUID whose letters are all of one alphabet.
func isUUID(text []byte) bool {
	return keytoken.IsUUID(text) && (hexName(text) == 'h' || !bytes.ContainsAny(text, "abcdef"))
}

func setUUID(pattern, text []byte) {
	setAll(pattern, hexName(text))
	for i, c := range text {
		if c == '-' {
			pattern[i] = keepChar
		}
	}
}

func hexName(text []byte) byte {
	if bytes.ContainsAny(text, "ABCDEF") {
		return 'H'
	}
	return 'h'
}

// splitWord appends the pieces of key[from:to], a run of letters and digits
// without delimiters.
func splitWord(key, pattern []byte, from, to int, dst []unit) []unit {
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
		return append(dst, unit{from, to, identifier})
	}
	switch {
	case text[0] >= 0x80:
		return whole('b')
	case digits == len(text):
		return append(dst, unit{from, to, setNumber(pattern[from:to], text)})
	case digits > 0 && digits+hex == len(text) && len(text) >= 8 && (lower == 0 || upper == 0):
		return whole(hexName(text))
	case digits > 0 && tail == digits && hex < lower+upper:
		at := to - digits // such as user17
		setWord(pattern[from:at], key[from:at], 'l', 'u')
		kind := setNumber(pattern[at:to], key[at:to])
		if kind == number {
			kind = labelledNumber
		}
		return append(dst, unit{from, at, label}, unit{at, to, kind})
	case len(text) < keytoken.MinBase64Bytes || !keytoken.LooksRandom(text):
		return append(dst, unit{from, to, setName(pattern[from:to], text, digits > 0)})
	case lower > 0 && upper > 0:
		return whole('m')
	case lower > 0:
		return whole('n')
	}
	return whole('N')
}

// setName sets the pattern of a name, and returns its kind. Beside digits, the shape
// of a word depends on whether all its letters are hexadecimal, so that must not change.
func setName(pattern, text []byte, hasDigits bool) unitKind {
	if hasDigits && isHexadecimal(text) {
		setWord(pattern, text, 'x', 'X')
		return label
	}
	setWord(pattern, text, 'l', 'u')
	if hasDigits {
		return label
	}
	return plainName
}

func isHexadecimal(text []byte) bool { return len(bytes.TrimLeft(text, "0123456789abcdefABCDEF")) == 0 }

func isDigits(text []byte) bool { return len(bytes.TrimLeft(text, "0123456789")) == 0 }

// setWord sets the pattern of a word so that capitals and digits keep their
// positions. lower and upper name the alphabets of its letters.
func setWord(pattern, text []byte, lower, upper byte) {
	for i, c := range text {
		switch {
		case c >= '0' && c <= '9':
			pattern[i] = 'd'
		case c >= 'a':
			pattern[i] = lower
		default:
			pattern[i] = upper
		}
	}
}

// setNumber sets the pattern of a number, and returns its kind. The replacement
// has a leading zero only if the number has one.
func setNumber(pattern, text []byte) unitKind {
	setAll(pattern, 'd')
	switch {
	case keytoken.IsCompactDate(text):
		return calendarDate
	case keytoken.IsEpoch(text):
		return unixTime
	case len(text) == 1:
	case text[0] == '0':
		pattern[0] = keepChar
	default:
		pattern[0] = 'D'
	}
	return number
}
