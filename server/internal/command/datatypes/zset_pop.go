package datatypes

import (
	"strconv"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// zPop handles ZPOPMIN and, if `last` is true, ZPOPMAX.
func zPop(c *handler.Call, last bool) {
	count, ok := popCount(c)
	if !ok {
		return
	}
	z, ok := lookupSortedSet(c, c.Args[1])
	if !ok {
		return
	}
	n := int(min(count, int64(z.size())))
	shape := valueBeside
	if len(c.Args) == 3 {
		shape = shapeOf(c, true)
	}
	beginMembers(c, n, shape)
	popScored(c, &z, n, last, shape)
}

// popScored removes the first or the last n members, and replies with them and
// their scores. The set must have at least n members.
func popScored(c *handler.Call, z *zset, n int, last bool, shape pairShape) {
	s := rankSpan{0, n}
	if last {
		s.first = z.size() - n
	}
	replySpan(c, z, s, last, shape)
	z.remove(s)
}

func zMPop(c *handler.Call) {
	p, ok := parseMultiPop(c, 1, "min", "max")
	if ok && !popFirstSortedSet(c, p.keys, p.count, p.last, valueInPair) {
		c.NullArray()
	}
}

func bzMPop(c *handler.Call) {
	p, ok := parseMultiPop(c, 2, "min", "max")
	if !ok {
		return
	}
	timeoutMillis, ok := c.TimeoutArg(1)
	if !ok || popFirstSortedSet(c, c.Candidates(p.keys), p.count, p.last, valueInPair) {
		return
	}
	if !c.Host.Block(store.SortedSet, timeoutMillis, p.keys, "") {
		c.NullArray()
	}
}

// blockingPopScored handles BZPOPMIN and, if `last` is true, BZPOPMAX.
func blockingPopScored(c *handler.Call, last bool) {
	end := len(c.Args) - 1
	timeoutMillis, ok := c.TimeoutArg(end)
	if !ok {
		return
	}
	keys := c.Args[1:end]
	if !popFirstSortedSet(c, c.Candidates(keys), 1, last, valueBeside) && !c.Host.Block(store.SortedSet, timeoutMillis, keys, "") {
		c.NullArray()
	}
}

// popFirstSortedSet removes at most count members from the first set that is not
// empty. It replies with the key and the members. If all sets are empty, it
// returns false without a reply.
//
// With the shape valueInPair, the reply has an array of members, as for ZMPOP.
// Otherwise, it has a single member, as for BZPOPMIN.
func popFirstSortedSet(c *handler.Call, keys [][]byte, count int64, last bool, shape pairShape) bool {
	for _, key := range keys {
		z, ok := lookupSortedSet(c, key)
		if !ok {
			return true
		}
		if !z.exists() {
			continue
		}
		n := int(min(count, int64(z.size())))
		name := "ZPOPMIN"
		if last {
			name = "ZPOPMAX"
		}
		if shape == valueInPair {
			c.Array(2)
			c.Bulk(key)
			c.Array(n)
			c.Effect(name, key, strconv.AppendInt(c.Scratch[:0], int64(n), 10))
		} else {
			c.Array(3)
			c.Bulk(key)
			c.Effect(name, key)
		}
		popScored(c, &z, n, last, shape)
		return true
	}
	return false
}
