package command

import "slotbench/internal/redis/listpack"

func zCard(c *Context) {
	if z, ok := c.zset(c.Args[1]); ok {
		c.Int(int64(z.size()))
	}
}

func zScore(c *Context) {
	if z, ok := c.zset(c.Args[1]); ok {
		c.scoreOf(&z, c.Args[2])
	}
}

func zMScore(c *Context) {
	z, ok := c.zset(c.Args[1])
	if !ok {
		return
	}
	c.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		c.scoreOf(&z, member)
	}
}

// scoreOf replies with the score of a member, or with null if the set does not
// contain it.
func (c *Context) scoreOf(z *zset, member []byte) {
	if score, found := z.score(member); found {
		c.Score(score)
	} else {
		c.Null()
	}
}

// zRank handles ZRANK and, if `behind` is true, ZREVRANK. It replies with the
// number of members before the given member or, for ZREVRANK, after it.
func (c *Context) zRank(behind bool) {
	z, ok := c.zset(c.Args[1])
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
	var scratch [maxIntBytes]byte
	for at := listpack.Seek(z.packed, 2*rank); at >= 0 && at < listpack.End(z.packed); {
		v, scoreAt := listpack.Read(z.packed, at)
		score, next := packedScore(z.packed, scoreAt)
		if !visit(v.Bytes(scratch[:]), score) {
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
// must have at least maxIntBytes bytes.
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
func (c *Context) shapeOf(withValues bool) pairShape {
	switch {
	case !withValues:
		return withoutValue
	case c.Client.Proto < 3:
		return valueBeside
	}
	return valueInPair
}

// beginMembers begins an array with n members in the given shape.
func (c *Context) beginMembers(n int, shape pairShape) {
	if shape == valueBeside {
		n *= 2
	}
	c.Array(n)
}

func (c *Context) replyMember(member []byte, score float64, shape pairShape) {
	if shape == valueInPair {
		c.Array(2)
	}
	c.Bulk(member)
	if shape != withoutValue {
		c.Score(score)
	}
}

// replySpan writes the members in a range to the reply. If reverse is true, it
// begins with the last one.
func (c *Context) replySpan(z *zset, s rankSpan, reverse bool, shape pairShape) {
	from := s.first
	if reverse {
		from += s.n - 1
	}
	switch left := s.n; {
	case left == 0:
	case z.large != nil:
		z.large.EachFrom(from, reverse, func(member []byte, score float64) bool {
			c.replyMember(member, score, shape)
			left--
			return left > 0
		})
	default:
		c.replyPacked(z.packed, from, left, reverse, shape)
	}
}

// replyPacked writes n members of a listpack to the reply, beginning at a rank.
func (c *Context) replyPacked(lp []byte, from, n int, reverse bool, shape pairShape) {
	at := listpack.Seek(lp, 2*from)
	for range n {
		if shape == valueInPair {
			c.Array(2)
		}
		v, scoreAt := listpack.Read(lp, at)
		c.Bulk(v.Bytes(c.scratch[:]))
		if shape != withoutValue {
			score, _ := packedScore(lp, scoreAt)
			c.Score(score)
		}
		if reverse {
			at = pairBefore(lp, at)
		} else {
			at = listpack.Next(lp, scoreAt)
		}
	}
}
