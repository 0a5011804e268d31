package command

import (
	"math"
	"slices"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// genericCommands returns the commands for keys of any type.
func genericCommands() []Command {
	return []Command{
		{Name: "del", Arity: -2, Flags: Write, First: 1, Last: -1, KeySpec: "RM DELETE", Run: func(c *Context) { c.del(false) }},
		{Name: "unlink", Arity: -2, Flags: Write | Fast, First: 1, Last: -1, KeySpec: "RM DELETE", Run: func(c *Context) { c.del(true) }},
		{Name: "exists", Arity: -2, Flags: ReadOnly | Fast, First: 1, Last: -1, KeySpec: "RO", Run: exists},
		{Name: "touch", Arity: -2, Flags: ReadOnly | Fast, First: 1, Last: -1, KeySpec: "RO", Run: touch},
		{Name: "type", Arity: 2, Flags: ReadOnly | Fast, First: 1, KeySpec: "RO", Run: typeOf},
		{Name: "rename", Arity: 3, Flags: Write, First: 1, Last: 2, KeySpec: "RW ACCESS DELETE|OW UPDATE", Run: rename},
		{Name: "renamenx", Arity: 3, Flags: Write | Fast, First: 1, Last: 2, KeySpec: "RW ACCESS DELETE|OW INSERT", Run: renameNX},
		{Name: "copy", Arity: -3, Flags: Write | DenyOOM, First: 1, Last: 2, KeySpec: "RO ACCESS|OW UPDATE", Run: copyKey},
		{Name: "move", Arity: 3, Flags: Write | Fast, First: 1, KeySpec: "RW ACCESS UPDATE", Run: move},
		{Name: "randomkey", Arity: 1, Flags: ReadOnly | AllSlots, Run: randomKey},
	}
}

// del deletes keys for DEL and UNLINK. The store frees large values later in
// both cases. As in Redis, only UNLINK counts them as lazyfreed_objects.
func (c *Context) del(unlinks bool) {
	n := int64(0)
	for _, key := range c.Args[1:] {
		table, large := c.TableOf(key), false
		if unlinks {
			e, _ := table.Peek(key)
			large = freedLazily(e.Object)
		}
		if table.Delete(key) {
			n++
		}
		if large {
			c.vitals.unlinked.Add(1)
		}
	}
	c.Int(n)
}

func exists(c *Context) {
	n := int64(0)
	for _, key := range c.Args[1:] {
		_, found := c.TableOf(key).Peek(key)
		c.countLookup(found)
		n += int64(handler.BoolToInt(found))
	}
	c.Int(n)
}

func touch(c *Context) {
	n := int64(0)
	for _, key := range c.Args[1:] {
		if _, found := c.Lookup(key); found {
			n++
		}
	}
	c.Int(n)
}

func typeOf(c *Context) {
	e, found := c.TableOf(c.Args[1]).Peek(c.Args[1])
	c.countLookup(found)
	c.Simple(e.Type.String())
}

func rename(c *Context) {
	from, to := c.Args[1], c.Args[2]
	e, found := c.TableOf(from).Peek(from)
	switch {
	case !found:
		c.Error(handler.ErrNoKey)
	case string(from) == string(to):
		c.OK()
	default:
		c.moveEntry(from, to, e)
		c.OK()
	}
}

func renameNX(c *Context) {
	from, to := c.Args[1], c.Args[2]
	e, found := c.TableOf(from).Peek(from)
	if !found {
		c.Error(handler.ErrNoKey)
		return
	}
	if _, taken := c.TableOf(to).Peek(to); taken {
		c.Int(0)
		return
	}
	c.moveEntry(from, to, e)
	c.Int(1)
}

// moveEntry renames a key. e is the entry of the old key. A value stored as an
// object is not copied, however large it is.
func (c *Context) moveEntry(from, to []byte, e store.Entry) {
	e.Value = slices.Clone(e.Value)
	frequency, _ := c.TableOf(from).Frequency(from)
	c.TableOf(from).Delete(from)
	c.TableOf(to).Set(to, e)
	c.TableOf(to).SetFrequency(to, frequency)
}

const (
	errSameObjects = "ERR source and destination objects are the same"
	errDBIndex     = "ERR DB index is out of range"
)

func copyKey(c *Context) {
	from, to := c.Args[1], c.Args[2]
	db, replace := int64(0), false
	for at := 3; at < len(c.Args); at++ {
		switch {
		case handler.IsWord(c.Args[at], "replace"):
			replace = true
		case handler.IsWord(c.Args[at], "db") && at+1 < len(c.Args):
			at++
			var ok bool
			if db, ok = c.dbArg(at); !ok {
				return
			}
			if db != 0 && c.Router == nil {
				c.Error(errDBIndex)
				return
			}
		default:
			c.Error(handler.ErrSyntax)
			return
		}
	}
	if db != 0 {
		c.Error("ERR Copying to another database is not allowed in cluster mode")
		return
	}
	if string(from) == string(to) {
		c.Error(errSameObjects)
		return
	}
	e, found := c.TableOf(from).Get(from)
	if !found {
		c.Int(0)
		return
	}
	if _, taken := c.TableOf(to).Peek(to); taken && !replace {
		c.Int(0)
		return
	}
	if e.Object != nil {
		e.Object = value.CloneObject(e.Object)
	}
	e.Value = slices.Clone(e.Value)
	c.TableOf(to).Set(to, e)
	c.Int(1)
}

// dbArg parses an argument that must be the number of a database. If ok is
// false, dbArg has replied with an error.
func (c *Context) dbArg(at int) (n int64, ok bool) {
	return c.IntBetween(at, math.MinInt32, math.MaxInt32, "ERR value is out of range, value must between -2147483648 and 2147483647")
}

func move(c *Context) {
	if c.Router != nil {
		c.Error("ERR MOVE is not allowed in cluster mode")
		return
	}
	db, ok := c.dbArg(2)
	switch {
	case !ok:
	case db != 0:
		c.Error(errDBIndex)
	default:
		c.Error(errSameObjects)
	}
}

// RANDOMKEY tries at most randomTries keys to find one that is not hidden from
// clients.
const randomTries = 100

func randomKey(c *Context) {
	for range randomTries {
		shown := false
		found := store.Random(c.Store, c.NowMillis, c.Random, func(key []byte) {
			if !c.arrivals.hides(c.Store.Count().Of(key)) {
				c.Bulk(key)
				shown = true
			}
		})
		if shown {
			return
		}
		if !found {
			break
		}
	}
	c.Null()
}

// Redis frees an unlinked value in the background if it consists of more than
// lazyParts allocations. Otherwise, Redis frees it at once.
const lazyParts = 64

// freedLazily reports whether Redis would free a value in the background after
// UNLINK.
func freedLazily(o store.Object) bool {
	parts := 0
	switch o := o.(type) {
	case nil:
	case *value.List:
		parts = o.Nodes()
	case *value.Stream:
		if groups := o.Groups(); len(groups) > 0 {
			parts = len(groups) * (1 + groups[0].Pending())
		}
		if parts+o.Nodes() > lazyParts {
			return true
		}
		parts += int(o.RadixNodes())
	default:
		parts = handler.Elements(store.Entry{Object: o})
	}
	return parts > lazyParts
}
