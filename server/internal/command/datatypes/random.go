package datatypes

import (
	"math"
	"strconv"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// This file holds HRANDFIELD, SRANDMEMBER and ZRANDMEMBER.

// maxRandomPicks is the maximum number of elements in a reply when elements may
// repeat. Redis is limited only by its memory.
const maxRandomPicks = 1 << 24

// sampler chooses s.want elements at random out of the s.left that remain. The
// caller visits the elements one after the other, and calls take for each.
type sampler struct {
	want, left int
	random     func() uint64
}

// take reports whether the sampler chooses the next element.
func (s *sampler) take() bool {
	taken := s.random()%uint64(s.left) < uint64(s.want)
	s.left--
	if taken {
		s.want--
	}
	return taken
}

// drawingIsFaster reports whether drawing at random until `want` distinct
// elements are found is faster than visiting all `total` elements.
func drawingIsFaster(want, total int) bool { return want*3 < total }

// randomQuery describes the elements that HRANDFIELD, SRANDMEMBER or
// ZRANDMEMBER must return.
type randomQuery struct {
	entry  store.Entry // the collection
	n      int         // number of elements; at most the size of the collection, unless repeat is true
	repeat bool        // an element may be chosen several times
	shape  pairShape
}

// beginRandom parses the arguments key [count [option]] and looks up the key.
// If there is a count, it also begins the array of the reply. If ok is false,
// beginRandom has written the whole reply.
func beginRandom(c *handler.Call, want store.Type, option string) (q randomQuery, ok bool) {
	if len(c.Args) == 2 {
		e, found, ok := lookupCollection(c, c.Args[1], want)
		if ok && !found {
			c.Null()
		}
		return randomQuery{entry: e, n: 1, repeat: true}, ok && found
	}
	count, ok := c.IntBetween(2, -math.MaxInt64, math.MaxInt64,
		"ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807")
	if !ok {
		return q, false
	}
	withValues := len(c.Args) == 4 && handler.IsWord(c.Args[3], option)
	q = randomQuery{n: int(max(count, -count)), repeat: count < 0, shape: shapeOf(c, withValues)}
	switch {
	case len(c.Args) > 3 && !withValues:
		c.Error(handler.ErrSyntax)
		return q, false
	case withValues && q.n > math.MaxInt64/2:
		c.Error(handler.ErrRange)
		return q, false
	}
	if q.entry, _, ok = lookupCollection(c, c.Args[1], want); !ok {
		return q, false
	}
	switch size := collectionLen(q.entry); {
	case size == 0 || !q.repeat:
		q.n = min(q.n, size)
	case q.n > maxRandomPicks:
		c.Error(handler.ErrRange)
		return q, false
	}
	beginMembers(c, q.n, q.shape)
	return q, true
}

// collectionLen returns the number of elements of a hash, set or sorted set. If
// the key does not exist, it returns 0.
func collectionLen(e store.Entry) int {
	switch e.Type {
	case store.Hash:
		return hashLen(e)
	case store.Set:
		return setLen(e)
	}
	z := zsetOf(e)
	return z.size()
}

func hRandField(c *handler.Call) {
	q, ok := beginRandom(c, store.Hash, "withvalues")
	if !ok {
		return
	}
	randomFields(c, q.entry, q.n, q.repeat, func(field, value listpack.Value) {
		if q.shape == valueInPair {
			c.Array(2)
		}
		replyElement(c, field)
		if q.shape != withoutValue {
			replyElement(c, value)
		}
	})
}

// randomFields calls visit for n random fields of a hash. If repeat is false,
// the fields are all different, and the hash must have at least n.
func randomFields(c *handler.Call, e store.Entry, n int, repeat bool, visit func(field, value listpack.Value)) {
	h, large := e.Object.(*value.Hash)
	switch {
	case n == 0:
	case repeat && large:
		for range n {
			field, value := h.Random(c.Random())
			visit(listpack.Value{Text: field}, listpack.Value{Text: value})
		}
	case repeat:
		randomElements(e.Value, n, 2, c.Random, func(at int) {
			field, next := listpack.Read(e.Value, at)
			value, _ := listpack.Read(e.Value, next)
			visit(field, value)
		})
	case large && drawingIsFaster(n, h.Len()):
		for drawn := make(map[string]bool, n); len(drawn) < n; {
			field, value := h.Random(c.Random())
			if !drawn[string(field)] {
				drawn[string(field)] = true
				visit(listpack.Value{Text: field}, listpack.Value{Text: value})
			}
		}
	default:
		chosen := sampler{n, hashLen(e), c.Random}
		EachField(e, func(field, value listpack.Value) {
			if chosen.take() {
				visit(field, value)
			}
		})
	}
}

// randomElements calls visit with the byte positions of n random elements of a
// listpack. It chooses from the elements 0, step, 2*step and so on. The same
// element may be chosen several times.
func randomElements(lp []byte, n, step int, random func() uint64, visit func(at int)) {
	count := uint64(listpack.Len(lp) / step)
	if n == 1 {
		visit(listpack.Seek(lp, step*int(random()%count)))
		return
	}
	positions := make([]int, 0, count)
	for at := listpack.First; at < listpack.End(lp); {
		positions = append(positions, at)
		for range step {
			at = listpack.Next(lp, at)
		}
	}
	for range n {
		visit(positions[random()%count])
	}
}

func sRandMember(c *handler.Call) {
	if len(c.Args) > 3 {
		c.Error(handler.ErrSyntax)
		return
	}
	if q, ok := beginRandom(c, store.Set, ""); ok {
		randomMembers(c, q.entry, q.n, q.repeat, c.Bulk)
	}
}

// randomMembers calls visit for n random members of a set. If repeat is false,
// the members are all different, and the set must have at least n.
func randomMembers(c *handler.Call, e store.Entry, n int, repeat bool, visit func(member []byte)) {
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
			visit(strconv.AppendInt(c.Scratch[:0], value.IntsetAt(e.Value, int(c.Random()%count)), 10))
		}
	case repeat:
		randomElements(e.Value, n, 1, c.Random, func(at int) {
			v, _ := listpack.Read(e.Value, at)
			visit(v.Bytes(c.Scratch[:]))
		})
	case large && drawingIsFaster(n, set.Len()):
		for drawn := make(map[string]bool, n); len(drawn) < n; {
			if member := set.Random(c.Random()); !drawn[string(member)] {
				drawn[string(member)] = true
				visit(member)
			}
		}
	default:
		chosen := sampler{n, setLen(e), c.Random}
		EachElement(e, func(member []byte) bool {
			if chosen.take() {
				visit(member)
			}
			return chosen.want > 0
		})
	}
}

func zRandMember(c *handler.Call) {
	q, ok := beginRandom(c, store.SortedSet, "withscores")
	if !ok {
		return
	}
	z := zsetOf(q.entry)
	switch size := z.size(); {
	case q.repeat:
		for range q.n {
			replyRank(c, &z, int(c.Random()%uint64(size)), q.shape)
		}
	case drawingIsFaster(q.n, size):
		fewRandomMembers(c, &z, q.n, q.shape)
	default:
		manyRandomMembers(c, &z, q.n, q.shape)
	}
}

// fewRandomMembers replies with n different random members. It is fast if n is
// much smaller than the size of the set. It chooses the members' ranks with
// Floyd's algorithm.
func fewRandomMembers(c *handler.Call, z *zset, n int, shape pairShape) {
	size := z.size()
	chosen := make(map[int]bool, n)
	for last := size - n; last < size; last++ {
		rank := int(c.Random() % uint64(last+1))
		if chosen[rank] {
			rank = last
		}
		chosen[rank] = true
		replyRank(c, z, rank, shape)
	}
}

// manyRandomMembers replies with n different random members. It visits all
// members, and so is fast if n is nearly the size of the set.
func manyRandomMembers(c *handler.Call, z *zset, n int, shape pairShape) {
	s := sampler{n, z.size(), c.Random}
	z.eachFrom(0, func(member []byte, score float64) bool {
		if s.want > 0 && s.take() {
			replyMember(c, member, score, shape)
		}
		return s.want > 0
	})
}

// replyRank replies with the member that has the given rank.
func replyRank(c *handler.Call, z *zset, rank int, shape pairShape) {
	replySpan(c, z, rankSpan{rank, 1}, false, shape)
}
