package datatypes

import (
	"math"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// WorkRows says how to estimate the work of the commands that may be slow.
// Where an exact count would be too expensive, the estimate is an upper bound.
func WorkRows() []handler.WorkRow {
	return []handler.WorkRow{
		{Commands: "hgetall", Steps: 8, Units: allElements},
		{Commands: "hkeys hvals", Steps: 4, Units: allElements},
		{Commands: "smembers", Steps: 2, Units: allElements},
		{Commands: "hrandfield srandmember zrandmember", Steps: 6, Units: visitedAtRandom},
		{Commands: "spop zpopmin zpopmax", Steps: 8, Units: poppedElements},

		{Commands: "lpop rpop", Steps: 2, Units: poppedElements},
		{Commands: "lmpop", Steps: 2, Units: multiPopElements},
		{Commands: "zmpop", Steps: 8, Units: multiPopElements},
		{Commands: "lrange", Steps: 2, Units: indexSpan},
		{Commands: "ltrim", Steps: 1, Units: trimSteps},
		{Commands: "lrem lpos linsert", Steps: 1, Units: listSearchSteps},

		{Commands: "sunion", Steps: 12, Units: sumFrom(0)},
		{Commands: "sdiff", Steps: 4, Units: sumFrom(0)},
		{Commands: "sinter sintercard", Steps: 3, Units: leastFrom(0)},
		{Commands: "sunionstore", Steps: 12, Units: sumFrom(1)},
		{Commands: "sdiffstore", Steps: 6, Units: sumFrom(1)},
		{Commands: "sinterstore", Steps: 4, Units: leastFrom(1)},

		{Commands: "zunion zdiff", Steps: 8, Units: sumFrom(0)},
		{Commands: "zinter zintercard", Steps: 4, Units: leastFrom(0)},
		{Commands: "zunionstore zdiffstore", Steps: 8, Units: sumFrom(1)},
		{Commands: "zinterstore", Steps: 6, Units: leastFrom(1)},
		{Commands: "zrange", Steps: 1, Units: rangeMembers(rangeQuery{}, 1)},
		{Commands: "zrevrange", Steps: 1, Units: rangeMembers(rangeQuery{reverse: true, fixed: true}, 1)},
		{Commands: "zrangebyscore", Steps: 1, Units: rangeMembers(rangeQuery{kind: byScore, fixed: true}, 1)},
		{Commands: "zrevrangebyscore", Steps: 1, Units: rangeMembers(rangeQuery{kind: byScore, reverse: true, fixed: true}, 1)},
		{Commands: "zrangebylex", Steps: 1, Units: rangeMembers(rangeQuery{kind: byLex, fixed: true}, 1)},
		{Commands: "zrevrangebylex", Steps: 1, Units: rangeMembers(rangeQuery{kind: byLex, reverse: true, fixed: true}, 1)},
		{Commands: "zrangestore", Steps: 6, Units: rangeMembers(rangeQuery{storing: true}, 2)},
		{Commands: "zremrangebyrank", Steps: 6, Units: rangeMembers(rangeQuery{fixed: true}, 1)},
		{Commands: "zremrangebyscore", Steps: 6, Units: rangeMembers(rangeQuery{kind: byScore, fixed: true}, 1)},
		{Commands: "zremrangebylex", Steps: 6, Units: rangeMembers(rangeQuery{kind: byLex, fixed: true}, 1)},

		{Commands: "xrange xrevrange", Steps: 8, Units: rangeEntries},
		{Commands: "xread xreadgroup", Steps: 8, Units: unreadEntries},
		{Commands: "xpending xautoclaim", Steps: 4, Units: pendingEntries(1)},
		{Commands: "xgroup|destroy xgroup|delconsumer", Steps: 4, Units: pendingEntries(2)},
		{Commands: "xdel xclaim", Steps: 40, Units: func(c *handler.Call) int { return len(c.Args) }},
		{Commands: "xtrim", Steps: 1, Units: allElements},
		{Commands: "xinfo|stream", Steps: 1, Units: streamInfoSteps},
		{Commands: "georadius georadius_ro", Steps: placeSteps, Units: examinedPlaces(aroundPlace)},
		{Commands: "georadiusbymember georadiusbymember_ro", Steps: placeSteps, Units: examinedPlaces(aroundMember)},
		{Commands: "geosearch", Steps: placeSteps, Units: examinedPlaces(searchArea)},
		{Commands: "geosearchstore", Steps: placeSteps, Units: examinedPlaces(storeArea)},
		{Commands: "pfcount pfmerge", Steps: 400, Units: func(c *handler.Call) int { return len(c.KeyPositions) - 1 }},

		{Commands: "sort sort_ro", Steps: 20, Units: allElements},

		{Commands: "getrange substr", Steps: 1, Units: handler.ValueSteps},
		{Commands: "append", Steps: 1, Units: handler.ValueSteps},
		{Commands: "setrange setbit", Steps: 1, Units: growthSteps},
		{Commands: "bitcount bitpos", Steps: 1, Units: bitCountSteps},
		{Commands: "bitop", Steps: 2, Units: bitOpSteps},
		{Commands: "lcs", Steps: 1, Units: lcsWork},
	}
}

// allElements returns how many elements the command's first key holds.
func allElements(c *handler.Call) int { return handler.Elements(c.Peek(1)) }

// scannedBytes is the number of bytes that BITCOUNT scans in one step.
const scannedBytes = 8 * handler.StepBytes

// bitCountSteps returns the number of steps that BITCOUNT needs for the value.
func bitCountSteps(c *handler.Call) int { return len(c.Peek(1).Value) / scannedBytes }

// poppedElements returns the number of elements that a command such as LPOP
// removes.
func poppedElements(c *handler.Call) int {
	if len(c.Args) < 3 {
		return 1
	}
	n, _ := handler.ParseInt(c.Args[2])
	return min(handler.Elements(c.Peek(1)), int(max(n, 0)))
}

// visitedAtRandom returns the number of elements that a command such as
// SRANDMEMBER must visit.
func visitedAtRandom(c *handler.Call) int {
	if len(c.Args) < 3 {
		return 1
	}
	n, _ := handler.ParseInt(c.Args[2])
	if n < 0 {
		return int(min(-max(n, -math.MaxInt64), maxRandomPicks))
	}
	size := handler.Elements(c.Peek(1))
	if drawingIsFaster(int(min(n, int64(size))), size) {
		return int(n)
	}
	return size // the command visits all elements once
}

// multiPopElements returns an upper bound on the number of elements that LMPOP
// or ZMPOP removes.
func multiPopElements(c *handler.Call) int {
	last := len(c.Args) - 1
	if !handler.IsWord(c.Args[last-1], "count") {
		return 1
	}
	n, _ := handler.ParseInt(c.Args[last])
	most := 0
	for _, at := range c.KeyPositions {
		most = max(most, handler.Elements(c.Peek(at)))
	}
	return min(most, int(max(n, 0)))
}

// sumFrom returns a function that sums the element counts of several keys. It
// skips the first `first` keys, since a destination does not count.
func sumFrom(first int) func(*handler.Call) int {
	return func(c *handler.Call) (sum int) {
		for _, at := range c.KeyPositions[min(first, len(c.KeyPositions)):] {
			sum += handler.Elements(c.Peek(at))
		}
		return sum
	}
}

// leastFrom returns a function for intersections. It multiplies the size of the
// smallest collection by the number of keys. It skips the first `first` keys,
// since a destination does not count.
func leastFrom(first int) func(*handler.Call) int {
	return func(c *handler.Call) int {
		keys := c.KeyPositions[min(first, len(c.KeyPositions)):]
		least := math.MaxInt32
		for _, at := range keys {
			least = min(least, handler.Elements(c.Peek(at)))
		}
		return least * len(keys)
	}
}

// listIndexes returns the length of a list, and the range that the arguments of
// LRANGE or LTRIM select. For a short list, it always returns the whole range,
// since the work is small.
func listIndexes(c *handler.Call) (n, from, to int) {
	if n = handler.Elements(c.Peek(1)); n <= handler.LoopWork {
		return n, 0, n
	}
	start, _ := handler.ParseInt(c.Args[2])
	stop, _ := handler.ParseInt(c.Args[3])
	from, to = indexRange(start, stop, n)
	return n, from, to
}

// indexSpan returns the number of elements that LRANGE returns.
func indexSpan(c *handler.Call) int {
	_, from, to := listIndexes(c)
	return to - from
}

// searchedPerStep is the number of list elements that a search compares in one
// step.
const searchedPerStep = 8

// listSearchSteps returns the number of steps that a search through a whole list
// needs.
func listSearchSteps(c *handler.Call) int { return handler.Elements(c.Peek(1)) / searchedPerStep }

// trimmedPerStep is the number of list elements that LTRIM removes in one
// step. The number is large, since LTRIM removes whole nodes.
const trimmedPerStep = 16

// trimSteps returns the number of steps that LTRIM needs to remove elements.
func trimSteps(c *handler.Call) int {
	n, from, to := listIndexes(c)
	return (n - (to - from)) / trimmedPerStep
}

// rangeMembers returns a function that counts the members in a range of a
// sorted set. `at` is the position of the key, and the range follows it. If the
// set is small, the function returns the size of the whole set.
func rangeMembers(q rangeQuery, at int) func(*handler.Call) int {
	q.count = -1
	return func(c *handler.Call) (n int) {
		e := c.Peek(at)
		n = handler.Elements(e)
		if e.Type != store.SortedSet || e.Object == nil || n < handler.LoopWork/8 {
			return n
		}
		c.WithoutReply(func() {
			n = 0
			query := q
			if zQuery(c, &query, at+1) {
				z := zsetOf(e)
				n = z.find(&query).n
			}
		})
		return n
	}
}

// growthSteps returns the number of steps that SETRANGE or SETBIT needs. This
// is 0 if the value does not grow.
func growthSteps(c *handler.Call) int {
	n, _ := handler.ParseInt(c.Args[2])
	if c.Host.CommandName() == "setbit" {
		n /= 8
	}
	size := int64(len(c.Peek(1).Value))
	if end := n + int64(len(c.Args[3])); end > size {
		return int(min(end, 1<<40) / handler.StepBytes)
	}
	return 0
}

// bitOpSteps returns the number of steps that BITOP needs to read its
// sources.
func bitOpSteps(c *handler.Call) (steps int) {
	for _, at := range c.KeyPositions[1:] {
		steps += len(c.Peek(at).Value) / handler.StepBytes
	}
	return steps
}

// cellsPerStep is the number of table cells that LCS computes in one step.
const cellsPerStep = 1 << 11

// lcsWork returns the number of steps that LCS needs.
func lcsWork(c *handler.Call) int {
	a, b := len(c.Peek(1).Value), len(c.Peek(2).Value)
	return a*b/cellsPerStep + (a+b)/handler.StepBytes
}
