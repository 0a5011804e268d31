package datatypes

import (
	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

func zCard(c *handler.Call) {
	if z, ok := lookupSortedSet(c, c.Args[1]); ok {
		c.Int(int64(z.size()))
	}
}

func zScore(c *handler.Call) {
	if z, ok := lookupSortedSet(c, c.Args[1]); ok {
		scoreOf(c, &z, c.Args[2])
	}
}

func zMScore(c *handler.Call) {
	z, ok := lookupSortedSet(c, c.Args[1])
	if !ok {
		return
	}
	c.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		scoreOf(c, &z, member)
	}
}

// scoreOf replies with the score of a member, or with null if the set does not
// contain it.
func scoreOf(c *handler.Call, z *zset, member []byte) {
	if score, found := z.score(member); found {
		replyScore(c, score)
	} else {
		c.Null()
	}
}

// zRank handles ZRANK and, if `behind` is true, ZREVRANK. It replies with the
// number of members before the given member or, for ZREVRANK, after it.
func zRank(c *handler.Call, behind bool) {
	z, ok := lookupSortedSet(c, c.Args[1])
	if !ok {
		return
	}
	rank, found := z.rank(c.Args[2])
	switch {
	case !found:
		c.Null()
	case behind:
		c.Int(int64(z.size() - 1 - rank))
	default:
		c.Int(int64(rank))
	}
}

func (z *zset) rank(member []byte) (rank int, found bool) {
	if z.large != nil {
		return z.large.Rank(member)
	}
	if z.packed == nil {
		return 0, false
	}
	to := listpack.Find(z.packed, listpack.First, member, 2)
	for at := listpack.First; at < to; at = pairAfter(z.packed, at) {
		rank++
	}
	return rank, to >= 0
}

// eachFrom calls visit for each member in ascending order, beginning at a rank,
// until visit returns false.
func (z *zset) eachFrom(rank int, visit func(member []byte, score float64) bool) {
	if z.large != nil {
		z.large.EachFrom(rank, false, visit)
		return
	}
	if z.packed == nil {
		return
	}
	var scratch [handler.MaxIntBytes]byte
	for at := listpack.Seek(z.packed, 2*rank); at >= 0 && at < listpack.End(z.packed); {
		member, scoreAt := listpack.Text(z.packed, at, scratch[:])
		score, next := packedScore(z.packed, scoreAt)
		if !visit(member, score) {
			return
		}
		at = next
	}
}

// eachFromScore calls visit for each member whose score is at least min, in
// ascending order, until visit returns false. Instead of the member, it passes
// a reference, since callers rarely need every member. z.member returns the
// member for a reference.
func (z *zset) eachFromScore(min float64, visit func(ref uint32, score float64) bool) {
	if z.large != nil {
		z.large.EachRefFrom(z.large.RankOfScore(min, false), visit)
		return
	}
	for at := listpack.First; at < listpack.End(z.packed); {
		score, next := packedScore(z.packed, listpack.Next(z.packed, at))
		if score >= min && !visit(uint32(at), score) {
			return
		}
		at = next
	}
}

// member returns the member for a reference from eachFromScore. The result is
// valid until the set changes, or until the caller changes scratch. scratch
// must have at least handler.MaxIntBytes bytes.
func (z *zset) member(ref uint32, scratch []byte) []byte {
	if z.large != nil {
		return z.large.Member(ref)
	}
	v, _ := listpack.Read(z.packed, int(ref))
	return v.Bytes(scratch)
}

// pairShape says how a reply lays out the members of a sorted set and their
// scores, or the fields of a hash and their values.
type pairShape uint8

const (
	withoutValue pairShape = iota
	valueBeside            // member and score are two elements of the reply
	valueInPair            // each element of the reply is an array [member, score]
)

// shapeOf returns the shape for the client's version of the protocol.
// withValues says whether the reply contains scores or values.
func shapeOf(c *handler.Call, withValues bool) pairShape {
	switch {
	case !withValues:
		return withoutValue
	case c.Host.Proto() < 3:
		return valueBeside
	}
	return valueInPair
}

// beginMembers begins an array with n members in the given shape.
func beginMembers(c *handler.Call, n int, shape pairShape) {
	if shape == valueBeside {
		n *= 2
	}
	c.Array(n)
}

func replyMember(c *handler.Call, member []byte, score float64, shape pairShape) {
	if shape == valueInPair {
		c.Array(2)
	}
	c.Bulk(member)
	if shape != withoutValue {
		replyScore(c, score)
	}
}

// replySpan writes the members in a range to the reply. If reverse is true, it
// begins with the last one.
func replySpan(c *handler.Call, z *zset, s rankSpan, reverse bool, shape pairShape) {
	from := s.first
	if reverse {
		from += s.n - 1
	}
	switch left := s.n; {
	case left == 0:
	case z.large != nil:
		z.large.EachFrom(from, reverse, func(member []byte, score float64) bool {
			replyMember(c, member, score, shape)
			left--
			return left > 0
		})
	default:
		replyPacked(c, z.packed, from, left, reverse, shape)
	}
}

// replyPacked writes n members of a listpack to the reply, beginning at a rank.
func replyPacked(c *handler.Call, lp []byte, from, n int, reverse bool, shape pairShape) {
	at := listpack.Seek(lp, 2*from)
	for range n {
		if shape == valueInPair {
			c.Array(2)
		}
		member, scoreAt := listpack.Text(lp, at, c.Scratch[:])
		c.Bulk(member)
		if shape != withoutValue {
			score, _ := packedScore(lp, scoreAt)
			replyScore(c, score)
		}
		if reverse {
			at = pairBefore(lp, at)
		} else {
			at = listpack.Next(lp, scoreAt)
		}
	}
}

// EachScored calls visit for each member of a sorted set, in order. visit must
// not keep a member after it returns.
func EachScored(e store.Entry, visit func(member []byte, score float64)) {
	z := zsetOf(e)
	z.eachFrom(0, func(member []byte, score float64) bool {
		visit(member, score)
		return true
	})
}
