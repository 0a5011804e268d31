package datatypes

import (
	"bytes"
	"errors"
	"math"
	"strconv"
	"strings"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/value"
)

const (
	errNotScoreRange = "ERR min or max is not a float"
	errNotLexRange   = "ERR min or max not valid string range item"
)

// A double can hold every integer with up to maxExactDigits decimal digits
// exactly.
const maxExactDigits = 15

// parseScore parses a score by the rules of Redis. The whole text must be a
// number, as strtod in C defines it. The number must not be too large or too
// small for a double.
func parseScore(text []byte) (float64, bool) {
	if f, ok := parseShortInt(text); ok {
		return f, true
	}
	f, outside, ok := parseDouble(text)
	return f, ok && !outside
}

// parseShortInt parses an integer with few digits and without a sign. Most
// scores are such integers. ok is false for any other text.
func parseShortInt(text []byte) (float64, bool) {
	if len(text) == 0 || len(text) > maxExactDigits {
		return 0, false
	}
	n := int64(0)
	for _, b := range text {
		if b < '0' || b > '9' {
			return 0, false
		}
		n = n*10 + int64(b-'0')
	}
	return float64(n), true
}

// parseDouble parses a number by the rules of strtod in C. ok is false unless
// the whole text is a number; NaN does not count as one. `outside` is true if
// the number overflows or underflows a double; f is then an infinity or 0.
func parseDouble(text []byte) (f float64, outside, ok bool) {
	unsigned := bytes.TrimLeft(text, "+-")
	if len(unsigned) >= 3 && handler.IsWord(unsigned[:3], "nan") {
		return math.NaN(), false, false
	}
	number, exponent := string(text), "e"
	if len(unsigned) > 2 && handler.IsWord(unsigned[:2], "0x") {
		exponent = "p"
		if !bytes.ContainsAny(text, "pP") { // Go needs an exponent here, but C does not
			number += "p0"
		}
	}
	f, err := strconv.ParseFloat(number, 64)
	if errors.Is(err, strconv.ErrSyntax) || strings.Contains(number, "_") { // only Go accepts underscores
		return 0, false, false
	}
	if f == 0 { // the number is too small if a digit before the exponent is not 0
		rest := bytes.TrimLeft(unsigned, "0.xX")
		return f, len(rest) > 0 && !handler.IsWord(rest[:1], exponent), true
	}
	return f, err != nil, true
}

// replyScore writes a score to the reply.
func replyScore(c *handler.Call, f float64) { c.DoubleText(value.AppendScore(c.Scratch[:0], f)) }

// scoreRange is the range of scores from min to max.
type scoreRange struct {
	min, max         float64
	minOpen, maxOpen bool // the range does not include the bound itself
}

func (r *scoreRange) below(f float64) bool { return f < r.min || r.minOpen && f == r.min }
func (r *scoreRange) above(f float64) bool { return f > r.max || r.maxOpen && f == r.max }
func (r *scoreRange) empty() bool {
	return r.min > r.max || r.min == r.max && (r.minOpen || r.maxOpen)
}

// parseScoreRange parses the two bounds of a range of scores.
func parseScoreRange(lower, upper []byte) (r scoreRange, ok bool) {
	var okMax bool
	r.min, r.minOpen, ok = parseScoreBound(lower)
	r.max, r.maxOpen, okMax = parseScoreBound(upper)
	return r, ok && okMax
}

// parseScoreBound parses a bound of a range of scores. `open` is true if the
// text begins with "(". Unlike a score, a bound may be too large or too small
// for a double.
func parseScoreBound(text []byte) (f float64, open, ok bool) {
	if len(text) > 0 && text[0] == '(' {
		text, open = text[1:], true
	}
	f, _, ok = parseLooseDouble(text)
	return f, open, ok
}

// parseLooseDouble parses a number by the rules of parseDouble, with some
// exceptions. The text may begin with spaces, or end at a zero byte. An empty
// text means 0.
func parseLooseDouble(text []byte) (f float64, outside, ok bool) {
	if f, ok = parseShortInt(text); ok {
		return f, false, true
	}
	text = handler.CString(text)
	if len(text) == 0 {
		return 0, false, true
	}
	return parseDouble(bytes.TrimLeft(text, " \t\n\v\f\r"))
}

// lexBound is the lower or upper bound of a lexicographic range.
type lexBound struct {
	text     []byte
	infinite int // -1: before all members; 1: after all members; 0: the bound is the text field
	open     bool
}

func parseLexBound(text []byte) (b lexBound, ok bool) {
	switch {
	case len(text) == 0:
		return b, false
	case text[0] == '-':
		return lexBound{infinite: -1}, len(text) == 1 || text[1] == 0
	case text[0] == '+':
		return lexBound{infinite: 1}, len(text) == 1 || text[1] == 0
	case text[0] == '(' || text[0] == '[':
		return lexBound{text: text[1:], open: text[0] == '('}, true
	}
	return b, false
}

// lexRange is the range of members from min to max. Members are compared by
// their bytes.
type lexRange struct{ min, max lexBound }

func parseLexRange(lower, upper []byte) (r lexRange, ok bool) {
	var okMax bool
	r.min, ok = parseLexBound(lower)
	r.max, okMax = parseLexBound(upper)
	return r, ok && okMax
}

func (r *lexRange) below(member []byte) bool {
	if r.min.infinite != 0 {
		return r.min.infinite > 0
	}
	order := bytes.Compare(member, r.min.text)
	return order < 0 || order == 0 && r.min.open
}

func (r *lexRange) above(member []byte) bool {
	if r.max.infinite != 0 {
		return r.max.infinite < 0
	}
	order := bytes.Compare(member, r.max.text)
	return order > 0 || order == 0 && r.max.open
}

func (r *lexRange) empty() bool {
	if r.min.infinite != 0 || r.max.infinite != 0 {
		return r.min.infinite > 0 || r.max.infinite < 0
	}
	order := bytes.Compare(r.min.text, r.max.text)
	return order > 0 || order == 0 && (r.min.open || r.max.open)
}
