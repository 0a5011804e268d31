package command

import (
	"slotbench/server/internal/command/handler"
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
	options := []handler.Option{
		{Word: "nx", On: &o.nx},
		{Word: "xx", On: &o.xx},
		{Word: "gt", On: &o.gt},
		{Word: "lt", On: &o.lt},
	}
	for _, arg := range args {
		if !handler.SetOption(arg, options...) {
			c.Errorf("ERR Unsupported option %s", handler.Excerpt(arg))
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

func expire(c *Context, unitMillis int64, relative bool) {
	options, ok := c.expireOptions(c.Args[3:])
	if !ok {
		return
	}
	n, ok := c.IntArg(2)
	if !ok {
		return
	}
	at, ok := handler.ExpiryMillis(n, unitMillis, c.NowMillis, relative)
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
	c.SetExpiry(key, at, c.Args[3:]...)
	c.Int(1)
}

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
	c.OneOrZero(c.Persist(c.Args[1]))
}
