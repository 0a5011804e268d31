package command

import (
	"cmp"
	"math"
	"slices"

	"slotbench/server/store"
	"slotbench/server/value"
)

func sortedSetMultiKeyRows() []Command {
	replying := func(name string, how zMerging) Command {
		return Command{Name: name, Arity: -3, Flags: ReadOnly | MovableKeys, KeySpec: "RO ACCESS", Keys: countedKeys(1, 1),
			Run: func(c *Context) { c.zMerge(how, 1) }}
	}
	storing := func(name string, how zMerging) Command {
		return Command{Name: name, Arity: -4, Flags: Write | DenyOOM | MovableKeys, First: 1, KeySpec: "OW UPDATE|RO ACCESS",
			Keys: func(positions []int, args [][]byte) ([]int, bool) {
				return countedKeys(2, 1)(append(positions, 1), args)
			},
			Run: func(c *Context) { c.zMerge(how, 2) }}
	}
	blocking := func(name string, last bool) Command {
		return Command{Name: name, Arity: -3, Flags: Write | NoScript | Blocking | Fast, First: 1, Last: -2, KeySpec: "RW ACCESS DELETE",
			Run: func(c *Context) { c.blockingPopScored(last) }}
	}
	return []Command{
		replying("zunion", zUnion), replying("zinter", zIntersection), replying("zdiff", zDifference), replying("zintercard", zCardinality),
		storing("zunionstore", zUnion), storing("zinterstore", zIntersection), storing("zdiffstore", zDifference),
		{Name: "zmpop", Arity: -4, Flags: Write | MovableKeys, KeySpec: "RW ACCESS DELETE", Keys: countedKeys(1, 1), Run: zMPop},
		{Name: "bzmpop", Arity: -5, Flags: Write | Blocking | MovableKeys, KeySpec: "RW ACCESS DELETE", Keys: countedKeys(2, 1), Run: bzMPop},
		blocking("bzpopmin", false), blocking("bzpopmax", true),
	}
}

// zMerging says how to combine several sorted sets.
type zMerging uint8

const (
	zUnion zMerging = iota
	zIntersection
	zDifference
	zCardinality // only the size of the intersection
)

// aggregate says how to combine the scores of a member that is in several sets.
type aggregate uint8

const (
	sumOfScores aggregate = iota
	leastScore
	greatestScore
)

// of combines two scores.
func (a aggregate) of(x, y float64) float64 {
	switch {
	case a == sumOfScores:
		return scoreOrZero(x + y)
	case a == leastScore && y < x, a == greatestScore && y > x:
		return y
	}
	return x
}

// scoreOrZero returns the score, or 0 if the score is not a number. This
// happens if opposite infinities are added, or an infinity is multiplied by 0.
func scoreOrZero(score float64) float64 {
	if math.IsNaN(score) {
		return 0
	}
	return score
}

// mergeOptions holds the options after the keys of the sets.
type mergeOptions struct {
	aggregate  aggregate
	withScores bool
	limit      int64 // option LIMIT of ZINTERCARD; 0: no limit
}

// zMerge handles the commands that combine several sorted sets. `at` is the
// position of the numkeys argument. A destination key, if there is one, comes
// before it.
func (c *Context) zMerge(how zMerging, at int) {
	n, ok := c.IntArg(at)
	switch {
	case !ok:
		return
	case n < 1:
		c.Errorf("ERR at least 1 input key is needed for '%s' command", c.Command.full)
		return
	case n > int64(len(c.Args)-at-1):
		c.Error(errSyntax)
		return
	}
	for _, key := range c.Args[at+1 : at+1+int(n)] {
		c.TableOf(key).Peek(key) // delete expired keys first, since a later deletion would invalidate the other sets
	}
	sources := make([]mergeSource, n)
	for i := range sources {
		if !c.mergeSource(&sources[i], c.Args[at+1+i]) {
			return
		}
	}
	o, ok := c.mergeOptions(how, sources, at+1+int(n), at == 2)
	if !ok {
		return
	}
	if how != zDifference { // add scores in the same order as Redis, since the order affects rounding
		slices.SortStableFunc(sources, func(a, b mergeSource) int { return cmp.Compare(a.size(), b.size()) })
	}
	switch {
	case how == zCardinality:
		c.Int(countCommon(sources, o.limit))
	case at == 2:
		c.storeSortedSet(c.Args[1], mergeSets(how, sources, o.aggregate))
	default:
		result := mergeSets(how, sources, o.aggregate)
		shape := c.shapeOf(o.withScores)
		c.beginMembers(result.Len(), shape)
		result.Each(func(member []byte, score float64) bool {
			c.replyMember(member, score, shape)
			return true
		})
	}
}

func (c *Context) mergeOptions(how zMerging, sources []mergeSource, at int, storing bool) (o mergeOptions, ok bool) {
	for at < len(c.Args) {
		left := len(c.Args) - at
		switch arg := c.Args[at]; {
		case (how == zUnion || how == zIntersection) && left > len(sources) && isWord(arg, "weights"):
			for i := range sources {
				if sources[i].weight, ok = parseScore(c.Args[at+1+i]); !ok {
					c.Error("ERR weight value is not a float")
					return o, false
				}
			}
			at += 1 + len(sources)
		case (how == zUnion || how == zIntersection) && left >= 2 && isWord(arg, "aggregate"):
			i, ok := c.wordArg(at+1, errSyntax, "sum", "min", "max") // same order as the aggregate constants
			if !ok {
				return o, false
			}
			o.aggregate = aggregate(i)
			at += 2
		case how != zCardinality && !storing && isWord(arg, "withscores"):
			o.withScores = true
			at++
		case how == zCardinality && left >= 2 && isWord(arg, "limit"):
			if o.limit, ok = c.validInt(at+1, 0, noLimit, errNegativeLimit); !ok {
				return o, false
			}
			at += 2
		default:
			c.Error(errSyntax)
			return o, false
		}
	}
	return o, true
}

// mergeSource is one of the sets that are combined.
type mergeSource struct {
	weight float64
	sorted zset
	set    store.Entry // used for a plain set, whose members all have the score 1
}

// mergeSource looks up one of the sets. If the key has another type,
// c.mergeSource replies with an error and returns false.
func (c *Context) mergeSource(s *mergeSource, key []byte) bool {
	s.weight = 1
	e, found := c.Lookup(key)
	switch {
	case !found:
	case e.Type == store.SortedSet:
		s.sorted = zsetOf(e)
	case e.Type == store.Set:
		s.set = e
	default:
		c.WrongType()
		return false
	}
	return true
}

func (s *mergeSource) size() int { return setLen(s.set) + s.sorted.size() }

// score returns the score of a member, without the weight.
func (s *mergeSource) score(member []byte) (score float64, found bool) {
	if s.set.Type == store.Set {
		return 1, setHas(s.set, member)
	}
	return s.sorted.score(member)
}

// each calls visit for each member and its score, until visit returns false.
// The score is not multiplied by the weight.
func (s *mergeSource) each(visit func(member []byte, score float64) bool) {
	if s.set.Type == store.Set {
		eachElement(s.set, func(member []byte) bool { return visit(member, 1) })
		return
	}
	s.sorted.eachFrom(0, visit)
}

// mergeSets returns the union, intersection or difference of several sets.
func mergeSets(how zMerging, sources []mergeSource, a aggregate) *value.SortedSet {
	result := value.NewSortedSet()
	switch how {
	case zUnion:
		for i := range sources {
			s := &sources[i]
			s.each(func(member []byte, score float64) bool {
				score = scoreOrZero(s.weight * score)
				if was, found := result.Score(member); found {
					if score = a.of(was, score); score == 0 && was == 0 {
						result.Remove(member) // otherwise, Put would keep the old sign of 0
					}
				}
				result.Put(member, score)
				return true
			})
		}
	case zIntersection:
		eachCommonScored(sources, a, func(member []byte, score float64) bool {
			result.Put(member, score)
			return true
		})
	default:
		sources[0].each(func(member []byte, score float64) bool {
			for i := range sources[1:] {
				if _, found := sources[1+i].score(member); found {
					return true
				}
			}
			result.Put(member, score)
			return true
		})
	}
	return result
}

// eachCommonScored calls visit for each member that is in all sets, until visit
// returns false. The score is combined from all sets.
func eachCommonScored(sources []mergeSource, a aggregate, visit func(member []byte, score float64) bool) {
	sources[0].each(func(member []byte, score float64) bool {
		score = scoreOrZero(sources[0].weight * score)
		for i := range sources[1:] {
			s := &sources[1+i]
			other, found := s.score(member)
			if !found {
				return true
			}
			score = a.of(score, s.weight*other)
		}
		return visit(member, score)
	})
}

// countCommon returns the number of members that are in all sets. It stops
// counting at limit; 0 means no limit.
func countCommon(sources []mergeSource, limit int64) (n int64) {
	eachCommonScored(sources, sumOfScores, func([]byte, float64) bool {
		n++
		return n != limit
	})
	return n
}
