package script

import (
	"math"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// appendNumber formats a number as Lua does, with C's "%.14g".
func appendNumber(dst []byte, f float64) []byte { return appendG(dst, f, 14) }

// appendG formats a number as C's "%.<digits>g" does.
func appendG(dst []byte, f float64, digits int) []byte {
	if n := int64(f); float64(n) == f && n < 1e14 && n > -1e14 && (n != 0 || !math.Signbit(f)) {
		return strconv.AppendInt(dst, n, 10)
	}
	switch {
	case math.IsNaN(f) && math.Signbit(f):
		return append(dst, "-nan"...)
	case math.IsNaN(f):
		return append(dst, "nan"...)
	case math.IsInf(f, 1):
		return append(dst, "inf"...)
	case math.IsInf(f, -1):
		return append(dst, "-inf"...)
	}
	return strconv.AppendFloat(dst, f, 'g', digits, 64)
}

// maxSmall is the length of the array named small, which caches the Lua values
// of small integers to save an allocation on each use.
const maxSmall = 1024

var small = func() (values [maxSmall]lua.LValue) {
	for i := range values {
		values[i] = lua.LNumber(i)
	}
	return values
}()

// number returns a Go number as a Lua value.
func number(f float64) lua.LValue {
	if n := int(f); n >= 0 && n < maxSmall && float64(n) == f {
		return small[n]
	}
	return lua.LNumber(f)
}

// appendText appends a string or a number. For other values, ok is false.
func appendText(dst []byte, v lua.LValue) (_ []byte, ok bool) {
	switch v := v.(type) {
	case lua.LString:
		return append(dst, v...), true
	case lua.LNumber:
		return appendNumber(dst, float64(v)), true
	}
	return dst, false
}

// maxNumberBytes is the maximum length of a string that parseNumber accepts.
const maxNumberBytes = 200

// parseNumber parses a number as Lua's tonumber does. It accepts the syntax of
// C's strtod, hexadecimal integers, and white space around the number.
func parseNumber(text string) (float64, bool) {
	text = trimSpace(text)
	if text == "" || len(text) > maxNumberBytes {
		return 0, false
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && len(text) < 16 {
		return float64(n), true
	}
	digits := strings.TrimLeft(text, "+-")
	if len(text)-len(digits) > 1 || strings.Contains(text, "_") {
		return 0, false
	}
	if len(digits) > 2 && digits[0] == '0' && digits[1]|0x20 == 'x' {
		if !strings.ContainsAny(digits, ".pP") {
			n, err := strconv.ParseUint(digits[2:], 16, 64)
			if text[0] == '-' {
				return -float64(n), err == nil
			}
			return float64(n), err == nil
		}
		if !strings.ContainsAny(digits, "pP") {
			text += "p0"
		}
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil && !math.IsInf(f, 0) {
		return 0, false
	}
	return f, true
}

// trimSpace removes what C's isspace accepts from both ends of a text.
func trimSpace(text string) string {
	isSpace := func(b byte) bool { return b == ' ' || (b >= '\t' && b <= '\r') }
	for text != "" && isSpace(text[0]) {
		text = text[1:]
	}
	for text != "" && isSpace(text[len(text)-1]) {
		text = text[:len(text)-1]
	}
	return text
}

// parseBase parses an integer in any base other than ten, as Lua's tonumber
// does.
func parseBase(text string, base int) (float64, bool) {
	text = trimSpace(text)
	digits := strings.TrimLeft(text, "+-")
	if len(text)-len(digits) > 1 || digits == "" || strings.Contains(digits, "_") {
		return 0, false
	}
	if base == 16 && len(digits) > 2 && digits[0] == '0' && digits[1]|0x20 == 'x' {
		digits = digits[2:]
	}
	n, err := strconv.ParseUint(digits, base, 64)
	if err != nil && n != math.MaxUint64 {
		return 0, false
	}
	if text[0] == '-' {
		n = -n // negative numbers wrap around, as in C's strtoul
	}
	return float64(n), true
}

// truncate converts a number to an integer. If the number is out of range, the
// result is what a C cast gives on x86.
func truncate(f float64) int64 {
	if f >= math.MinInt64 && f < math.MaxInt64 {
		return int64(f)
	}
	return math.MinInt64
}

// loopBound coerces a bound of a numeric for loop. It converts a string that
// contains a number, and pushes other values unchanged. If such a value is not
// a number, the loop raises an error.
func loopBound(f frame) int {
	v := f.L.Get(1)
	if text, ok := v.(lua.LString); ok {
		if n, ok := parseNumber(string(text)); ok {
			return f.pushNumber(n)
		}
	}
	return f.push(v)
}
