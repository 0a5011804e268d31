package command

import "math"

func xLen(c *Context) {
	if s, ok := c.stream(c.Args[1]); ok && s != nil {
		c.Int(int64(s.Length))
	} else if ok {
		c.Int(0)
	}
}

// xRange handles XRANGE and, with reverse, XREVRANGE. XREVRANGE replies in
// descending order, and has the end of the range as its first argument.
func (c *Context) xRange(reverse bool) {
	startAt, endAt := 2, 3
	if reverse {
		startAt, endAt = endAt, startAt
	}
	from, ok := c.streamBound(startAt, true)
	if !ok {
		return
	}
	to, ok := c.streamBound(endAt, false)
	if !ok {
		return
	}
	most := int64(math.MaxInt64)
	for at := 4; at < len(c.Args); at += 2 {
		if !isWord(c.Args[at], "count") || at+1 == len(c.Args) {
			c.Error(errSyntax)
			return
		}
		if most, ok = c.IntArg(at + 1); !ok {
			return
		}
	}
	s, ok := c.stream(c.Args[1])
	switch {
	case !ok:
	case s == nil:
		c.Array(0)
	case most <= 0:
		c.NullArray()
	default:
		c.streamEntries(s.Between(from, to, reverse), most)
	}
}
