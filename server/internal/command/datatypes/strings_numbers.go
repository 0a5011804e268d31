package datatypes

import (
	"math"
	"math/big"
	"strconv"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

func incrBy(c *handler.Call) {
	if by, ok := c.IntArg(2); ok {
		increment(c, by)
	}
}

func decrBy(c *handler.Call) {
	if by, ok := c.IntBetween(2, -math.MaxInt64, handler.NoLimit, "ERR decrement would overflow"); ok {
		increment(c, -by)
	}
}

// increment adds a number to the integer stored at a key, and replies with the
// sum. A key that does not exist counts as 0.
func increment(c *handler.Call, by int64) {
	key := c.Args[1]
	value, found, ok := c.String(key)
	if !ok {
		return
	}
	n := int64(0)
	if found {
		if n, ok = handler.ParseInt(value); !ok {
			c.Error(handler.ErrNotInt)
			return
		}
	}
	if n, ok = sumOf(c, n, by); ok {
		rewrite(c, key, strconv.AppendInt(c.Scratch[:0], n, 10), store.Plain)
		c.Int(n)
	}
}

// rewrite replaces the value of a String. The key keeps its expiry.
func rewrite(c *handler.Call, key, value []byte, form store.Form) {
	copy(c.TableOf(key).Resize(key, len(value), form), value)
}

func incrByFloat(c *handler.Call) {
	key := c.Args[1]
	value, found, ok := c.String(key)
	if !ok {
		return
	}
	sum := new(big.Float).SetPrec(handler.LongDoubleBits)
	if found {
		if sum, ok = handler.ParseLongDouble(value); !ok {
			c.Error(handler.ErrNotFloat)
			return
		}
	}
	by, ok := handler.ParseLongDouble(c.Args[2])
	if !ok {
		c.Error(handler.ErrNotFloat)
		return
	}
	if sum.IsInf() || by.IsInf() || sum.Add(sum, by).MantExp(nil) > handler.LongDoubleMaxExp {
		c.Error("ERR increment would produce NaN or Infinity")
		return
	}
	text := handler.FormatLongDouble(sum)
	rewrite(c, key, text, store.Text)
	c.Effect("SET", key, text, []byte("KEEPTTL"))
	c.Bulk(text)
}

// sumOf returns n+by. If the sum overflows int64, ok is false, and sumOf has
// replied with an error.
func sumOf(c *handler.Call, n, by int64) (sum int64, ok bool) {
	if by > 0 && n > math.MaxInt64-by || by < 0 && n < math.MinInt64-by {
		c.Error("ERR increment or decrement would overflow")
		return 0, false
	}
	return n + by, true
}
