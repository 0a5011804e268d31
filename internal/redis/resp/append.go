package resp

import (
	"math"
	"strconv"
)

// AppendCommand appends a command as an array of bulk strings.
func AppendCommand[S ~string | ~[]byte](dst []byte, args ...S) []byte {
	dst = AppendArray(dst, len(args))
	for _, arg := range args {
		dst = AppendBulk(dst, arg)
	}
	return dst
}

// IsCommand reports whether text is exactly what AppendCommand writes for args.
// args must be the arguments that a CommandReader has read from text. The
// result is false for inline commands, for lengths with leading zeros, and for
// lines that do not end in CR LF, although a CommandReader accepts these.
func IsCommand(text []byte, args [][]byte) bool {
	at := LengthBytes(len(args))
	if len(text) < at || text[0] != '*' || !isLineEnd(text[at-2:]) {
		return false
	}
	for _, arg := range args {
		begin := at + LengthBytes(len(arg))
		at = begin + len(arg) + len("\r\n")
		if len(text) < at || !isLineEnd(text[begin-2:]) || !isLineEnd(text[at-2:]) {
			return false
		}
	}
	return at == len(text)
}

func isLineEnd(text []byte) bool { return text[0] == '\r' && text[1] == '\n' }

// LengthBytes returns the size of the line "*n\r\n" or "$n\r\n".
func LengthBytes(n int) int {
	bytes := len("$0\r\n")
	for ; n >= 10; n /= 10 {
		bytes++
	}
	return bytes
}

// AppendArray appends the head of an array of n elements.
func AppendArray(dst []byte, n int) []byte { return appendLength(dst, '*', int64(n)) }

// AppendMap appends the head of a map of n pairs. In RESP2, that is an array of
// 2n elements.
func AppendMap(dst []byte, proto, n int) []byte {
	if proto >= 3 {
		return appendLength(dst, '%', int64(n))
	}
	return appendLength(dst, '*', 2*int64(n))
}

// AppendSet appends the head of a set of n elements. In RESP2, that is an array.
func AppendSet(dst []byte, proto, n int) []byte {
	if proto >= 3 {
		return appendLength(dst, '~', int64(n))
	}
	return AppendArray(dst, n)
}

// AppendPush appends the head of a push message of n elements. In RESP2, that is
// an array.
func AppendPush(dst []byte, proto, n int) []byte {
	if proto >= 3 {
		return appendLength(dst, '>', int64(n))
	}
	return AppendArray(dst, n)
}

// AppendBulk appends a bulk string.
func AppendBulk[S ~string | ~[]byte](dst []byte, s S) []byte {
	dst = appendLength(dst, '$', int64(len(s)))
	dst = append(dst, s...)
	return append(dst, '\r', '\n')
}

// AppendBulkHead appends the first line of a bulk string of n bytes.
func AppendBulkHead(dst []byte, n int) []byte { return appendLength(dst, '$', int64(n)) }

// AppendSimple appends a simple string. s must not contain a line end.
func AppendSimple[S ~string | ~[]byte](dst []byte, s S) []byte {
	dst = append(dst, '+')
	dst = append(dst, s...)
	return append(dst, '\r', '\n')
}

// AppendError appends an error. Line ends in s become spaces.
func AppendError[S ~string | ~[]byte](dst []byte, s S) []byte {
	dst = append(dst, '-')
	for i := range len(s) {
		b := s[i]
		if b == '\r' || b == '\n' {
			b = ' '
		}
		dst = append(dst, b)
	}
	return append(dst, '\r', '\n')
}

// AppendInt appends an integer.
func AppendInt(dst []byte, n int64) []byte { return appendLength(dst, ':', n) }

// AppendBool appends a boolean. In RESP2, that is the integer 1 or 0.
func AppendBool(dst []byte, proto int, b bool) []byte {
	switch {
	case proto >= 3 && b:
		return append(dst, "#t\r\n"...)
	case proto >= 3:
		return append(dst, "#f\r\n"...)
	case b:
		return append(dst, ":1\r\n"...)
	}
	return append(dst, ":0\r\n"...)
}

// AppendDouble appends a double with the fewest digits that parse to the same
// value. In RESP2, it is a bulk string.
func AppendDouble(dst []byte, proto int, f float64) []byte {
	var scratch [32]byte
	text := scratch[:0]
	switch {
	case math.IsInf(f, 1):
		text = append(text, "inf"...)
	case math.IsInf(f, -1):
		text = append(text, "-inf"...)
	case math.IsNaN(f):
		text = append(text, "nan"...)
	case f != 0 && (math.Abs(f) < 1e-5 || math.Abs(f) >= 1e21):
		text = strconv.AppendFloat(text, f, 'e', -1, 64)
	default:
		text = strconv.AppendFloat(text, f, 'f', -1, 64)
	}
	if proto < 3 {
		return AppendBulk(dst, text)
	}
	dst = append(dst, ',')
	dst = append(dst, text...)
	return append(dst, '\r', '\n')
}

// AppendNull appends a null. In RESP2, that is the null bulk string.
func AppendNull(dst []byte, proto int) []byte {
	if proto >= 3 {
		return append(dst, "_\r\n"...)
	}
	return append(dst, "$-1\r\n"...)
}

// AppendNullArray appends a null. In RESP2, that is the null array.
func AppendNullArray(dst []byte, proto int) []byte {
	if proto >= 3 {
		return append(dst, "_\r\n"...)
	}
	return append(dst, "*-1\r\n"...)
}

// AppendVerbatim appends a verbatim string, which holds human-readable text. In
// RESP2, that is a bulk string.
func AppendVerbatim[S ~string | ~[]byte](dst []byte, proto int, s S) []byte {
	if proto < 3 {
		return AppendBulk(dst, s)
	}
	dst = appendLength(dst, '=', int64(len(s)+4))
	dst = append(dst, "txt:"...)
	dst = append(dst, s...)
	return append(dst, '\r', '\n')
}

func appendLength(dst []byte, kind byte, n int64) []byte {
	switch u := uint32(n); {
	case n < 0 || n >= 10_000:
		return append(strconv.AppendInt(append(dst, kind), n, 10), '\r', '\n')
	case u < 10:
		return append(dst, kind, byte('0'+u), '\r', '\n')
	case u < 100:
		return append(dst, kind, byte('0'+u/10), byte('0'+u%10), '\r', '\n')
	case u < 1000:
		return append(dst, kind, byte('0'+u/100), byte('0'+u/10%10), byte('0'+u%10), '\r', '\n')
	default:
		return append(dst, kind, byte('0'+u/1000), byte('0'+u/100%10), byte('0'+u/10%10), byte('0'+u%10), '\r', '\n')
	}
}
