package command

import "slotbench/internal/listpack"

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

// zRank handles ZRANK and, if behind is true, ZREVRANK. It replies with the
// number of members before the given one, or after it.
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
// a reference, since few callers need each member. z.member returns the member
// for a reference.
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

// member returns the member for a reference from eachFromScore. It is valid
// until the set changes, or until the caller changes scratch. scratch must have
// at least maxIntBytes bytes.
func (z *zset) member(ref uint32, scratch []byte) []byte {
	if z.large != nil {
		return z.large.Member(ref)
	}
	v, _ := listpack.Read(z.packed, int(ref))
	return v.Bytes(scratch)
}
