package datatypes

import (
	"strconv"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// setCommands returns the set commands. A small set is stored as an intset or a
// listpack. A large set is stored as a value.Set.
func setCommands() []handler.Command {
	return append([]handler.Command{
		{Name: "sadd", Arity: -3, Flags: write | denyOOM | fast, First: 1, Element: 2, KeySpec: "RW INSERT", Run: sAdd},
		{Name: "srem", Arity: -3, Flags: write | fast, First: 1, Element: 2, KeySpec: "RW DELETE", Run: sRem},
		{Name: "sismember", Arity: 3, Flags: readOnly | fast, First: 1, Element: 2, KeySpec: "RO", Run: sIsMember},
		{Name: "smismember", Arity: -3, Flags: readOnly | fast, First: 1, Element: 2, KeySpec: "RO ACCESS", Run: sMIsMember},
		{Name: "scard", Arity: 2, Flags: readOnly | fast, First: 1, KeySpec: "RO", Run: sCard},
		{Name: "smembers", Arity: 2, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: sMembers},
		{Name: "spop", Arity: -2, Flags: write | fast, First: 1, KeySpec: "RW ACCESS DELETE", Run: sPop},
		{Name: "srandmember", Arity: -2, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: sRandMember},
		{Name: "sscan", Arity: -3, Flags: readOnly, First: 1, KeySpec: "RO ACCESS",
			Run: func(c *handler.Call) { scanCollection(c, store.Set) }},
	}, setAlgebraCommands()...)
}

func sAdd(c *handler.Call) {
	key, members := c.Args[1], c.Args[2:]
	if e, ok := loadCollection(c, key, store.Set); ok {
		c.Int(addMembers(c, key, e, members))
	}
}

// addMembers adds members to a set, and returns the number of new ones. e is
// the entry of the key, which may not exist yet.
func addMembers(c *handler.Call, key []byte, e *store.Entry, members [][]byte) (added int64) {
	if set, large := e.Object.(*value.Set); large {
		for _, member := range members {
			if set.Add(member) {
				added++
			}
		}
		finishChange(c.TableOf(key), key, added > 0, false)
		return added
	}
	for len(members) > 0 && setHas(e, members[0]) {
		members = members[1:]
	}
	if len(members) == 0 {
		return 0
	}
	if len(members) == 1 && addInPlace(c, key, e, members[0]) {
		return 1
	}
	b := buildSet(c, *e)
	if e.Type == store.None {
		b.chooseForm(len(members), members[0])
	}
	for _, member := range members {
		if b.add(member) {
			added++
		}
	}
	storeSet(c, key, *e, &b)
	return added
}

// addInPlace adds a member that is not yet in the set. It returns false if this
// cannot be done in place: the set must be created, or needs another encoding.
func addInPlace(c *handler.Call, key []byte, e *store.Entry, member []byte) bool {
	limits := c.Host.Limits()
	switch {
	case e.Type == store.None:
		return false
	case e.Form == store.Intset:
		n, isInt := handler.ParseInt(member)
		if !isInt || value.IntsetLen(e.Value) >= limits.SetIntsetEntries {
			return false
		}
		grown := value.IntsetGrown(e.Value, n)
		value.IntsetInsert(c.TableOf(key).Resize(key, grown, store.Intset), n)
	case len(member) > limits.SetValueBytes || listpack.Len(e.Value) >= limits.SetEntries:
		return false
	default:
		before := len(e.Value)
		edit := listpack.Splice(e.Value, listpack.End(e.Value), 0, member)
		edit.Apply(c.TableOf(key).Resize(key, before+edit.Grow(), store.Plain), before)
	}
	return true
}

func sRem(c *handler.Call) {
	key := c.Args[1]
	if e, _, ok := lookupCollection(c, key, store.Set); ok {
		c.Int(removeMembers(c, key, e, c.Args[2:]))
	}
}

// removeMembers removes members from a set, and returns how many it removed.
// It deletes the key if the set is then empty.
func removeMembers(c *handler.Call, key []byte, e store.Entry, members [][]byte) (removed int64) {
	if set, large := e.Object.(*value.Set); large {
		for _, member := range members {
			if set.Remove(member) {
				removed++
			}
		}
		finishChange(c.TableOf(key), key, removed > 0, set.Len() == 0)
		return removed
	}
	for len(members) > 0 && !setHas(&e, members[0]) {
		members = members[1:]
	}
	if len(members) == 0 {
		return 0
	}
	b := buildSet(c, e)
	for _, member := range members {
		if b.remove(member) {
			removed++
		}
	}
	storeSet(c, key, e, &b)
	return removed
}

func sIsMember(c *handler.Call) {
	if e, ok := loadCollection(c, c.Args[1], store.Set); ok {
		c.OneOrZero(setHas(e, c.Args[2]))
	}
}

func sMIsMember(c *handler.Call) {
	e, _, ok := lookupCollection(c, c.Args[1], store.Set)
	if !ok {
		return
	}
	c.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		c.OneOrZero(setHas(&e, member))
	}
}

func sCard(c *handler.Call) {
	if e, _, ok := lookupCollection(c, c.Args[1], store.Set); ok {
		c.Int(int64(setLen(e)))
	}
}

func sMembers(c *handler.Call) {
	if e, _, ok := lookupCollection(c, c.Args[1], store.Set); ok {
		replyMembers(c, e)
	}
}

// replyMembers replies with all members of a set.
func replyMembers(c *handler.Call, e store.Entry) {
	c.Set(setLen(e))
	switch {
	case e.Object != nil:
		e.Object.(*value.Set).Each(func(member []byte) bool {
			c.Bulk(member)
			return true
		})
	case len(e.Value) == 0:
	case e.Form == store.Intset:
		for i := range value.IntsetLen(e.Value) {
			c.Bulk(strconv.AppendInt(c.Scratch[:0], value.IntsetAt(e.Value, i), 10))
		}
	default:
		for at := listpack.First; at < listpack.End(e.Value); {
			var v listpack.Value
			v, at = listpack.Read(e.Value, at)
			replyElement(c, v)
		}
	}
}

func sPop(c *handler.Call) {
	key := c.Args[1]
	count, ok := popCount(c)
	if !ok {
		return
	}
	e, found, ok := lookupCollection(c, key, store.Set)
	if !ok {
		return
	}
	n := int(min(count, int64(setLen(e))))
	switch {
	case len(c.Args) == 3 && n == setLen(e):
		replyMembers(c, e)
	case len(c.Args) == 3:
		c.Set(n)
	case !found:
		c.Null()
	}
	if n > 0 {
		popMembers(c, key, e, n)
	}
}

// popMembers removes n random members from a set, and replies with them. There
// is one exception: if the client has given a count and all members are
// removed, the caller has already replied.
func popMembers(c *handler.Call, key []byte, e store.Entry, n int) {
	pop := func(member []byte) bool {
		c.Bulk(member)
		c.Effect("SREM", key, member)
		return true
	}
	if n == setLen(e) {
		if len(c.Args) == 2 {
			EachElement(e, pop)
		} else {
			c.Effect("DEL", key)
		}
		c.TableOf(key).Delete(key)
		return
	}
	if set, large := e.Object.(*value.Set); large {
		for range n {
			member := set.Random(c.Random())
			pop(member)
			set.Remove(member)
		}
		c.TableOf(key).Changed(key)
		return
	}
	b := buildSet(c, e)
	for left := setLen(e); n > 0; left, n = left-1, n-1 {
		i := int(c.Random() % uint64(left))
		if b.form == store.Intset {
			pop(strconv.AppendInt(c.Scratch[:0], value.IntsetAt(b.pack, i), 10))
			b.pack = value.IntsetCut(b.pack, i)
			continue
		}
		at := listpack.Seek(b.pack, i)
		v, _ := listpack.Read(b.pack, at)
		pop(v.Bytes(c.Scratch[:]))
		b.pack = repack(b.pack, at, 1)
	}
	storeSet(c, key, e, &b)
}
