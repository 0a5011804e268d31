package command

import (
	"math"
	"strconv"
)

// expireCommands returns the commands that set, read or remove the expiry of
// keys.
func expireCommands() []Command {
	set := func(name string, unitMillis int64, relative bool) Command {
		return Command{Name: name, Arity: -3, Flags: Write | Fast, First: 1, KeySpec: "RW UPDATE",
			Run: func(c *Context) { expire(c, unitMillis, relative) }}
	}
	get := func(name string, unitMillis int64, relative bool) Command {
		return Command{Name: name, Arity: 2, Flags: ReadOnly | Fast, First: 1, KeySpec: "RO ACCESS",
			Run: func(c *Context) { replyTTL(c, unitMillis, relative) }}
	}
	return []Command{
		set("expire", 1000, true), set("pexpire", 1, true), set("expireat", 1000, false), set("pexpireat", 1, false),
		get("ttl", 1000, true), get("pttl", 1, true), get("expiretime", 1000, false), get("pexpiretime", 1, false),
		{Name: "persist", Arity: 2, Flags: Write | Fast, First: 1, KeySpec: "RW UPDATE", Run: persist},
	}
}

// expireOptions holds the options NX, XX, GT and LT of EXPIRE and similar
// commands.
type expireOptions struct{ nx, xx, gt, lt bool }

func (c *Context) expireOptions(args [][]byte) (o expireOptions, ok bool) {
	for _, arg := range args {
		if !setOption(arg, option{"nx", &o.nx}, option{"xx", &o.xx}, option{"gt", &o.gt}, option{"lt", &o.lt}) {
			c.Errorf("ERR Unsupported option %s", excerpt(arg))
			return o, false
		}
	}
	switch {
	case o.nx && (o.xx || o.gt || o.lt):
		c.Error("ERR NX and XX, GT or LT options at the same time are not compatible")
	case o.gt && o.lt:
		c.Error("ERR GT and LT options at the same time are not compatible")
	default:
		return o, true
	}
	return o, false
}

// allow reports whether the options permit a command to replace the expiry
// `current` by `next`. If current is 0, the key does not expire. GT and LT then
// treat its expiry as infinitely late.
func (o expireOptions) allow(current, next int64) bool {
	switch {
	case o.nx && current != 0, o.xx && current == 0:
		return false
	case o.gt && (current == 0 || next <= current):
		return false
	case o.lt && current != 0 && next >= current:
		return false
	}
	return true
}

// expiryMillis converts n, in units of unitMillis, to a Unix time in
// milliseconds. If relative is true, n is a duration from nowMillis. ok is
// false if the result does not fit in 64 bits.
func expiryMillis(n, unitMillis, nowMillis int64, relative bool) (at int64, ok bool) {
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

func expire(c *Context, unitMillis int64, relative bool) {
	options, ok := c.expireOptions(c.Args[3:])
	if !ok {
		return
	}
	n, ok := c.IntArg(2)
	if !ok {
		return
	}
	at, ok := expiryMillis(n, unitMillis, c.NowMillis, relative)
	if !ok {
		c.Errorf("ERR invalid expire time in '%s' command", c.Command.Name)
		return
	}
	key := c.Args[1]
	t := c.TableOf(key)
	if e, found := t.Peek(key); !found || !options.allow(e.ExpireAtMillis, at) {
		c.Int(0)
		return
	}
	c.setExpiry(key, at, c.Args[3:]...)
	c.Int(1)
}

// setExpiry sets the expiry of an existing key. If atMillis has passed, it
// deletes the key. options holds the command's trailing arguments, which are
// copied to the recorded PEXPIREAT.
func (c *Context) setExpiry(key []byte, atMillis int64, options ...[]byte) {
	t := c.TableOf(key)
	if c.due(atMillis) {
		t.Delete(key)
		c.Effect("DEL", key)
		return
	}
	t.SetExpiry(key, atMillis)
	if c.recording() {
		c.Effect("PEXPIREAT", append([][]byte{key, strconv.AppendInt(nil, atMillis, 10)}, options...)...)
	}
}

// due reports whether a key that expires at atMillis must be deleted at once.
// An Applier does not delete it, since its stream contains a DEL.
func (c *Context) due(atMillis int64) bool { return atMillis <= c.NowMillis && !c.trusted }

// TTL and similar commands reply with these numbers if the key does not exist,
// or has no expiry.
const (
	ttlNoKey    = -2
	ttlNoExpiry = -1
)

func replyTTL(c *Context, unitMillis int64, relative bool) {
	key := c.Args[1]
	e, found := c.TableOf(key).Peek(key)
	c.countLookup(found)
	switch {
	case !found:
		c.Int(ttlNoKey)
	case e.ExpireAtMillis == 0:
		c.Int(ttlNoExpiry)
	case relative:
		c.Int(rounded(max(0, e.ExpireAtMillis-c.NowMillis), unitMillis))
	default:
		c.Int(rounded(e.ExpireAtMillis, unitMillis))
	}
}

// rounded converts milliseconds to units of unitMillis. It rounds to the
// nearest unit, rounding halves up.
func rounded(millis, unitMillis int64) int64 {
	units, rest := millis/unitMillis, millis%unitMillis
	if 2*rest >= unitMillis {
		units++
	}
	return units
}

func persist(c *Context) {
	c.oneOrZero(c.persist(c.Args[1]))
}

// persist removes the expiry of a key. It returns false if the key does not
// exist or has no expiry.
func (c *Context) persist(key []byte) bool {
	t := c.TableOf(key)
	if e, found := t.Peek(key); !found || e.ExpireAtMillis == 0 {
		return false
	}
	t.SetExpiry(key, 0)
	c.Effect("PERSIST", key)
	return true
}
