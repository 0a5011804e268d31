package handler

import (
	"bytes"
	"math/big"
)

// INCRBYFLOAT computes with as many bits as an 80-bit long double in C. Its
// results therefore have the same digits as in Redis.
const (
	LongDoubleBits   = 64    // bits of the mantissa
	LongDoubleMaxExp = 16384 // largest and smallest exponent of 2
	longDoubleMinExp = -16445
	longDoubleDigits = 17 // largest number of digits after the point
	maxNumberBytes   = 5 << 10
)

// ParseLongDouble parses a decimal number or an infinity, by the rules of
// strtold in C.
func ParseLongDouble(text []byte) (*big.Float, bool) {
	if len(text) == 0 || len(text) >= maxNumberBytes {
		return nil, false
	}
	unsigned := bytes.TrimLeft(text, "+-")
	if IsWord(unsigned, "inf") || IsWord(unsigned, "infinity") {
		return new(big.Float).SetInf(text[0] == '-'), len(text)-len(unsigned) <= 1
	}
	if len(bytes.Trim(text, "0123456789+-.eE")) > 0 { // big.ParseFloat accepts more characters than strtold
		return nil, false
	}
	f, _, err := big.ParseFloat(string(text), 10, LongDoubleBits, big.ToNearestEven)
	if err != nil || f.IsInf() {
		return nil, false
	}
	exp := f.MantExp(nil)
	return f, exp >= longDoubleMinExp && exp <= LongDoubleMaxExp // MantExp returns 0 for the number 0
}

// FormatLongDouble formats a number without an exponent or trailing zeros.
func FormatLongDouble(f *big.Float) []byte {
	text := f.Append(nil, 'f', longDoubleDigits)
	text = bytes.TrimRight(text, "0")
	text = bytes.TrimSuffix(text, []byte("."))
	if string(text) == "-0" {
		return []byte("0")
	}
	return text
}
