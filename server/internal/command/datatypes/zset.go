package datatypes

import (
	"slices"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// sortedSetCommands returns the sorted set commands. A small sorted set is
// "packed": it is stored as a listpack, in which each member is followed by its
// score. A large one is stored as a value.SortedSet. In both, the members are
// ordered by score, and members with the same score by their bytes.
//
// The handlers and their helper functions are in these files:
//   - zset_add: adding and removing members
//   - zset_read: reading single members, and writing members to the reply
//   - zset_range: reading and removing ranges of members
//   - zset_pop: removing the first or the last members
//   - zset_merge: combining several sets
//   - zset_score: parsing scores and the bounds of ranges
//   - zset_packed: reading and changing small sets
func sortedSetCommands() []handler.Command {
	return slices.Concat([]handler.Command{
		{Name: "zadd", Arity: -4, Flags: write | denyOOM | fast, First: 1, Element: 3, KeySpec: "RW UPDATE", Run: zAdd},
		{Name: "zincrby", Arity: 4, Flags: write | denyOOM | fast, First: 1, Element: 3, KeySpec: "RW ACCESS UPDATE", Run: zIncrBy},
		{Name: "zrem", Arity: -3, Flags: write | fast, First: 1, Element: 2, KeySpec: "RW DELETE", Run: zRem},
		{Name: "zcard", Arity: 2, Flags: readOnly | fast, First: 1, KeySpec: "RO", Run: zCard},
		{Name: "zscore", Arity: 3, Flags: readOnly | fast, First: 1, Element: 2, KeySpec: "RO ACCESS", Run: zScore},
		{Name: "zmscore", Arity: -3, Flags: readOnly | fast, First: 1, Element: 2, KeySpec: "RO ACCESS", Run: zMScore},
		{Name: "zrank", Arity: 3, Flags: readOnly | fast, First: 1, Element: 2, KeySpec: "RO ACCESS",
			Run: func(c *handler.Call) { zRank(c, false) }},
		{Name: "zrevrank", Arity: 3, Flags: readOnly | fast, First: 1, Element: 2, KeySpec: "RO ACCESS",
			Run: func(c *handler.Call) { zRank(c, true) }},
		{Name: "zrandmember", Arity: -2, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: zRandMember},
		{Name: "zscan", Arity: -3, Flags: readOnly, First: 1, KeySpec: "RO ACCESS",
			Run: func(c *handler.Call) { scanCollection(c, store.SortedSet) }},
		{Name: "zpopmin", Arity: -2, Flags: write | fast, First: 1, KeySpec: "RW ACCESS DELETE",
			Run: func(c *handler.Call) { zPop(c, false) }},
		{Name: "zpopmax", Arity: -2, Flags: write | fast, First: 1, KeySpec: "RW ACCESS DELETE",
			Run: func(c *handler.Call) { zPop(c, true) }},
	}, sortedSetRangeRows(), sortedSetMultiKeyRows())
}

// zset is the sorted set of a key. If the key does not exist, both packed and
// large are nil.
type zset struct {
	table          store.Table
	key            []byte
	packed         []byte // listpack, valid until the table changes
	large          *value.SortedSet
	expireAtMillis int64
}

// lookupSortedSet looks up the sorted set of a key. If the key has another type, ok is
// false, and lookupSortedSet has replied with an error.
func lookupSortedSet(c *handler.Call, key []byte) (z zset, ok bool) {
	e, ok := loadCollection(c, key, store.SortedSet)
	if !ok {
		return z, false
	}
	z.packed = e.Value
	z.large, _ = e.Object.(*value.SortedSet)
	z.expireAtMillis = e.ExpireAtMillis
	z.table, z.key = c.TableOf(key), key
	return z, true
}

// zsetOf returns the sorted set in an entry. The result has neither a table nor
// a key, so it can only be read.
func zsetOf(e store.Entry) zset {
	if e.Object != nil {
		return zset{large: e.Object.(*value.SortedSet), expireAtMillis: e.ExpireAtMillis}
	}
	return zset{packed: e.Value, expireAtMillis: e.ExpireAtMillis}
}

// exists reports whether the key exists.
func (z *zset) exists() bool { return z.packed != nil || z.large != nil }

// size returns the number of members.
func (z *zset) size() int {
	switch {
	case z.large != nil:
		return z.large.Len()
	case z.packed != nil:
		return listpack.Len(z.packed) / 2
	}
	return 0
}

// score returns the score of a member. The second result is false if the set
// does not contain the member.
func (z *zset) score(member []byte) (float64, bool) {
	if z.large != nil {
		return z.large.Score(member)
	}
	if z.packed == nil {
		return 0, false
	}
	at := listpack.Find(z.packed, listpack.First, member, 2)
	if at < 0 {
		return 0, false
	}
	score, _ := packedScore(z.packed, listpack.Next(z.packed, at))
	return score, true
}

// enlarge converts a packed or absent set to a value.SortedSet.
func (z *zset) enlarge() {
	large := value.NewSortedSetFor(z.size() + 1)
	z.eachFrom(0, func(member []byte, score float64) bool {
		large.Put(member, score)
		return true
	})
	z.packed, z.large = nil, large
	z.table.Set(z.key, store.Entry{Type: store.SortedSet, Object: z.large, ExpireAtMillis: z.expireAtMillis})
}

// storeSortedSet stores a sorted set under a key, and replies with its size. If
// the set is empty, storeSortedSet deletes the key.
func storeSortedSet(c *handler.Call, key []byte, result *value.SortedSet) {
	table := c.TableOf(key)
	c.Int(int64(result.Len()))
	if result.Len() == 0 {
		table.Delete(key)
		return
	}
	if limits := c.Host.Limits(); result.Len() <= limits.SortedSetEntries {
		if lp := packSortedSet(result, limits.SortedSetValueBytes); lp != nil {
			table.Set(key, store.Entry{Type: store.SortedSet, Value: lp})
			return
		}
	}
	table.Set(key, store.Entry{Type: store.SortedSet, Object: result})
}
