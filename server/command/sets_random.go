package command

import (
	"strconv"

	"slotbench/internal/listpack"
	"slotbench/server/store"
	"slotbench/server/value"
)

func sRandMember(c *Context) {
	if len(c.Args) > 3 {
		c.Error(errSyntax)
		return
	}
	if q, ok := c.beginRandom(store.Set, ""); ok {
		c.randomMembers(q.entry, q.n, q.repeat, c.Bulk)
	}
}

// randomMembers calls visit for n random members of a set. If repeat is false,
// the members are all different, and the set must have at least n.
func (c *Context) randomMembers(e store.Entry, n int, repeat bool, visit func(member []byte)) {
	set, large := e.Object.(*value.Set)
	switch {
	case n == 0:
	case repeat && large:
		for range n {
			visit(set.Random(c.Random()))
		}
	case repeat && e.Form == store.Intset:
		count := uint64(value.IntsetLen(e.Value))
		for range n {
			visit(strconv.AppendInt(c.scratch[:0], value.IntsetAt(e.Value, int(c.Random()%count)), 10))
		}
	case repeat:
		randomElements(e.Value, n, 1, c.Random, func(at int) {
			v, _ := listpack.Read(e.Value, at)
			visit(v.Bytes(c.scratch[:]))
		})
	case large && sparse(n, set.Len()):
		for drawn := make(map[string]bool, n); len(drawn) < n; {
			if member := set.Random(c.Random()); !drawn[string(member)] {
				drawn[string(member)] = true
				visit(member)
			}
		}
	default:
		chosen := sampler{n, setLen(e), c.Random}
		eachElement(e, func(member []byte) bool {
			if chosen.take() {
				visit(member)
			}
			return chosen.want > 0
		})
	}
}

func zRandMember(c *Context) {
	q, ok := c.beginRandom(store.SortedSet, "withscores")
	if !ok {
		return
	}
	z := zsetOf(q.entry)
	switch size := z.size(); {
	case q.repeat:
		for range q.n {
			c.replyRank(&z, int(c.Random()%uint64(size)), q.shape)
		}
	case sparse(q.n, size):
		c.fewRandomMembers(&z, q.n, q.shape)
	default:
		c.manyRandomMembers(&z, q.n, q.shape)
	}
}

// fewRandomMembers replies with n different random members. It is fast if n is
// much smaller than the set. It chooses their ranks with Floyd's algorithm.
func (c *Context) fewRandomMembers(z *zset, n int, shape pairShape) {
	size := z.size()
	chosen := make(map[int]bool, n)
	for last := size - n; last < size; last++ {
		rank := int(c.Random() % uint64(last+1))
		if chosen[rank] {
			rank = last
		}
		chosen[rank] = true
		c.replyRank(z, rank, shape)
	}
}

// manyRandomMembers replies with n different random members. It visits all
// members, and so is fast if n is nearly the size of the set.
func (c *Context) manyRandomMembers(z *zset, n int, shape pairShape) {
	s := sampler{n, z.size(), c.Random}
	z.eachFrom(0, func(member []byte, score float64) bool {
		if s.want > 0 && s.take() {
			c.replyMember(member, score, shape)
		}
		return s.want > 0
	})
}

// replyRank replies with the member that has the given rank.
func (c *Context) replyRank(z *zset, rank int, shape pairShape) {
	c.replySpan(z, rankSpan{rank, 1}, false, shape)
}
