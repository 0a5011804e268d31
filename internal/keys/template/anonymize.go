package template

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"

	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// maxPlans limits the memory of an Anonymizer. Each plan takes up to 64 kB for a span.
const maxPlans = 256

// Anonymizer replaces the text of keys, but preserves their slots and their
// shape: delimiters, the kinds of pieces, and which pieces are equal. It does no I/O.
//
// A piece is the text between two delimiters. The secret puts all pieces of one
// kind and length in a cycle, and each is replaced by the next. So every piece
// changes, equal ones stay equal, and different ones stay different. A new piece
// tells nothing about the CRC16 of the old one.
//
// Only part of a key is hashed: the hash tag, or the whole key if it has none.
// That part then gets its old CRC16 back, for which it may grow (keepslot.go).
//
// An Anonymizer must not be used by several goroutines at once.
type Anonymizer struct {
	Keys   uint64 // number of keys that were replaced
	Longer uint64 // number of keys that have grown

	key       [sha256.Size]byte
	block     cipher.Block
	plans     map[string]*plan // by pattern, which names the permitted characters at each position of a piece
	addresses map[addressShape]*domain
	dates     domain

	old, now shape // of the text that is being replaced, and of a candidate
	text     []byte
}

// NewAnonymizer returns an Anonymizer. All Anonymizers with the same secret
// give a key the same replacement.
func NewAnonymizer(secret string) *Anonymizer {
	key := sha256.Sum256([]byte("slotbench anonymize\x00" + secret))
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic("anonymize: " + err.Error()) // impossible, because the key has a valid length
	}
	return &Anonymizer{
		key: key, block: block, plans: map[string]*plan{}, addresses: map[addressShape]*domain{},
		dates: newDomain(block, years*monthsPerYear*daysPerMonth, tweakOf("", 0, 'd')),
	}
}

// Append appends the replacement of a key to dst, and returns the result.
func (a *Anonymizer) Append(dst, key []byte) []byte {
	start := len(dst)
	oldBytes := len(key)
	crc := slot.CRC16(slot.Hashed(key))
	key = withoutFormula(key)
	hashedFrom, hashedTo := 0, len(key)
	if tag, ok := slot.Tag(key); ok {
		hashedFrom = bytes.IndexByte(key, '{') + 1
		hashedTo = hashedFrom + len(tag)
	}
	dst = append(dst, a.replace(key[:hashedFrom])...)
	dst = append(dst, a.withCRC(a.replace(key[hashedFrom:hashedTo]), crc)...)
	dst = append(dst, a.replace(key[hashedTo:])...)
	a.Keys++
	if len(dst)-start > oldBytes {
		a.Longer++
	}
	return dst
}

// withoutFormula puts an underscore before a key that a spreadsheet would run. The
// apostrophe that CSV gives such a cell would move the key to another slot for whoever
// reads it. Keys that have such underscores already get one more, and so stay different.
func withoutFormula(key []byte) []byte {
	rest := bytes.TrimLeft(key, "_")
	first := string(rest[:min(1, len(rest))])
	if human.SheetText(first) == first {
		return key
	}
	return append([]byte{'_'}, key...)
}

// replace returns a text with the same shape and other pieces, which is valid until the next
// call. It leaves the shape in a.old.
//
// A text that had another shape might also be the replacement of a text of that shape, as
// when three numbers become a date. So replace goes on through the cycles until the shape fits.
func (a *Anonymizer) replace(old []byte) []byte {
	a.old.read(old)
	a.text = append(a.text[:0], old...)
	for {
		for _, u := range a.old.units {
			a.replacePiece(a.text[u.from:u.to], a.old.pattern[u.from:u.to], u.kind)
		}
		if a.now.read(a.text); a.now.equal(&a.old) {
			return a.text
		}
	}
}

// replacePiece overwrites a piece with the next one of its kind and pattern.
func (a *Anonymizer) replacePiece(text, pattern []byte, kind unitKind) {
	switch kind {
	case calendarDate:
		a.replaceDate(text)
	case ipAddress:
		a.replaceAddress(text)
	default:
		p := a.plan(pattern)
		wasHexadecimal := isHexadecimal(text)
		for {
			p.replace(text)
			if kind == label && isHexadecimal(text) == wasHexadecimal {
				return
			}
			if kind != label && a.fits(text, pattern, kind) {
				return
			}
		}
	}
}

// fits reports whether a text is one piece of a pattern and kind.
func (a *Anonymizer) fits(text, pattern []byte, kind unitKind) bool {
	if kind == labelledNumber { // by itself, it is a number
		kind = number
	}
	a.now.read(text)
	return a.now.units[0] == unit{0, len(text), kind} && bytes.Equal(a.now.pattern, pattern)
}

// plan returns the plan for replacing texts that match pattern, creating it on
// first use.
func (a *Anonymizer) plan(pattern []byte) *plan {
	if p := a.plans[string(pattern)]; p != nil {
		return p
	}
	if len(a.plans) == maxPlans {
		clear(a.plans)
	}
	p := newPlan(a.block, string(pattern))
	a.plans[p.pattern] = p
	return p
}
