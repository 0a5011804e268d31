package datatypes

import (
	"cmp"
	"math"
	"slices"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

func sortedSetMultiKeyRows() []handler.Command {
	replying := func(name string, how zMerging) handler.Command {
		return handler.Command{Name: name, Arity: -3, Flags: readOnly | movableKeys, KeySpec: "RO ACCESS",
			Keys: handler.CountedKeys(1, 1),
			Run:  func(c *handler.Call) { zMerge(c, how, 1) }}
	}
	storing := func(name string, how zMerging) handler.Command {
		return handler.Command{Name: name, Arity: -4, Flags: write | denyOOM | movableKeys, First: 1, KeySpec: "OW UPDATE|RO ACCESS",
			Keys: func(positions []int, args [][]byte) ([]int, bool) {
				return handler.CountedKeys(2, 1)(append(positions, 1), args)
			},
			Run: func(c *handler.Call) { zMerge(c, how, 2) }}
	}
	popping := func(name string, last bool) handler.Command {
		return handler.Command{Name: name, Arity: -3, Flags: write | noScript | blocking | fast, First: 1, Last: -2, KeySpec: "RW ACCESS DELETE",
			Run: func(c *handler.Call) { blockingPopScored(c, last) }}
	}
	return []handler.Command{
		replying("zunion", zUnion), replying("zinter", zIntersection), replying("zdiff", zDifference),
		replying("zintercard", zCardinality),
		storing("zunionstore", zUnion), storing("zinterstore", zIntersection), storing("zdiffstore", zDifference),
		{Name: "zmpop", Arity: -4, Flags: write | movableKeys, KeySpec: "RW ACCESS DELETE", Keys: handler.CountedKeys(1, 1),
			Run: zMPop},
		{Name: "bzmpop", Arity: -5, Flags: write | blocking | movableKeys, KeySpec: "RW ACCESS DELETE",
			Keys: handler.CountedKeys(2, 1), Run: bzMPop},
		popping("bzpopmin", false), popping("bzpopmax", true),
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
func zMerge(c *handler.Call, how zMerging, at int) {
	n, ok := c.IntArg(at)
	switch {
	case !ok:
		return
	case n < 1:
		c.Errorf("ERR at least 1 input key is needed for '%s' command", c.Host.CommandName())
		return
	case n > int64(len(c.Args)-at-1):
		c.Error(handler.ErrSyntax)
		return
	}
	for _, key := range c.Args[at+1 : at+1+int(n)] {
		c.TableOf(key).Peek(key) // delete expired keys first, since a later deletion would invalidate the other sets
	}
	sources := make([]mergeSource, n)
	for i := range sources {
		if !lookupMergeSource(c, &sources[i], c.Args[at+1+i]) {
			return
		}
	}
	o, ok := parseMergeOptions(c, how, sources, at+1+int(n), at == 2)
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
		storeSortedSet(c, c.Args[1], mergeSets(how, sources, o.aggregate))
	default:
		result := mergeSets(how, sources, o.aggregate)
		shape := shapeOf(c, o.withScores)
		beginMembers(c, result.Len(), shape)
		result.Each(func(member []byte, score float64) bool {
			replyMember(c, member, score, shape)
			return true
		})
	}
}

func parseMergeOptions(c *handler.Call, how zMerging, sources []mergeSource, at int, storing bool) (o mergeOptions, ok bool) {
	for at < len(c.Args) {
		left := len(c.Args) - at
		switch arg := c.Args[at]; {
		case (how == zUnion || how == zIntersection) && left > len(sources) && handler.IsWord(arg, "weights"):
			for i := range sources {
				if sources[i].weight, ok = parseScore(c.Args[at+1+i]); !ok {
					c.Error("ERR weight value is not a float")
					return o, false
				}
			}
			at += 1 + len(sources)
		case (how == zUnion || how == zIntersection) && left >= 2 && handler.IsWord(arg, "aggregate"):
			i, ok := c.WordArg(at+1, handler.ErrSyntax, "sum", "min", "max") // same order as the aggregate constants
			if !ok {
				return o, false
			}
			o.aggregate = aggregate(i)
			at += 2
		case how != zCardinality && !storing && handler.IsWord(arg, "withscores"):
			o.withScores = true
			at++
		case how == zCardinality && left >= 2 && handler.IsWord(arg, "limit"):
			if o.limit, ok = c.ValidInt(at+1, 0, handler.NoLimit, handler.ErrNegativeLimit); !ok {
				return o, false
			}
			at += 2
		default:
			c.Error(handler.ErrSyntax)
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

// lookupMergeSource looks up one of the sets. If the key has another type,
// lookupMergeSource replies with an error and returns false.
func lookupMergeSource(c *handler.Call, s *mergeSource, key []byte) bool {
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
		return 1, setHas(&s.set, member)
	}
	return s.sorted.score(member)
}

// each calls visit for each member and its score, until visit returns false.
// The score is not multiplied by the weight.
func (s *mergeSource) each(visit func(member []byte, score float64) bool) {
	if s.set.Type == store.Set {
		EachElement(s.set, func(member []byte) bool { return visit(member, 1) })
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
