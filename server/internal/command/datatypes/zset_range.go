package datatypes

import (
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/value"
)

func sortedSetRangeRows() []handler.Command {
	read := func(name string, q rangeQuery) handler.Command {
		return handler.Command{Name: name, Arity: -4, Flags: readOnly, First: 1, KeySpec: "RO ACCESS",
			Run: func(c *handler.Call) { replyRange(c, q) }}
	}
	count := func(name string, kind rangeKind) handler.Command {
		return handler.Command{Name: name, Arity: 4, Flags: readOnly | fast, First: 1, KeySpec: "RO ACCESS",
			Run: func(c *handler.Call) { countRange(c, kind) }}
	}
	remove := func(name string, kind rangeKind) handler.Command {
		return handler.Command{Name: name, Arity: 4, Flags: write, First: 1, KeySpec: "RW DELETE",
			Run: func(c *handler.Call) { removeRange(c, kind) }}
	}
	return []handler.Command{
		read("zrange", rangeQuery{}),
		read("zrevrange", rangeQuery{kind: byRank, reverse: true, fixed: true}),
		read("zrangebyscore", rangeQuery{kind: byScore, fixed: true}),
		read("zrevrangebyscore", rangeQuery{kind: byScore, reverse: true, fixed: true}),
		read("zrangebylex", rangeQuery{kind: byLex, fixed: true}),
		read("zrevrangebylex", rangeQuery{kind: byLex, reverse: true, fixed: true}),
		count("zcount", byScore), count("zlexcount", byLex),
		remove("zremrangebyrank", byRank), remove("zremrangebyscore", byScore), remove("zremrangebylex", byLex),
		{Name: "zrangestore", Arity: -5, Flags: write | denyOOM, First: 1, Last: 2, KeySpec: "OW UPDATE|RO ACCESS",
			Run: zRangeStore},
	}
}

// rangeKind says what the bounds of a range are: ranks, scores or members.
type rangeKind uint8

const (
	byRank rangeKind = iota
	byScore
	byLex
)

// rangeQuery holds the arguments of a command that selects a range of a sorted
// set.
type rangeQuery struct {
	kind       rangeKind
	reverse    bool
	fixed      bool // the command does not accept BYSCORE, BYLEX or REV
	storing    bool
	withScores bool

	offset, count int64 // arguments of LIMIT; count < 0: no limit
	start, stop   int64
	scores        scoreRange
	members       lexRange
}

// zQuery parses the range in the arguments, and the options after it. `bounds`
// is the position of the first bound. If zQuery returns false, it has replied
// with an error.
func zQuery(c *handler.Call, q *rangeQuery, bounds int) bool {
	if !zRangeOptions(c, q, bounds+2) {
		return false
	}
	switch {
	case q.count != -1 && q.kind == byRank:
		c.Error("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
		return false
	case q.withScores && q.kind == byLex:
		c.Error("ERR syntax error, WITHSCORES not supported in combination with BYLEX")
		return false
	}
	return zBounds(c, q, bounds)
}

func zRangeOptions(c *handler.Call, q *rangeQuery, from int) bool {
	q.count = -1
	for at := from; at < len(c.Args); at++ {
		switch arg := c.Args[at]; {
		case !q.storing && handler.IsWord(arg, "withscores"):
			q.withScores = true
		case handler.IsWord(arg, "limit") && at+2 < len(c.Args):
			var ok bool
			if q.offset, q.count, ok = c.IntArgs(at + 1); !ok {
				return false
			}
			at += 2
		case !q.fixed && !q.reverse && handler.IsWord(arg, "rev"):
			q.reverse = true
		case !q.fixed && q.kind == byRank && handler.IsWord(arg, "bylex"):
			q.kind = byLex
		case !q.fixed && q.kind == byRank && handler.IsWord(arg, "byscore"):
			q.kind = byScore
		default:
			c.Error(handler.ErrSyntax)
			return false
		}
	}
	return true
}

// zBounds parses the two bounds of a range, which begin at the position `at`.
// If ok is false, zBounds has replied with an error.
func zBounds(c *handler.Call, q *rangeQuery, at int) (ok bool) {
	lower, upper := c.Args[at], c.Args[at+1]
	if q.reverse {
		lower, upper = upper, lower
	}
	switch q.kind {
	case byScore:
		if q.scores, ok = parseScoreRange(lower, upper); !ok {
			c.Error(errNotScoreRange)
		}
	case byLex:
		if q.members, ok = parseLexRange(lower, upper); !ok {
			c.Error(errNotLexRange)
		}
	default:
		q.start, q.stop, ok = c.IntArgs(at)
	}
	return ok
}

// find returns the members that a query selects.
func (z *zset) find(q *rangeQuery) rankSpan {
	var s rankSpan
	switch {
	case !z.exists():
		return rankSpan{}
	case q.kind == byRank:
		return spanOfRanks(z.size(), q.start, q.stop, q.reverse)
	case q.kind == byScore:
		s = z.scoreSpan(&q.scores)
	default:
		s = z.lexSpan(&q.members, q.reverse)
	}
	return s.limit(q.offset, q.count, q.reverse)
}

// spanOfRanks returns the members with the ranks from start to stop, inclusive.
// Negative ranks count from the end. If reverse is true, rank 0 is the last
// member.
func spanOfRanks(size int, start, stop int64, reverse bool) rankSpan {
	from, to := indexRange(start, stop, size)
	if reverse {
		from, to = size-to, size-from
	}
	return rankSpan{from, to - from}
}

func (z *zset) scoreSpan(r *scoreRange) rankSpan {
	switch {
	case r.empty():
		return rankSpan{}
	case z.large != nil:
		first := z.large.RankOfScore(r.min, r.minOpen)
		return rankSpan{first, max(0, z.large.RankOfScore(r.max, !r.maxOpen)-first)}
	}
	return packedScoreSpan(z.packed, r)
}

func (z *zset) lexSpan(r *lexRange, reverse bool) rankSpan {
	switch {
	case r.empty():
		return rankSpan{}
	case z.large == nil:
		return packedLexSpan(z.packed, r, reverse)
	}
	first, end := 0, z.large.Len()
	if r.min.infinite == 0 {
		first = z.large.RankOfMember(r.min.text, r.min.open)
	}
	if r.max.infinite == 0 {
		end = z.large.RankOfMember(r.max.text, !r.max.open)
	}
	return rankSpan{first, max(0, end-first)}
}

// limit applies the LIMIT option: it skips `offset` members and returns at most
// `count` of the rest. If count is negative, it returns all the rest. If offset
// is negative, it returns none.
func (s rankSpan) limit(offset, count int64, reverse bool) rankSpan {
	if offset < 0 || offset >= int64(s.n) {
		return rankSpan{}
	}
	s.n -= int(offset)
	if !reverse {
		s.first += int(offset)
	}
	if count < 0 || count >= int64(s.n) {
		return s
	}
	if reverse {
		s.first += s.n - int(count)
	}
	s.n = int(count)
	return s
}

func replyRange(c *handler.Call, q rangeQuery) {
	if !zQuery(c, &q, 2) {
		return
	}
	z, ok := lookupSortedSet(c, c.Args[1])
	if !ok {
		return
	}
	s := z.find(&q)
	shape := shapeOf(c, q.withScores)
	beginMembers(c, s.n, shape)
	replySpan(c, &z, s, q.reverse, shape)
}

func countRange(c *handler.Call, kind rangeKind) {
	q := rangeQuery{kind: kind, count: -1}
	if !zBounds(c, &q, 2) {
		return
	}
	if z, ok := lookupSortedSet(c, c.Args[1]); ok {
		c.Int(int64(z.find(&q).n))
	}
}

func removeRange(c *handler.Call, kind rangeKind) {
	q := rangeQuery{kind: kind, count: -1}
	if !zBounds(c, &q, 2) {
		return
	}
	z, ok := lookupSortedSet(c, c.Args[1])
	if !ok {
		return
	}
	s := z.find(&q)
	z.remove(s)
	c.Int(int64(s.n))
}

func zRangeStore(c *handler.Call) {
	q := rangeQuery{storing: true}
	if !zQuery(c, &q, 3) {
		return
	}
	z, ok := lookupSortedSet(c, c.Args[2])
	if !ok {
		return
	}
	result := value.NewSortedSet()
	packed := true
	limits := c.Host.Limits()
	if s := z.find(&q); s.n > 0 {
		z.eachFrom(s.first, func(member []byte, score float64) bool {
			packed = packed && result.Len() < limits.SortedSetEntries && len(member) <= limits.SortedSetValueBytes
			if packed && score == 0 {
				score = 0 // replace -0 by 0, as Redis does in a listpack
			}
			result.Put(member, score)
			return result.Len() < s.n
		})
	}
	storeSortedSet(c, c.Args[1], result)
}
