package command

import (
	"cmp"
	"slices"

	"slotbench/server/store"
)

// setAlgebraCommands returns the set commands that use several sets, such as
// SINTER.
func setAlgebraCommands() []Command {
	reads := func(name string, operation setOperation, distinct bool) Command {
		return Command{Name: name, Arity: -2, Flags: ReadOnly, First: 1, Last: -1, KeySpec: "RO ACCESS",
			Run: func(c *Context) { c.replySets(operation, distinct) }}
	}
	stores := func(name, spec string, operation setOperation) Command {
		return Command{Name: name, Arity: -3, Flags: Write | DenyOOM, First: 1, Last: -1, KeySpec: spec + "|RO ACCESS",
			Run: func(c *Context) { c.storeSets(operation) }}
	}
	return []Command{
		{Name: "smove", Arity: 4, Flags: Write | Fast, First: 1, Last: 2, KeySpec: "RW ACCESS DELETE|RW INSERT", Run: sMove},
		reads("sinter", intersection, true), reads("sunion", union, false), reads("sdiff", difference, true),
		stores("sinterstore", "RW UPDATE", intersection), stores("sunionstore", "OW UPDATE", union), stores("sdiffstore", "OW UPDATE", difference),
		{Name: "sintercard", Arity: -3, Flags: ReadOnly | MovableKeys, Keys: countedKeys(1, 1), KeySpec: "RO ACCESS", Run: sInterCard},
	}
}

func sMove(c *Context) {
	from, to, member := c.Args[1], c.Args[2], c.Args[3:]
	_, found, ok := c.collection(from, store.Set)
	if !ok {
		return
	}
	if !found {
		c.Int(0)
		return
	}
	if _, _, ok := c.collection(to, store.Set); !ok {
		return
	}
	// Look up the source again. If the second key had expired, looking it up
	// has changed the table, and the first result is no longer valid.
	source, _ := c.TableOf(from).Peek(from)
	if string(from) == string(to) {
		c.oneOrZero(setHas(source, member[0]))
		return
	}
	moved := c.removeMembers(from, source, member)
	if moved > 0 {
		destination, _ := c.TableOf(to).Peek(to)
		c.addMembers(to, destination, member)
	}
	c.Int(moved)
}

// sets looks up several sets. If a key does not exist, the type of its entry is
// None. If a key has another type, ok is false, and c.sets has replied with an
// error.
func (c *Context) sets(keys [][]byte) (sets []store.Entry, ok bool) {
	sets = make([]store.Entry, len(keys))
	expired := false
	for i, key := range keys {
		before := c.TableOf(key).Len()
		if sets[i], _, ok = c.collection(key, store.Set); !ok {
			return nil, false
		}
		expired = expired || c.TableOf(key).Len() != before
	}
	for i, key := range keys {
		if expired { // deleting an expired key has changed the table, so look up all keys again
			sets[i], _ = c.TableOf(key).Peek(key)
		}
	}
	return sets, true
}

// setOperation computes the union, intersection or difference of sets, and adds
// its members to out.
type setOperation func(sets []store.Entry, out *setBuild)

// replySets replies with the result of an operation. The arguments are the keys
// of the sets. If `distinct` is true, the operation never adds a member twice.
func (c *Context) replySets(operation setOperation, distinct bool) {
	sets, ok := c.sets(c.Args[1:])
	if !ok {
		return
	}
	if len(sets) == 1 {
		c.members(sets[0])
		return
	}
	b := c.buildSet(store.Entry{})
	b.reply = distinct
	operation(sets, &b)
	c.recyclePack(b.pack)
	if distinct {
		c.Set(b.replied)
		c.Out = append(c.Out, b.pack...)
		return
	}
	c.members(b.entry())
}

// storeSets stores the result of an operation in the first key. The other
// arguments are the keys of the sets. The result has no expiry.
func (c *Context) storeSets(operation setOperation) {
	sets, ok := c.sets(c.Args[2:])
	if !ok {
		return
	}
	b := c.buildSet(store.Entry{})
	operation(sets, &b)
	c.Int(int64(setLen(b.entry())))
	c.storeSet(c.Args[1], store.Entry{}, &b)
}

// eachCommon calls visit for each member that is in all sets, until visit
// returns false.
func eachCommon(sets []store.Entry, visit func(member []byte) bool) {
	slices.SortStableFunc(sets, func(a, b store.Entry) int { return cmp.Compare(setLen(a), setLen(b)) })
	eachElement(sets[0], func(member []byte) bool {
		for _, other := range sets[1:] {
			if !setHas(other, member) {
				return true
			}
		}
		return visit(member)
	})
}

func intersection(sets []store.Entry, out *setBuild) {
	eachCommon(sets, func(member []byte) bool {
		out.add(member)
		return true
	})
}

func union(sets []store.Entry, out *setBuild) {
	for _, set := range sets {
		eachElement(set, func(member []byte) bool {
			out.add(member)
			return true
		})
	}
}

// difference looks up each member of the first set in the others. If the first
// set is much larger, it instead copies that set and removes the members of the
// others. The two methods can produce different encodings, so the choice
// between them follows Redis's rule.
func difference(sets []store.Entry, out *setBuild) {
	lookups, removals := 0, 0
	for _, set := range sets {
		if set.Type != store.None {
			lookups += setLen(sets[0])
			removals += setLen(set)
		}
	}
	if lookups/2 > removals && !out.reply {
		union(sets[:1], out)
		for _, set := range sets[1:] {
			eachElement(set, func(member []byte) bool {
				out.remove(member)
				return true
			})
		}
		return
	}
	eachElement(sets[0], func(member []byte) bool {
		if !slices.ContainsFunc(sets[1:], func(set store.Entry) bool { return setHas(set, member) }) {
			out.add(member)
		}
		return true
	})
}

func sInterCard(c *Context) {
	n, ok := c.validInt(1, 1, noLimit, errNumKeys)
	if !ok {
		return
	}
	if n > int64(len(c.Args)-2) {
		c.Error("ERR Number of keys can't be greater than number of args")
		return
	}
	limit := int64(0)
	for at := 2 + int(n); at < len(c.Args); at += 2 {
		if !isWord(c.Args[at], "limit") || at+1 == len(c.Args) {
			c.Error(errSyntax)
			return
		}
		if limit, ok = c.validInt(at+1, 0, noLimit, errNegativeLimit); !ok {
			return
		}
	}
	sets, ok := c.sets(c.Args[2 : 2+n])
	if !ok {
		return
	}
	common := int64(0)
	eachCommon(sets, func([]byte) bool {
		common++
		return common != limit
	})
	c.Int(common)
}
