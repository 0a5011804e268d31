package datatypes

import (
	"cmp"
	"slices"

	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// setAlgebraCommands returns the set commands that use several sets, such as
// SINTER.
func setAlgebraCommands() []handler.Command {
	reads := func(name string, reply func(*handler.Call, []store.Entry)) handler.Command {
		return handler.Command{Name: name, Arity: -2, Flags: readOnly, First: 1, Last: -1, KeySpec: "RO ACCESS",
			Run: func(c *handler.Call) { replySets(c, reply) }}
	}
	stores := func(name, spec string, operation setOperation) handler.Command {
		return handler.Command{Name: name, Arity: -3, Flags: write | denyOOM, First: 1, Last: -1, KeySpec: spec + "|RO ACCESS",
			Run: func(c *handler.Call) { storeSets(c, operation) }}
	}
	return []handler.Command{
		{Name: "smove", Arity: 4, Flags: write | fast, First: 1, Last: 2, KeySpec: "RW ACCESS DELETE|RW INSERT", Run: sMove},
		reads("sinter", replyEach(eachCommon)), reads("sunion", replyUnion), reads("sdiff", replyEach(eachOnlyInFirst)),
		stores("sinterstore", "RW UPDATE", intersection), stores("sunionstore", "OW UPDATE", union),
		stores("sdiffstore", "OW UPDATE", difference),
		{Name: "sintercard", Arity: -3, Flags: readOnly | movableKeys, Keys: handler.CountedKeys(1, 1), KeySpec: "RO ACCESS",
			Run: sInterCard},
	}
}

func sMove(c *handler.Call) {
	from := c.Args[1]
	to := c.Args[2]
	member := c.Args[3:]
	_, found, ok := lookupCollection(c, from, store.Set)
	if !ok {
		return
	}
	if !found {
		c.Int(0)
		return
	}
	if _, _, ok := lookupCollection(c, to, store.Set); !ok {
		return
	}
	// Look up the source again. If the second key had expired, looking it up
	// has changed the table, and the first result is no longer valid.
	source, _ := c.TableOf(from).Peek(from)
	if string(from) == string(to) {
		c.OneOrZero(setHas(&source, member[0]))
		return
	}
	moved := removeMembers(c, from, source, member)
	if moved > 0 {
		destination, _ := c.TableOf(to).Peek(to)
		addMembers(c, to, &destination, member)
	}
	c.Int(moved)
}

// lookupSets looks up several sets. If a key does not exist, the type of its entry is
// None. If a key has another type, ok is false, and lookupSets has replied with an
// error.
func lookupSets(c *handler.Call, keys [][]byte) (sets []store.Entry, ok bool) {
	sets = make([]store.Entry, len(keys))
	expired := false
	for i, key := range keys {
		before := c.TableOf(key).Len()
		if sets[i], _, ok = lookupCollection(c, key, store.Set); !ok {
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

// replySets looks up the sets whose keys are the arguments, and lets reply combine them.
func replySets(c *handler.Call, reply func(*handler.Call, []store.Entry)) {
	switch sets, ok := lookupSets(c, c.Args[1:]); {
	case !ok:
	case len(sets) == 1:
		replyMembers(c, sets[0])
	default:
		reply(c, sets)
	}
}

// replyEach returns a function that replies with the members that each visits. None is
// visited twice, so they need no set.
func replyEach(each func([]store.Entry, func(member []byte) bool)) func(*handler.Call, []store.Entry) {
	return func(c *handler.Call, sets []store.Entry) {
		members, count := c.Pack[:0], 0
		each(sets, func(member []byte) bool {
			members = resp.AppendBulk(members, member)
			count++
			return c.Fits(len(members))
		})
		c.Set(count)
		c.Encoded(members)
		c.RecyclePack(members)
	}
}

func replyUnion(c *handler.Call, sets []store.Entry) {
	b := buildSet(c, store.Entry{})
	union(sets, &b)
	c.RecyclePack(b.pack)
	replyMembers(c, b.entry())
}

// storeSets stores the result of an operation in the first key. The other
// arguments are the keys of the sets. The result has no expiry.
func storeSets(c *handler.Call, operation setOperation) {
	sets, ok := lookupSets(c, c.Args[2:])
	if !ok {
		return
	}
	b := buildSet(c, store.Entry{})
	operation(sets, &b)
	c.Int(int64(setLen(b.entry())))
	storeSet(c, c.Args[1], store.Entry{}, &b)
}

// eachCommon calls visit for each member that is in all sets, until visit
// returns false.
func eachCommon(sets []store.Entry, visit func(member []byte) bool) {
	slices.SortStableFunc(sets, func(a, b store.Entry) int { return cmp.Compare(setLen(a), setLen(b)) })
	EachElement(sets[0], func(member []byte) bool {
		for _, other := range sets[1:] {
			if !setHas(&other, member) {
				return true
			}
		}
		return visit(member)
	})
}

// eachOnlyInFirst calls visit for each member of the first set that is in no other,
// until visit returns false.
func eachOnlyInFirst(sets []store.Entry, visit func(member []byte) bool) {
	EachElement(sets[0], func(member []byte) bool {
		return slices.ContainsFunc(sets[1:], func(set store.Entry) bool { return setHas(&set, member) }) || visit(member)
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
		EachElement(set, func(member []byte) bool {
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
	if lookups/2 > removals {
		union(sets[:1], out)
		for _, set := range sets[1:] {
			EachElement(set, func(member []byte) bool {
				out.remove(member)
				return true
			})
		}
		return
	}
	eachOnlyInFirst(sets, func(member []byte) bool {
		out.add(member)
		return true
	})
}

func sInterCard(c *handler.Call) {
	n, ok := c.ValidInt(1, 1, handler.NoLimit, handler.ErrNumKeys)
	if !ok {
		return
	}
	if n > int64(len(c.Args)-2) {
		c.Error("ERR Number of keys can't be greater than number of args")
		return
	}
	limit := int64(0)
	for at := 2 + int(n); at < len(c.Args); at += 2 {
		if !handler.IsWord(c.Args[at], "limit") || at+1 == len(c.Args) {
			c.Error(handler.ErrSyntax)
			return
		}
		if limit, ok = c.ValidInt(at+1, 0, handler.NoLimit, handler.ErrNegativeLimit); !ok {
			return
		}
	}
	sets, ok := lookupSets(c, c.Args[2:2+n])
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
