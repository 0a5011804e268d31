package value

import (
	"math"
	"strconv"
)

// Integer scores below maxPlainInt are written without an exponent.
const maxPlainInt = 1e17

// AppendScore appends a score as Redis 7.0 formats it, which is C's %.17g.
func AppendScore(dst []byte, f float64) []byte {
	switch {
	case f == math.Trunc(f) && math.Abs(f) < maxPlainInt && (f != 0 || !math.Signbit(f)):
		return strconv.AppendInt(dst, int64(f), 10)
	case math.IsInf(f, 1):
		return append(dst, "inf"...)
	case math.IsInf(f, -1):
		return append(dst, "-inf"...)
	}
	return strconv.AppendFloat(dst, f, 'g', 17, 64)
}

// maxPackedInt is the largest score that a packed sorted set stores as an
// integer.
const maxPackedInt = 1 << 62

// AppendPackedScore appends a score as a packed sorted set stores it.
func AppendPackedScore(dst []byte, f float64) []byte {
	if f == math.Trunc(f) && math.Abs(f) <= maxPackedInt { // this includes -0, which becomes 0
		return strconv.AppendInt(dst, int64(f), 10)
	}
	return AppendScore(dst, f)
}
