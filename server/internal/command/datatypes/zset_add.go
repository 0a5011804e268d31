package datatypes

import (
	"math"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

const errScoreNaN = "ERR resulting score is not a number (NaN)"

// addOptions holds the options of ZADD.
type addOptions struct {
	onlyNew, onlyOld         bool // options NX and XX
	onlyGreater, onlyLess    bool // options GT and LT
	countChanged, increments bool // options CH and INCR
}

// parseAddOptions parses the options of ZADD. The result `pairs` is the position of
// the first score in the arguments. If ok is false, parseAddOptions has replied
// with an error.
func parseAddOptions(c *handler.Call) (o addOptions, pairs int, ok bool) {
	pairs = 2
options:
	for ; pairs < len(c.Args); pairs++ {
		switch arg := c.Args[pairs]; {
		case len(arg) < 2 || len(arg) > 4 || arg[0] <= '9':
			break options
		case handler.IsWord(arg, "nx"):
			o.onlyNew = true
		case handler.IsWord(arg, "xx"):
			o.onlyOld = true
		case handler.IsWord(arg, "gt"):
			o.onlyGreater = true
		case handler.IsWord(arg, "lt"):
			o.onlyLess = true
		case handler.IsWord(arg, "ch"):
			o.countChanged = true
		case handler.IsWord(arg, "incr"):
			o.increments = true
		default:
			break options
		}
	}
	switch n := len(c.Args) - pairs; {
	case n == 0 || n%2 != 0:
		c.Error(handler.ErrSyntax)
	case o.onlyNew && o.onlyOld:
		c.Error("ERR XX and NX options at the same time are not compatible")
	case o.onlyGreater && o.onlyNew || o.onlyLess && o.onlyNew || o.onlyGreater && o.onlyLess:
		c.Error("ERR GT, LT, and/or NX options at the same time are not compatible")
	case o.increments && n > 2:
		c.Error("ERR INCR option supports a single increment-element pair")
	default:
		return o, pairs, true
	}
	return o, pairs, false
}

func zAdd(c *handler.Call) {
	if o, pairs, ok := parseAddOptions(c); ok {
		addScored(c, o, pairs)
	}
}

func zIncrBy(c *handler.Call) { addScored(c, addOptions{increments: true}, 2) }

// addition says what ZADD has done with a member.
type addition uint8

const (
	memberUnchanged addition = iota // the member already had this score
	memberRefused                   // an option does not permit the change
	memberAdded
	memberChanged
	scoreNaN
)

// addScored adds the members in the arguments with their scores. The first
// score is c.Args[pairs].
func addScored(c *handler.Call, o addOptions, pairs int) {
	minusZero := false // a listpack stores -0 as 0, so it matters when the set is enlarged
	for at := pairs; at < len(c.Args); at += 2 {
		score, ok := parseScore(c.Args[at])
		if !ok {
			c.Error(handler.ErrNotFloat)
			return
		}
		minusZero = minusZero || (score == 0 && math.Signbit(score))
	}
	z, ok := lookupSortedSet(c, c.Args[1])
	if !ok {
		return
	}
	if len(c.Args)-pairs >= 2*manyMembers && !z.exists() && o == (addOptions{}) && !minusZero {
		storeSortedSet(c, z.key, sortedSetFrom(c.Args[pairs:]))
		return
	}
	var counts additions
	var score float64
	for at := pairs; at < len(c.Args); at += 2 {
		score, _ = parseScore(c.Args[at])
		var became addition
		became, score = addMember(c, &z, o, score, c.Args[at+1])
		counts[became]++
	}
	replyAdditions(c, &z, o, &counts, score)
}

// A new set with at least manyMembers is built as ZUNIONSTORE builds its result,
// since inserting them into a listpack takes quadratic time.
const manyMembers = 32

// sortedSetFrom returns a set with the given members, each of which follows its
// valid score.
func sortedSetFrom(pairs [][]byte) *value.SortedSet {
	s := value.NewSortedSetFor(len(pairs) / 2)
	for ; len(pairs) > 0; pairs = pairs[2:] {
		score, _ := parseScore(pairs[0])
		s.Put(pairs[1], score)
	}
	return s
}

// additions counts the members of a ZADD by outcome.
type additions [scoreNaN + 1]int64

// replyAdditions replies to ZADD or GEOADD after all members were added.
// `counts` holds the outcomes, and `score` is the new score of the last member.
func replyAdditions(c *handler.Call, z *zset, o addOptions, counts *additions, score float64) {
	if z.large != nil && counts[memberAdded]+counts[memberChanged] > 0 {
		z.table.Changed(z.key)
	}
	switch {
	case counts[scoreNaN] > 0:
		c.Error(errScoreNaN)
	case o.increments && counts[memberRefused] > 0:
		c.Null()
	case o.increments:
		replyScore(c, score)
	case o.countChanged:
		c.Int(counts[memberAdded] + counts[memberChanged])
	default:
		c.Int(counts[memberAdded])
	}
}

// addMember adds a member to a set, or changes its score if the options permit
// it. It returns what was done, and the new score of the member.
func addMember(c *handler.Call, z *zset, o addOptions, score float64, member []byte) (addition, float64) {
	at, found := -1, false
	var was float64
	switch {
	case z.large != nil:
		was, found = z.large.Score(member)
	case z.packed != nil:
		if at = listpack.Find(z.packed, listpack.First, member, 2); at >= 0 {
			at, found = listpack.Next(z.packed, at), true
			was, _ = packedScore(z.packed, at)
		}
	}
	if !found {
		if o.onlyOld {
			return memberRefused, 0
		}
		insertMember(c, z, score, member)
		return memberAdded, score
	}
	if o.onlyNew {
		return memberRefused, 0
	}
	if o.increments {
		score += was
	}
	switch {
	case math.IsNaN(score):
		return scoreNaN, 0
	case o.onlyGreater && score <= was || o.onlyLess && score >= was:
		return memberRefused, 0
	case score == was:
		return memberUnchanged, score
	case z.large != nil:
		z.large.Put(member, score)
	default:
		z.changePacked(at, score, member)
	}
	return memberChanged, score
}

// insertMember adds a member that the set does not contain. The key need not
// exist yet.
func insertMember(c *handler.Call, z *zset, score float64, member []byte) {
	limits := c.Host.Limits()
	if z.large == nil && (z.size() >= limits.SortedSetEntries || len(member) > limits.SortedSetValueBytes ||
		len(z.packed)+len(member) > maxPackedBytes) {
		z.enlarge()
	}
	if z.large != nil {
		z.large.Put(member, score)
		return
	}
	var scratch [scoreTextBytes]byte
	text := value.AppendPackedScore(scratch[:0], score)
	if z.packed == nil {
		firstMember(c, z, member, text)
		return
	}
	at := packedPlace(z.packed, score, member)
	z.packed = edit(z.table, z.key, z.packed, listpack.Splice(z.packed, at, 0, member, text))
}

// firstMember creates a set with one member. It writes the listpack into the
// unused part of the reply buffer, which saves an allocation.
func firstMember(c *handler.Call, z *zset, member, score []byte) {
	lp := listpack.AppendNew(c.Out[len(c.Out):])
	lp = listpack.Append(listpack.Append(lp, member), score)
	z.table.Set(z.key, store.Entry{Type: store.SortedSet, Value: lp})
	e, _ := z.table.Peek(z.key)
	z.packed = e.Value
}

// changePacked changes the score of a member in a listpack. The old score is at
// scoreAt.
func (z *zset) changePacked(scoreAt int, score float64, member []byte) {
	var scratch [scoreTextBytes]byte
	text := value.AppendPackedScore(scratch[:0], score)
	if staysBetween(z.packed, scoreAt, score) {
		z.packed = edit(z.table, z.key, z.packed, listpack.Splice(z.packed, scoreAt, 1, text))
		return
	}
	z.movePacked(listpack.Prev(z.packed, scoreAt), score, member, text)
}

// movePacked changes the score of a member in a listpack, and moves the member
// to its new sorted position. The member is currently at position `at`. `text`
// is the new score, formatted.
func (z *zset) movePacked(at int, score float64, member, text []byte) {
	before := len(z.packed)
	cut := listpack.Splice(z.packed, at, 2)
	after := before + cut.Grow() + listpack.ElementBytes(member) + listpack.ElementBytes(text)
	room := z.table.Resize(z.key, max(before, after), store.Plain)
	cut.Apply(room, before)
	left := room[:before+cut.Grow()]
	change := listpack.Splice(left, packedPlace(left, score, member), 0, member, text)
	change.Apply(room, len(left))
	z.packed = room
	if after < before {
		z.packed = z.table.Resize(z.key, after, store.Plain)
	}
}

func zRem(c *handler.Call) {
	z, ok := lookupSortedSet(c, c.Args[1])
	if !ok {
		return
	}
	n := int64(0)
	for _, member := range c.Args[2:] {
		switch {
		case z.large != nil:
			n += int64(handler.BoolToInt(z.large.Remove(member)))
		case z.packed != nil:
			if at := listpack.Find(z.packed, listpack.First, member, 2); at >= 0 {
				n++
				z.cutPacked(at, 1)
			}
		}
	}
	if z.large != nil {
		finishChange(z.table, z.key, n > 0, z.large.Len() == 0)
	}
	c.Int(n)
}

// cutPacked removes `pairs` members from a listpack, beginning at position
// `at`. If the set becomes empty, it deletes the key.
func (z *zset) cutPacked(at, pairs int) {
	e := listpack.Splice(z.packed, at, 2*pairs)
	if len(z.packed)+e.Grow() == listpack.EmptyBytes {
		z.table.Delete(z.key)
		z.packed = nil
		return
	}
	z.packed = edit(z.table, z.key, z.packed, e)
}

// remove removes the members with the ranks in s. The set must have these
// ranks.
func (z *zset) remove(s rankSpan) {
	switch {
	case s.n == 0:
	case s.n == z.size():
		z.table.Delete(z.key)
		z.packed, z.large = nil, nil
	case z.large != nil:
		z.large.RemoveRange(s.first, s.n)
		z.table.Changed(z.key)
	default:
		z.cutPacked(listpack.Seek(z.packed, 2*s.first), s.n)
	}
}
