package keytoken

// The marks that stand for variable text in a folded key.
const (
	IDMark     = '*'
	BinaryMark = 1 // bytes that are not text
)

// MaxFoldedBytes limits the length of a folded key. An IDMark replaces the rest.
const MaxFoldedBytes = 400

// The lengths from which Fold takes a word for an id.
const (
	minMixedBytes  = 4  // letters with several runs of digits
	minDigestBytes = 16 // shorter hexadecimal ids cannot be told from numbers
	maxWordBytes   = 100
)

// Fold appends a key to out, with a mark in place of each id. It replaces only what
// can be nothing but an id. It also returns the class of the last id: Int, which
// includes dates, Hex, UUID, or Word for any other id and for none.
func Fold(out, key []byte) (_ []byte, last Class) {
	for at := 0; at < len(key); {
		if len(out) >= MaxFoldedBytes {
			return append(out, IDMark), Word
		}
		// Words of letters stay as they are, and are copied together with their delimiters.
		from, begin, chars := at, at, Chars(0)
		for limit := at + min(maxWordBytes, MaxFoldedBytes-len(out)-1); at < len(key); at++ {
			if c := charOf[key[at]]; c != delimiter {
				chars |= c
			} else if chars&^HexLetter == Letter && key[at] != '@' && at < limit {
				begin, chars = at+1, 0
			} else {
				break
			}
		}
		out = append(out, key[from:begin]...)
		word := key[begin:at]
		if chars.Only(HexDigit) && len(word) > 0 && at < len(key) {
			if length, class := joinedID(key[begin:], len(word)); length > 0 {
				out, last = append(out, IDMark), class
				at = begin + length
				word, chars = nil, 0
			}
		}
		switch {
		case chars == Digit: // the most frequent id needs no call of classOf
			out, last = append(out, IDMark), Int
		case chars.Only(HexLetter|Letter|Star) && len(word) <= maxWordBytes:
			out = append(out, word...)
		default:
			class := classOf(word, chars)
			if class == Bytes {
				var length int
				out, length = foldBinary(out, key[begin:])
				at, last = begin+length, Word
				continue
			}
			out, last = foldWord(out, word, class, last)
		}
		if at == len(key) {
			break
		}
		if key[at] == '@' && at > begin {
			if length := domainBytes(key[at+1:]); length > 0 {
				out, last = append(withoutMailbox(out), IDMark), Word
				at += 1 + length
				continue
			}
		}
		out = append(out, key[at])
		at++
	}
	return out, last
}

// foldWord appends the folded form of a word of the class Hex or Word. It returns the
// class of the id if all of the word is one, and otherwise last.
func foldWord(out, word []byte, class, last Class) ([]byte, Class) {
	switch {
	case len(word) > maxWordBytes:
		return append(out, IDMark), Word
	case class == Hex && len(word) >= minDigestBytes:
		return append(out, IDMark), Hex
	case class == Hex:
		return append(out, IDMark), Int
	}
	from := runOf(word, ^Digit)
	digits := runOf(word[from:], Digit)
	switch rest := word[from+digits:]; {
	case digits == 0:
	case len(word) >= minMixedBytes && runOf(rest, ^Digit) < len(rest):
		return append(out, IDMark), Word
	case len(rest) == 0, digits > 2: // user17 and user123cart, but not i18n or 2fa
		return append(append(append(out, word[:from]...), IDMark), rest...), last
	}
	return append(out, word...), last
}

// joinedID returns the length and class of an id with delimiters at the
// beginning of a text: a UUID, a date, or an IP or MAC address. It returns 0 if
// there is none. The text's first word has the given length, and a delimiter follows.
func joinedID(text []byte, first int) (int, Class) {
	switch next := text[first]; {
	case first == 8 && next == '-' && beginsLike(text, uuidMask):
		return UUIDBytes, UUID
	case first == 4 && next == '-' && beginsLike(text, dateMask):
		return DateBytes, Int
	case first == 2 && next == ':' && beginsLike(text, macMask) && !beginsLike(text, macMask+":xx"):
		return len(macMask), Word
	case first <= 3 && next == '.':
		return ipv4Bytes(text), Word
	case first == 4 && next == ':' && (text[0] == '2' || text[0] == 'f'):
		return ipv6Bytes(text), Word
	}
	return 0, Word
}

// domainBytes returns the length of the domain name that begins a text, or 0.
func domainBytes(text []byte) int {
	const maxDomainBytes = 100
	end, dots := 0, 0
	for ; end < min(len(text), maxDomainBytes); end++ {
		if c := text[end]; c == '.' && end > 0 {
			dots++
		} else if c != '-' && !charOf[c].Has(Alphanumeric) {
			break
		}
	}
	if dots == 0 || !endsWord(text, end) {
		return 0
	}
	return end
}

// withoutMailbox removes the part of an email address before the @ from the end
// of a folded key. If only dots precede it, they may be the key's own delimiters, and
// only the last word goes.
func withoutMailbox(form []byte) []byte {
	word := len(form)
	for word > 0 && !IsDelimiter(form[word-1]) {
		word--
	}
	for at := word; at > 0; at-- {
		if c := form[at-1]; IsDelimiter(c) && c != '.' && c != '+' {
			return form[:at]
		}
	}
	return form[:word]
}

// javaString begins a string that Java has serialized. Two bytes with its length
// follow. Spring's RedisTemplate writes keys so unless it is told otherwise.
const javaString = "\xac\xed\x00\x05t"

// plainLetters is the number of lower-case letters in a row that are a word even
// among binary data. Random bytes have such a run once in 100,000 positions.
const plainLetters = 5

// foldBinary appends the folded form of a text whose first word has binary data. It
// also returns how many bytes that took. Delimiters among the data are part of it.
func foldBinary(out, text []byte) ([]byte, int) {
	if length := len(javaString) + 2; len(text) >= length && string(text[:len(javaString)]) == javaString {
		return append(out, BinaryMark), length
	}
	if lead := lowerRun(text); lead >= plainLetters-1 {
		out = append(out, text[:min(lead, maxWordBytes)]...)
	}
	end := 0
	for at := 0; at < len(text); at++ {
		if charOf[text[at]].Has(High | Control) {
			end = at + 1
		} else if end > 0 && lowerRun(text[at:min(len(text), at+plainLetters)]) == plainLetters {
			if at == end {
				return append(out, BinaryMark), end
			}
			break
		}
	}
	return append(out, BinaryMark), end + WordBytes(text[end:])
}

// lowerRun returns the number of lower-case letters that begin a text.
func lowerRun(text []byte) (n int) {
	for n < len(text) && text[n] >= 'a' && text[n] <= 'z' {
		n++
	}
	return n
}
