package command

import (
	"bytes"
	"math"
	"math/big"
	"strconv"

	"slotbench/server/store"
)

func incrBy(c *Context) {
	if by, ok := c.IntArg(2); ok {
		c.increment(by)
	}
}

func decrBy(c *Context) {
	if by, ok := c.intBetween(2, -math.MaxInt64, noLimit, "ERR decrement would overflow"); ok {
		c.increment(-by)
	}
}

// increment adds a number to the integer stored at a key, and replies with the
// sum. A key that does not exist counts as 0.
func (c *Context) increment(by int64) {
	key := c.Args[1]
	value, found, ok := c.String(key)
	if !ok {
		return
	}
	n := int64(0)
	if found {
		if n, ok = parseInt(value); !ok {
			c.Error(errNotInt)
			return
		}
	}
	if n, ok = c.sumOf(n, by); ok {
		c.rewrite(key, strconv.AppendInt(c.scratch[:0], n, 10), store.Plain)
		c.Int(n)
	}
}

// rewrite replaces the value of a String. The key keeps its expiry.
func (c *Context) rewrite(key, value []byte, form store.Form) {
	copy(c.TableOf(key).Resize(key, len(value), form), value)
}

// INCRBYFLOAT computes with as many bits as an 80-bit long double in C. Its
// results therefore have the same digits as in Redis.
const (
	longDoubleBits   = 64    // bits of the mantissa
	longDoubleMaxExp = 16384 // largest and smallest exponent of 2
	longDoubleMinExp = -16445
	longDoubleDigits = 17 // largest number of digits after the point
	maxNumberBytes   = 5 << 10
)

func incrByFloat(c *Context) {
	key := c.Args[1]
	value, found, ok := c.String(key)
	if !ok {
		return
	}
	sum := new(big.Float).SetPrec(longDoubleBits)
	if found {
		if sum, ok = parseLongDouble(value); !ok {
			c.Error(errNotFloat)
			return
		}
	}
	by, ok := parseLongDouble(c.Args[2])
	if !ok {
		c.Error(errNotFloat)
		return
	}
	if sum.IsInf() || by.IsInf() || sum.Add(sum, by).MantExp(nil) > longDoubleMaxExp {
		c.Error("ERR increment would produce NaN or Infinity")
		return
	}
	text := formatLongDouble(sum)
	c.rewrite(key, text, store.Text)
	c.Effect("SET", key, text, []byte("KEEPTTL"))
	c.Bulk(text)
}

// parseLongDouble parses a decimal number or an infinity, by the rules of
// strtold in C.
func parseLongDouble(text []byte) (*big.Float, bool) {
	if len(text) == 0 || len(text) >= maxNumberBytes {
		return nil, false
	}
	unsigned := bytes.TrimLeft(text, "+-")
	if isWord(unsigned, "inf") || isWord(unsigned, "infinity") {
		return new(big.Float).SetInf(text[0] == '-'), len(text)-len(unsigned) <= 1
	}
	if len(bytes.Trim(text, "0123456789+-.eE")) > 0 { // big.ParseFloat accepts more characters than strtold
		return nil, false
	}
	f, _, err := big.ParseFloat(string(text), 10, longDoubleBits, big.ToNearestEven)
	if err != nil || f.IsInf() {
		return nil, false
	}
	exp := f.MantExp(nil)
	return f, exp >= longDoubleMinExp && exp <= longDoubleMaxExp // MantExp returns 0 for the number 0
}

// formatLongDouble formats a number without an exponent or trailing zeros.
func formatLongDouble(f *big.Float) []byte {
	text := f.Append(nil, 'f', longDoubleDigits)
	text = bytes.TrimRight(text, "0")
	text = bytes.TrimSuffix(text, []byte("."))
	if string(text) == "-0" {
		return []byte("0")
	}
	return text
}

// sumOf returns n+by. If the sum overflows int64, ok is false, and sumOf has
// replied with an error.
func (c *Context) sumOf(n, by int64) (sum int64, ok bool) {
	if by > 0 && n > math.MaxInt64-by || by < 0 && n < math.MinInt64-by {
		c.Error("ERR increment or decrement would overflow")
		return 0, false
	}
	return n + by, true
}
