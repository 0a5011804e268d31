package template

// The kinds of bytes in a name.
const (
	digitByte = 1 << iota
	hexByte   // a to f
	letterByte
	otherByte // control characters, and parts of UTF-8
	starByte  // * stands for text that has already been replaced
	minorByte // - and _, which are parts of a word in keys that have other delimiters
	majorByte
)

var byteKinds = func() (kinds [256]uint8) {
	for c := range kinds {
		switch {
		case c == '*':
			kinds[c] = starByte
		case isDelimiter[c]:
			kinds[c] = majorByte
		case isMinor[c]:
			kinds[c] = minorByte
		case c >= '0' && c <= '9':
			kinds[c] = digitByte
		case c|0x20 >= 'a' && c|0x20 <= 'f':
			kinds[c] = hexByte
		case c|0x20 >= 'g' && c|0x20 <= 'z':
			kinds[c] = letterByte
		default:
			kinds[c] = otherByte
		}
	}
	return kinds
}()

// nameFolder folds names: it replaces each id in a name by *. It recognises the
// same ids as a Miner, but does not distinguish numbers, UUIDs and other kinds.
// It is several times faster.
type nameFolder struct {
	text   []byte                // the last folded name
	folded map[string]*keptWords // positions whose words are also replaced, keyed by the preceding text
}

// keptWords holds the words of a position that are not replaced by *.
type keptWords struct {
	words map[string]bool
	stem  bool // in a replaced word, keep the prefix up to the first - or _
}

// fold returns the folded name of a key. The result is valid until the next
// call. If a name is already folded, it does not change.
func (f *nameFolder) fold(key []byte) []byte {
	out, splits := f.text[:0], splitsOf(key)
	for at := 0; at < len(key); {
		if len(out) >= maxNameBytes {
			out = append(out, '*')
			break
		}
		if byteKinds[key[at]]&splits != 0 {
			out = append(out, key[at])
			at++
			continue
		}
		from := len(out)
		out, at = foldSegment(out, key, at, splits)
		if f.folded != nil {
			out = f.foldWord(out, from)
		}
	}
	f.text = out
	return out
}

// maxNameBytes is the maximum length of a folded name. A * replaces the rest.
const maxNameBytes = 256

// splitsOf returns the kinds of delimiters that separate the words of a key.
// The characters - and _ separate words only in keys without other delimiters.
func splitsOf(key []byte) uint8 {
	for _, c := range key[:min(len(key), maxNameBytes)] {
		if byteKinds[c] == majorByte {
			return majorByte
		}
	}
	return majorByte | minorByte
}

// foldSegment appends the folded form of the segment that begins at key[at]. It
// also returns the index where the segment ends. If a segment consists only of
// ids, a single * replaces it.
func foldSegment(out, key []byte, at int, splits uint8) ([]byte, int) {
	first, from, words := at, len(out), false
	for at < len(key) {
		begin, kinds := at, uint8(0)
		for ; at < len(key); at++ {
			kind := byteKinds[key[at]]
			if kind >= minorByte {
				break
			}
			kinds |= kind
		}
		if at < len(key) && mayJoin[key[at]] {
			if end := joinedID(key, begin, at); end > 0 {
				out, at, begin = append(out, '*'), end, end
			}
		}
		switch word := key[begin:at]; {
		case len(word) == 0: // an id ended here, and was already replaced
		case kinds&^digitByte == 0:
			out = append(out, '*')
		case kinds&(digitByte|otherByte) == 0 && len(word) <= maxNameBytes:
			out = append(out, word...)
			words = words || kinds != starByte
		case len(word) > maxNameBytes:
			out = append(out, '*')
		default:
			var literal bool
			out, literal = foldMixed(out, word, kinds)
			words = words || literal
		}
		if at == len(key) || byteKinds[key[at]]&splits != 0 || byteKinds[key[at]] == majorByte {
			break
		}
		out = append(out, key[at])
		at++
	}
	if !words && at > first {
		out = append(out[:from], '*')
	}
	return out, at
}

// foldMixed appends the folded form of a word that has digits, or bytes other
// than letters. It reports whether a part of the word remains.
func foldMixed(out, word []byte, kinds uint8) ([]byte, bool) {
	switch {
	case kinds&otherByte != 0:
		if holdsBytes(word) {
			return append(out, '*'), false
		}
	case kinds&^(digitByte|hexByte) == 0 && len(word) >= minHexBytes:
		return append(out, '*'), false
	case kinds&starByte == 0 && kinds&letterByte != 0:
		end, digits := len(word), 0
		for byteKinds[word[end-1]] == digitByte {
			end--
		}
		for _, c := range word[:end] {
			digits += int(byteKinds[c] & digitByte)
		}
		if digits == 0 { // such as user17
			return append(append(out, word[:end]...), '*'), true
		}
	}
	if len(word) >= minBase64Bytes && LooksRandom(word) {
		return append(out, '*'), false
	}
	return append(out, word...), true
}

// mayJoin marks the delimiters that ids may contain.
var mayJoin = [256]bool{'-': true, '_': true, '@': true, '.': true, '+': true, '/': true, '=': true}

// joinedID returns the end of an id that contains delimiters: a UUID, a date,
// an email address, or random text. The candidate's first word is
// key[begin:end]. joinedID returns 0 if there is no such id.
func joinedID(key []byte, begin, end int) int {
	rest := key[begin:]
	if end < len(key) && byteKinds[key[end]] == majorByte {
		if size := emailBytes(rest, end-begin); size > 0 {
			return begin + size
		}
		if size := paddedBytes(key, begin); size > 0 {
			return begin + size
		}
		return 0
	}
	switch {
	case end-begin == 8 && len(rest) >= UUIDBytes && IsUUID(rest[:UUIDBytes]):
		return begin + UUIDBytes
	case end-begin == 4 && len(rest) >= DateBytes && IsDate(rest[:DateBytes]):
		return begin + DateBytes
	}
	segment := segmentEnd(rest, 0)
	if segment >= minURLSafe && segment > end-begin && LooksRandom(rest[:segment]) && wordBefore(rest[:segment]) == 0 {
		return begin + segment
	}
	return 0
}

// foldWord replaces the last word of a name by *, if there are too many
// different words at its position. It returns the name.
func (f *nameFolder) foldWord(out []byte, from int) []byte {
	w := f.folded[string(out[:from])]
	if w == nil || w.words[string(out[from:])] {
		return out
	}
	if w.stem {
		for i := from; i < len(out); i++ {
			if byteKinds[out[i]] == minorByte {
				return append(out[:i+1], '*')
			}
		}
	}
	return append(out[:from], '*')
}
