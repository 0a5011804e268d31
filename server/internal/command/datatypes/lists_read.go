package datatypes

import (
	"cmp"
	"math"

	"slotbench/server/internal/command/handler"
)

func lLen(c *handler.Call) {
	if l, ok := lookupList(c, c.Args[1]); ok {
		c.Int(int64(l.length))
	}
}

// index resolves an index sent by a client. A negative index counts from the
// end. index returns false if the list has no such element.
func (l *list) index(at int64) (int, bool) {
	if at < 0 {
		at += int64(l.length)
	}
	return int(at), at >= 0 && at < int64(l.length)
}

func lIndex(c *handler.Call) {
	l, ok := lookupList(c, c.Args[1])
	if !ok {
		return
	}
	if l.length == 0 {
		c.Null()
		return
	}
	n, ok := c.IntArg(2)
	if !ok {
		return
	}
	if at, inside := l.index(n); inside {
		writeElements(c, &l, at, 1, false)
	} else {
		c.Null()
	}
}

func lRange(c *handler.Call) {
	start, stop, ok := c.IntArgs(2)
	if !ok {
		return
	}
	var l list
	if l.lookUp(c, c.Args[1]) {
		from, to := indexRange(start, stop, l.length)
		replyElements(c, &l, from, to-from, false)
	}
}

// positionQuery holds the options of LPOS.
type positionQuery struct {
	rank    int64 // the reply begins with the rank-th match; the first one has rank 1
	toHead  bool
	count   int64 // maximum number of matches; 0: all; -1: reply with a single match instead of an array
	maxScan int64 // maximum number of elements to compare; 0: no limit
}

func parsePositionQuery(c *handler.Call) (q positionQuery, ok bool) {
	q = positionQuery{rank: 1, count: -1}
	for at := 3; at < len(c.Args); at += 2 {
		switch word, more := c.Args[at], at+1 < len(c.Args); {
		case handler.IsWord(word, "rank") && more:
			if q.rank, ok = c.IntArg(at + 1); ok && q.rank == 0 {
				c.Error("ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
					"or use negative to start from the end of the list")
				return q, false
			}
			q.rank, q.toHead = max(q.rank, -q.rank), q.rank < 0
		case handler.IsWord(word, "count") && more:
			q.count, ok = c.ValidInt(at+1, 0, handler.NoLimit, "ERR COUNT can't be negative")
		case handler.IsWord(word, "maxlen") && more:
			q.maxScan, ok = c.ValidInt(at+1, 0, handler.NoLimit, "ERR MAXLEN can't be negative")
		default:
			c.Error(handler.ErrSyntax)
			return q, false
		}
		if !ok {
			return q, false
		}
	}
	return q, true
}

func lPos(c *handler.Call) {
	q, ok := parsePositionQuery(c)
	if !ok {
		return
	}
	l, ok := lookupList(c, c.Args[1])
	if !ok {
		return
	}
	var found []int
	matches := int64(0)
	l.search(c.Args[2], q.toHead, cmp.Or(int(q.maxScan), math.MaxInt), func(index int) bool {
		matches++
		if matches >= q.rank {
			found = append(found, index)
		}
		return q.count == 0 || int64(len(found)) < max(q.count, 1)
	})
	if q.count < 0 && len(found) == 0 {
		c.Null()
		return
	}
	if q.count >= 0 {
		c.Array(len(found))
	}
	for _, index := range found {
		c.Int(int64(index))
	}
}
