package handler

import (
	"bytes"
	"math"
	"math/big"
	"slices"

	"slotbench/internal/redis/glob"
	"slotbench/internal/redis/resp"
)

// ParseInt parses a decimal integer as Redis does.
func ParseInt(text []byte) (n int64, ok bool) { return resp.ParseInt(text) }

// IntArg parses c.Args[at] as an integer. If ok is
// false, IntArg has replied with an error.
func (c *Call) IntArg(at int) (n int64, ok bool) {
	n, ok = ParseInt(c.Args[at])
	if !ok {
		c.Error(ErrNotInt)
	}
	return n, ok
}

// IsWord reports whether an argument equals word, which is in lower case. The
// argument may be in any case.
func IsWord(arg []byte, word string) bool {
	if len(arg) != len(word) {
		return false
	}
	for i, b := range arg {
		if b >= 'A' && b <= 'Z' {
			b += 'a' - 'A'
		}
		if b != word[i] {
			return false
		}
	}
	return true
}

// PatternArg returns c.Args[at] as a pattern. If ok
// is false, PatternArg has replied with an error.
func (c *Call) PatternArg(at int) (pattern []byte, ok bool) {
	if len(c.Args[at]) > glob.MaxPatternBytes {
		c.Error("ERR pattern is longer than 4096 bytes")
		return nil, false
	}
	return c.Args[at], true
}

// NoLimit is the upper bound for an integer argument that has none.
const NoLimit = math.MaxInt64

// IntBetween parses c.Args[at] as an integer in the range [least, most]. If ok
// is false, IntBetween has replied with an error: with ErrNotInt if the
// argument is not an integer, and otherwise with the given message.
func (c *Call) IntBetween(at int, least, most int64, message string) (n int64, ok bool) {
	n, ok = c.IntArg(at)
	if ok && (n < least || n > most) {
		c.Error(message)
		return 0, false
	}
	return n, ok
}

// ValidInt is like IntBetween, but also replies with the given message if the
// argument is not an integer. Redis has commands of both kinds.
func (c *Call) ValidInt(at int, least, most int64, message string) (n int64, ok bool) {
	n, ok = ParseInt(c.Args[at])
	if !ok || n < least || n > most {
		c.Error(message)
		return 0, false
	}
	return n, true
}

// Option is a word that switches on a setting of a command, such as NX.
type Option struct {
	Word string // in lower case
	On   *bool
}

// SetOption switches on the option whose word equals arg. It returns false if
// no option has that word.
func SetOption(arg []byte, options ...Option) bool {
	for _, o := range options {
		if IsWord(arg, o.Word) {
			*o.On = true
			return true
		}
	}
	return false
}

// MillisArg parses c.Args[at] as a duration in milliseconds, which must not
// exceed `limit`. If ok is false, MillisArg has replied with an error.
func (c *Call) MillisArg(at int, limit int64) (millis int64, ok bool) {
	millis, ok = ParseInt(c.Args[at])
	switch {
	case !ok || millis > limit:
		c.Error("ERR timeout is not an integer or out of range")
	case millis < 0:
		c.Error("ERR timeout is negative")
	default:
		return millis, true
	}
	return 0, false
}

// IntArgs parses c.Args[at] and c.Args[at+1] as integers. If ok is
// false, IntArgs has replied with an error.
func (c *Call) IntArgs(at int) (first, second int64, ok bool) {
	if first, ok = c.IntArg(at); ok {
		second, ok = c.IntArg(at + 1)
	}
	return first, second, ok
}

// WordIndex returns the index of arg in `words`, or -1.
// The words are in lower case; arg may be in any case.
func WordIndex(arg []byte, words ...string) int {
	return slices.IndexFunc(words, func(word string) bool { return IsWord(arg, word) })
}

// WordArg returns the index of c.Args[at] in `words`. If it is not found, ok is
// false, and WordArg has replied with the given message.
func (c *Call) WordArg(at int, message string, words ...string) (index int, ok bool) {
	index = WordIndex(c.Args[at], words...)
	if index < 0 {
		c.Error(message)
	}
	return index, index >= 0
}

// EitherArg reports whether an argument is the first of two permitted words. If
// it is neither, ok is false, and EitherArg has replied with an error.
func (c *Call) EitherArg(at int, first, second string) (isFirst, ok bool) {
	index, ok := c.WordArg(at, ErrSyntax, first, second)
	return index == 0, ok
}

// CString returns the part of text before the first zero byte. Redis passes some
// arguments to C functions, which see only that part.
func CString(text []byte) []byte {
	text, _, _ = bytes.Cut(text, []byte{0})
	return text
}

// MaxExcerptBytes limits how much of a client's input an error message quotes.
const MaxExcerptBytes = 128

// Excerpt returns the part of a client's input that an error message quotes.
func Excerpt(text []byte) []byte { return CString(text[:min(len(text), MaxExcerptBytes)]) }

// ParseUnsigned parses a decimal number by the rules of strtoull in C: it may
// have a sign and leading zeros, and a negative number wraps around.
func ParseUnsigned(text []byte) (n uint64, ok bool) {
	negative := len(text) > 0 && text[0] == '-'
	if negative || len(text) > 0 && text[0] == '+' {
		text = text[1:]
	}
	for _, d := range text {
		if d < '0' || d > '9' || n > math.MaxUint64/10 || n*10 > math.MaxUint64-uint64(d-'0') {
			return 0, false
		}
		n = n*10 + uint64(d-'0')
	}
	if negative {
		n = -n
	}
	return n, len(text) > 0
}

// TimeoutArg parses the timeout of a blocking command. The argument is in
// seconds, and 0 means no timeout. If ok is false, TimeoutArg has replied with
// an error.
func (c *Call) TimeoutArg(at int) (millis int64, ok bool) {
	const errNegative = "ERR timeout is negative" // as in Redis, a timeout that is too large gets the same error
	if seconds, isInt := ParseInt(c.Args[at]); isInt {
		if seconds < 0 || seconds > math.MaxInt64/1000 {
			c.Error(errNegative)
			return 0, false
		}
		return seconds * 1000, true
	}
	seconds, ok := ParseLongDouble(c.Args[at])
	if !ok {
		c.Error("ERR timeout is not a float or out of range")
		return 0, false
	}
	millis, accuracy := seconds.Mul(seconds, big.NewFloat(1000)).Int64() // rounds towards zero
	if millis < 0 || seconds.IsInf() || millis == math.MaxInt64 {
		c.Error(errNegative)
		return 0, false
	}
	if accuracy == big.Below { // round up to a whole millisecond
		millis++
	}
	return millis, true
}
