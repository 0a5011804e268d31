package handler

import (
	"math"
	"strconv"
)

// ExpiryMillis converts n, in units of unitMillis, to a Unix time in
// milliseconds. If relative is true, n is a duration from nowMillis. ok is
// false if the result does not fit in 64 bits.
func ExpiryMillis(n, unitMillis, nowMillis int64, relative bool) (at int64, ok bool) {
	if n > math.MaxInt64/unitMillis || n < math.MinInt64/unitMillis {
		return 0, false
	}
	at = n * unitMillis
	if relative {
		if at > math.MaxInt64-nowMillis {
			return 0, false
		}
		at += nowMillis
	}
	return at, true
}

// SetExpiry sets the expiry of an existing key. If atMillis has passed, it
// deletes the key. options holds the command's trailing arguments, which are
// copied to the recorded PEXPIREAT.
func (c *Call) SetExpiry(key []byte, atMillis int64, options ...[]byte) {
	t := c.TableOf(key)
	if c.Due(atMillis) {
		t.Delete(key)
		c.Effect("DEL", key)
		return
	}
	t.SetExpiry(key, atMillis)
	if c.Host.Recording() {
		c.Effect("PEXPIREAT", append([][]byte{key, strconv.AppendInt(nil, atMillis, 10)}, options...)...)
	}
}

// Due reports whether a key that expires at atMillis must be deleted at once.
// An Applier does not delete it, since its stream contains a DEL.
func (c *Call) Due(atMillis int64) bool { return atMillis <= c.NowMillis && !c.Host.Replayed() }

// Persist removes the expiry of a key. It returns false if the key does not
// exist or has no expiry.
func (c *Call) Persist(key []byte) bool {
	t := c.TableOf(key)
	if e, found := t.Peek(key); !found || e.ExpireAtMillis == 0 {
		return false
	}
	t.SetExpiry(key, 0)
	c.Effect("PERSIST", key)
	return true
}
