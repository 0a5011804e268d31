package aof

import (
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"

	"slotbench/internal/redis/rdb"
)

var sortedSetCommands = map[string]handler{
	"ZADD":             {4, (*Keyspace).addScored},
	"ZINCRBY":          {4, func(s *Keyspace, c *Command) { s.setScore(c.Args[1], c.Args[3], score(c.Args[2]), true) }},
	"ZREM":             {3, func(s *Keyspace, c *Command) { s.take(c.Args[1], rdb.SortedSet, c.Args[2:]) }},
	"ZPOPMIN":          {2, func(s *Keyspace, c *Command) { s.popScored(c, true) }},
	"ZPOPMAX":          {2, func(s *Keyspace, c *Command) { s.popScored(c, false) }},
	"ZREMRANGEBYRANK":  {4, func(s *Keyspace, c *Command) { s.takeRange(c.Args[1], ranks(c.number(2, 0), c.number(3, -1))) }},
	"ZREMRANGEBYSCORE": {4, func(s *Keyspace, c *Command) { s.takeRange(c.Args[1], scores(c.Args[2], c.Args[3])) }},
	"ZREMRANGEBYLEX":   {4, func(s *Keyspace, c *Command) { s.takeRange(c.Args[1], texts(c.Args[2], c.Args[3])) }},
	"ZRANGESTORE":      {5, (*Keyspace).storeRange},
	"ZINTERSTORE":      {4, func(s *Keyspace, c *Command) { s.combineSorted(c, intersection) }},
	"ZUNIONSTORE":      {4, func(s *Keyspace, c *Command) { s.combineSorted(c, union) }},
	"ZDIFFSTORE":       {4, func(s *Keyspace, c *Command) { s.combineSorted(c, difference) }},
}

// score parses a score. It returns 0 if text is not one.
func score(text []byte) float64 {
	f, err := strconv.ParseFloat(string(text), 64)
	if err != nil && !math.IsInf(f, 0) || math.IsNaN(f) {
		return 0
	}
	return f
}

// addScored applies ZADD key [NX|XX] [GT|LT] [CH] [INCR] score member …
func (s *Keyspace) addScored(c *Command) {
	flags, from := c.flags(2, "NX XX GT LT CH INCR")
	for i := from; i+1 < len(c.Args); i += 2 {
		member, value := c.Args[i+1], score(c.Args[i])
		old, there := 0.0, false
		if z := s.existing(c.Args[1], rdb.SortedSet); z != nil && z.members != nil {
			old, there = z.members[string(member)]
			if there && flags["INCR"] {
				value += old
			}
			if flags["XX"] && !there || there && (flags["NX"] || flags["GT"] && value <= old || flags["LT"] && value >= old) {
				continue
			}
		} else if z == nil && flags["XX"] {
			return
		}
		s.setScore(c.Args[1], member, value, false)
	}
}

// flags parses the options of a command, such as NX, starting at c.Args[at]. It
// accepts the space-separated names in known. It returns the options found and
// the index after the last one.
func (c *Command) flags(at int, known string) (set map[string]bool, next int) {
	for ; at < len(c.Args) && len(c.Args[at]) <= len("INCR"); at++ {
		flag := strings.ToUpper(string(c.Args[at]))
		if flag == "" || !slices.Contains(strings.Fields(known), flag) {
			break
		}
		if set == nil {
			set = map[string]bool{}
		}
		set[flag] = true
	}
	return set, at
}

// setScore sets the score of a member, or adds value to it if add is true.
func (s *Keyspace) setScore(name, member []byte, value float64, add bool) {
	z := s.change(name, rdb.SortedSet)
	if z.members == nil {
		z.addedAtMost(1, uint64(len(member)))
		return
	}
	if add {
		value += z.members[string(member)]
	}
	s.addMember(z, member, value)
}

// selection is a range of a sorted set's members, by rank, by score or
// lexicographically.
type selection struct {
	// find returns the positions [from, to) of the selected members.
	find func(s *Keyspace, z *collection) (from, to int)
	// byNumber also returns these positions, for a sorted set whose n
	// members are unknown. It is nil if the positions depend on the
	// members.
	byNumber func(n int) (from, to int)
}

// ranks selects the members in a range of ranks.
func ranks(start, stop int) selection {
	by := func(n int) (int, int) { return span(start, stop, n) }
	return selection{func(_ *Keyspace, z *collection) (int, int) { return by(int(z.maxLen)) }, by}
}

// scores selects the members in a range of scores. A bound that begins with "("
// is exclusive.
func scores(low, high []byte) selection {
	return between(
		func(m scored) bool { return beyond(m.score, low, false) },
		func(m scored) bool { return beyond(m.score, high, true) })
}

// beyond reports whether a score lies beyond one bound of a range: the upper
// bound if isUpper is true, otherwise the lower.
func beyond(value float64, end []byte, isUpper bool) bool {
	text, open := strings.CutPrefix(string(end), "(")
	limit := score([]byte(text))
	if isUpper {
		return value > limit || open && value == limit
	}
	return value < limit || open && value == limit
}

// texts selects members lexicographically, as BYLEX does. All members must have
// the same score. A bound is "-", "+", or a string prefixed with "[" or "(".
func texts(low, high []byte) selection {
	return between(
		func(m scored) bool { return outside(m.member, string(low), false) },
		func(m scored) bool { return outside(m.member, string(high), true) })
}

func outside(member, end string, above bool) bool {
	switch {
	case end == "" || end == "-":
		return above
	case end == "+":
		return !above
	}
	order := strings.Compare(member, end[1:])
	if !above {
		order = -order
	}
	return order > 0 || order == 0 && end[0] == '('
}

// between selects a range of members. The two functions report whether a member
// is before or after the range.
func between(below, above func(scored) bool) selection {
	return selection{find: func(s *Keyspace, z *collection) (from, to int) {
		order := s.ordered(z)
		from = sort.Search(order.len(), func(i int) bool { return !below(order.at(i)) })
		return from, from + sort.Search(order.len()-from, func(i int) bool { return above(order.at(from + i)) })
	}}
}

// popScored applies ZPOPMIN and ZPOPMAX key [count].
func (s *Keyspace) popScored(c *Command, lowest bool) {
	switch n := c.number(2, 1); {
	case n <= 0:
	case lowest:
		s.takeRange(c.Args[1], ranks(0, n-1))
	default:
		s.takeRange(c.Args[1], ranks(-n, -1))
	}
}

// takeRange removes the selected members of a sorted set.
func (s *Keyspace) takeRange(name []byte, part selection) {
	z := s.existing(name, rdb.SortedSet)
	switch {
	case z == nil:
		return
	case z.members != nil:
		from, to := part.find(s, z)
		order := s.ordered(z)
		for range to - from {
			s.unset(z, []byte(order.at(from).member))
		}
	case part.byNumber != nil && z.minLen == z.maxLen:
		from, to := part.byNumber(int(z.maxLen))
		z.removed(uint64(to - from))
	default:
		z.removedBetween(1, z.maxLen)
	}
	s.removeIfEmpty(name)
}

// storeRange applies ZRANGESTORE destination source min max [BYSCORE|BYLEX]
// [REV] [LIMIT offset count].
func (s *Keyspace) storeRange(c *Command) {
	low, high := c.Args[3], c.Args[4]
	reverse := c.option(5, "REV") > 0
	if reverse {
		low, high = high, low
	}
	part := ranks(c.number(3, 0), c.number(4, -1))
	byRank := false
	switch {
	case c.option(5, "BYSCORE") > 0:
		part = scores(low, high)
	case c.option(5, "BYLEX") > 0:
		part = texts(low, high)
	default:
		byRank = true
	}
	source := s.collection(c.Args[2])
	if source.members == nil && source.maxLen > 0 {
		s.store(c.Args[1], rdb.SortedSet, &collection{maxLen: source.maxLen, textBytes: source.textBytes, large: source.large, texts: true})
		return
	}
	result := newCollection(rdb.SortedSet)
	if source.maxLen > 0 {
		from, to := part.find(s, source)
		if byRank && reverse {
			from, to = int(source.maxLen)-to, int(source.maxLen)-from
		}
		if at := c.option(5, "LIMIT"); at > 0 {
			offset, count := c.number(at+1, 0), c.number(at+2, -1)
			if offset < 0 { // selects nothing
				offset, count = 0, 0
			}
			left := int(limited(uint64(to-from), offset, count))
			if reverse {
				to -= min(offset, to-from)
				from = to - left
			} else {
				from += min(offset, to-from)
				to = from + left
			}
		}
		for i := from; i < to; i++ {
			m := s.ordered(source).at(i)
			s.addMember(result, []byte(m.member), m.score)
		}
	}
	s.store(c.Args[1], rdb.SortedSet, result)
}

// combineSorted applies ZUNIONSTORE destination count key … [WEIGHTS weight …]
// [AGGREGATE SUM|MIN|MAX], and ZINTERSTORE and ZDIFFSTORE.
func (s *Keyspace) combineSorted(c *Command, how combination) {
	n := c.number(2, 0)
	if n < 1 || 3+n > len(c.Args) {
		return
	}
	var weights []float64
	if at := c.option(3+n, "WEIGHTS"); at > 0 && at+n < len(c.Args) {
		for _, weight := range c.Args[at+1 : at+1+n] {
			weights = append(weights, score(weight))
		}
	}
	aggregate := "SUM"
	if at := c.option(3+n, "AGGREGATE"); at > 0 && at+1 < len(c.Args) {
		aggregate = strings.ToUpper(string(c.Args[at+1]))
	}
	s.combine(c, rdb.SortedSet, how, c.Args[3:3+n], weights, aggregate)
}
