package aof

import (
	"cmp"
	"math"

	"slotbench/internal/redis/resp"
)

// The passing of time removes no key: when one expires, the log has a DEL.
var expiryCommands = map[string]handler{
	"EXPIRE":    {3, expire(inSeconds)},
	"PEXPIRE":   {3, expire(inMillis)},
	"EXPIREAT":  {3, expire(unixSeconds)},
	"PEXPIREAT": {3, expire(unixMillis)},
	"PERSIST":   {2, func(s *Keyspace, c *Command) { s.setExpiry(c.Args[1], never) }},
	"GETEX":     {3, func(s *Keyspace, c *Command) { s.setExpiry(c.Args[1], s.expiryOption(c, 1, 2)) }},

	"HEXPIRE":    {6, expireFields(inSeconds)},
	"HPEXPIRE":   {6, expireFields(inMillis)},
	"HEXPIREAT":  {6, expireFields(unixSeconds)},
	"HPEXPIREAT": {6, expireFields(unixMillis)},
	"HPERSIST":   {5, expireFields(never)},
	"HGETEX":     {1, nothing}, // servers log one of the above
}

// expiry is a Unix time in milliseconds, as servers log it. A negative one is a time to
// live, as in a script for redis-cli --pipe, and counts from the end of the log.
type expiry int64

const never expiry = 0

// The units of a command's argument.
const (
	unixSeconds expiry = 1000
	unixMillis  expiry = 1
	inSeconds   expiry = -1000
	inMillis    expiry = -1
)

var expiryOptions = []struct {
	word string
	unit expiry
}{{"PXAT", unixMillis}, {"EXAT", unixSeconds}, {"PX", inMillis}, {"EX", inSeconds}}

// at returns the Unix time in milliseconds, or 0 for never.
func (e expiry) at(endMillis int64) int64 {
	if e < 0 {
		return endMillis - int64(e)
	}
	return int64(e)
}

// expiry returns an argument in a unit, or never unless it is a positive number.
func (c *Command) expiry(i int, unit expiry) expiry {
	n, _ := resp.ParseInt(c.Args[i])
	return min(expiry(max(n, 0)), math.MaxInt64/2/unixSeconds) * unit
}

// expiryOption returns the expiry that the options in c.Args[from:] give the key c.Args[name].
func (s *Keyspace) expiryOption(c *Command, name, from int) expiry {
	for _, o := range expiryOptions {
		if at := c.option(from, o.word); at > 0 && at+1 < len(c.Args) {
			return c.expiry(at+1, o.unit)
		}
	}
	if c.option(from, "KEEPTTL") > 0 {
		k, _ := s.find(c.Args[name])
		return k.expiry
	}
	return never
}

// expire returns the handler of EXPIRE or a variant. Its conditions held, or it would
// not have been logged.
func expire(unit expiry) func(*Keyspace, *Command) {
	return func(s *Keyspace, c *Command) {
		if e := c.expiry(2, unit); e != never {
			s.setExpiry(c.Args[1], e)
		} else {
			s.remove(s.selected, c.Args[1])
		}
	}
}

func (s *Keyspace) setExpiry(name []byte, e expiry) {
	if k, there := s.find(name); there {
		k.expiry = e
		s.put(s.selected, name, k)
	}
}

// expireFields returns the handler of HEXPIRE key time … FIELDS count field …, or a variant.
func expireFields(unit expiry) func(*Keyspace, *Command) {
	return func(s *Keyspace, c *Command) {
		h := s.collection(c.Args[1])
		for i := c.option(2, "FIELDS") + 2; i < len(c.Args); i++ {
			h.expireField(c.Args[i], c.expiry(2, unit))
		}
	}
}

func (c *collection) expireField(name []byte, e expiry) {
	switch {
	case e == never:
		delete(c.expiries, string(name))
	case !c.contains(name):
	case c.expiries == nil:
		c.expiries = map[string]expiry{string(name): e}
	default:
		c.expiries[string(name)] = e
	}
}

// end is like rdb.Entry.EndMillis: a hash whose fields all expire ends with the last.
func (k *key) end(logEndMillis int64) int64 {
	own, last := k.expiry.at(logEndMillis), int64(0)
	if c := k.value; c != nil && len(c.expiries) == len(c.members) {
		for _, e := range c.expiries {
			last = max(last, e.at(logEndMillis))
		}
	}
	return cmp.Or(min(own, last), own, last)
}
