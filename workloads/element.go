package workloads

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// elements describes the elements of a family's collections.
type elements struct {
	kind     Type
	count    sizes  // number of elements in a new key
	universe int64  // number of names to choose from, or of positions in lists and bitmaps
	before   string // text before the number in a name
	after    string // text after it
	width    int    // smallest number of digits
	hex      bool
	low      uint64 // lowest score
	span     uint64
	encoded  [][]byte // the first names as bulk strings
}

// maxEncodedElements limits the names that are encoded in advance to what stays in a cache.
const maxEncodedElements = 128

// The defaults of collections.
const (
	defaultElements = "10"
	defaultBits     = "1024"
	defaultScores   = "0-1000000"
)

// elementTemplates holds the default names of fields and members.
var elementTemplates = map[Type]string{
	Hash: "field%d", Set: "member%d", SortedSet: "member%d", Stream: "field%d", HyperLogLog: "member%d",
}

// elementCount returns the number of elements in a new key of the family.
func (f *Family) elementCount() string {
	if f.kind() == Bitmap {
		return cmp.Or(f.Elements, defaultBits)
	}
	return cmp.Or(f.Elements, defaultElements)
}

// newElements returns the elements of a validated family.
func newElements(f *Family) elements {
	e := elements{kind: f.kind()}
	if e.kind == String {
		return e
	}
	e.count = compileSizes(f.elementCount())
	e.universe = cmp.Or(f.Universe, int64(max(e.count.high, 1)))
	parts, _ := parseElement(cmp.Or(f.Element, elementTemplates[e.kind]))
	afterNumber := false
	for _, p := range parts {
		switch {
		case p.kind == idField:
			afterNumber, e.width, e.hex = true, p.width, p.hex
		case afterNumber:
			e.after += p.text
		default:
			e.before += p.text
		}
	}
	low, high, _ := parseSpan(cmp.Or(f.Scores, defaultScores))
	e.low, e.span = uint64(low), uint64(high-low)
	for n := range min(e.universe, maxEncodedElements) {
		var m writer
		m.element(&e, n)
		e.encoded = append(e.encoded, m.frame)
	}
	return e
}

// parseElement reads the template for names of fields or members: a string with
// one %d.
func parseElement(text string) ([]part, error) {
	if text == "" {
		return nil, nil
	}
	parts, err := parseTemplate(text)
	if err != nil {
		return nil, err
	}
	numbers := 0
	for _, p := range parts {
		switch {
		case p.kind == idField:
			numbers++
		case p.kind != literalField:
			return nil, fmt.Errorf("%q has a placeholder other than the element's number; use %%d, %%08d or %%x", clip(text))
		}
	}
	if numbers != 1 {
		return nil, fmt.Errorf("%q shows the element's number %d times; use it once, as in field%%d", clip(text), numbers)
	}
	return parts, nil
}

// parseSpan parses "LOW-HIGH", a range of non-negative integers.
func parseSpan(text string) (low, high int64, err error) {
	first, last, ranged := strings.Cut(text, "-")
	if !ranged {
		last = first
	}
	low, errLow := strconv.ParseInt(strings.TrimSpace(first), 10, 64)
	high, errHigh := strconv.ParseInt(strings.TrimSpace(last), 10, 64)
	if errLow != nil || errHigh != nil || low < 0 || high < low || high > MaxScore {
		return 0, 0, fmt.Errorf("%q is not a range of whole numbers; want LOW-HIGH, from 0 to 2^53", clip(text))
	}
	return low, high, nil
}

// element appends an element's name as a bulk string.
func (m *writer) element(e *elements, n int64) {
	if uint64(n) < uint64(len(e.encoded)) {
		m.frame = append(m.frame, e.encoded[n]...)
		return
	}
	digits := decimalDigits(uint64(n))
	if e.hex {
		digits = hexDigits(uint64(n))
	}
	m.length(len(e.before) + max(digits, e.width) + len(e.after))
	m.frame = append(m.frame, e.before...)
	m.frame = appendNumber(m.frame, uint64(n), e.hex, e.width)
	if e.after != "" { // most names end with their number
		m.frame = append(m.frame, e.after...)
	}
	m.frame = append(m.frame, '\r', '\n')
}

// nameBytes returns the length of the longest name of an element.
func (e *elements) nameBytes() float64 {
	return float64(len(e.before) + max(decimalDigits(uint64(max(e.universe, 1)-1)), e.width) + len(e.after))
}

// meanBytes estimates the size of all elements of one key.
func (e *elements) meanBytes(value float64) float64 {
	name := e.nameBytes()
	switch e.kind {
	case Hash:
		return e.count.mean() * (name + value)
	case List:
		return e.count.mean() * value
	case Set:
		return e.count.mean() * name
	case SortedSet:
		return e.count.mean() * (name + scoreBytes)
	case Bitmap:
		return e.count.mean() / 8
	case HyperLogLog:
		return hyperLogLogBytes(e.count.mean())
	}
	return 0
}

// scoreBytes is the size of a score.
const scoreBytes = 8

// hyperLogLogBytes estimates the length of a HyperLogLog. It is sparse, with up to three bytes
// for an element, until it exceeds the default of hll-sparse-max-bytes.
func hyperLogLogBytes(elements float64) float64 {
	const header, mostSparse, dense = 16, 3000, 12304
	if sparse := header + 3*elements; sparse <= mostSparse {
		return sparse
	}
	return dense
}
