package command

import (
	"math"

	"slotbench/server/store"
)

// workRows says how to estimate the work of all commands that may be slow.
// Where an exact count would be too expensive, the estimate is an upper bound.
func workRows() []workRow {
	return []workRow{
		{"hgetall", 8, allElements},
		{"hkeys hvals", 4, allElements},
		{"smembers", 2, allElements},
		{"hrandfield srandmember zrandmember", 6, visitedAtRandom},
		{"spop zpopmin zpopmax", 8, poppedElements},

		{"lpop rpop", 2, poppedElements},
		{"lmpop", 2, multiPopElements},
		{"zmpop", 8, multiPopElements},
		{"lrange", 2, indexSpan},
		{"ltrim", 1, trimSteps},
		{"lrem lpos linsert", 1, listSearchSteps},

		{"sunion", 12, sumFrom(0)},
		{"sdiff", 4, sumFrom(0)},
		{"sinter sintercard", 3, leastFrom(0)},
		{"sunionstore", 12, sumFrom(1)},
		{"sdiffstore", 6, sumFrom(1)},
		{"sinterstore", 4, leastFrom(1)},

		{"zunion zdiff", 8, sumFrom(0)},
		{"zinter zintercard", 4, leastFrom(0)},
		{"zunionstore zdiffstore", 8, sumFrom(1)},
		{"zinterstore", 6, leastFrom(1)},
		{"zrange", 1, rangeMembers(rangeQuery{}, 1)},
		{"zrevrange", 1, rangeMembers(rangeQuery{reverse: true, fixed: true}, 1)},
		{"zrangebyscore", 1, rangeMembers(rangeQuery{kind: byScore, fixed: true}, 1)},
		{"zrevrangebyscore", 1, rangeMembers(rangeQuery{kind: byScore, reverse: true, fixed: true}, 1)},
		{"zrangebylex", 1, rangeMembers(rangeQuery{kind: byLex, fixed: true}, 1)},
		{"zrevrangebylex", 1, rangeMembers(rangeQuery{kind: byLex, reverse: true, fixed: true}, 1)},
		{"zrangestore", 6, rangeMembers(rangeQuery{storing: true}, 2)},
		{"zremrangebyrank", 6, rangeMembers(rangeQuery{fixed: true}, 1)},
		{"zremrangebyscore", 6, rangeMembers(rangeQuery{kind: byScore, fixed: true}, 1)},
		{"zremrangebylex", 6, rangeMembers(rangeQuery{kind: byLex, fixed: true}, 1)},

		{"xrange xrevrange", 8, rangeEntries},
		{"xread xreadgroup", 8, unreadEntries},
		{"xpending xautoclaim", 4, pendingEntries(1)},
		{"xgroup|destroy xgroup|delconsumer", 4, pendingEntries(2)},
		{"xdel xclaim", 40, func(c *Context) int { return len(c.Args) }},
		{"xtrim", 1, allElements},
		{"xinfo|stream", 1, streamInfoSteps},
		{"georadius georadius_ro", placeSteps, examinedPlaces(aroundPlace)},
		{"georadiusbymember georadiusbymember_ro", placeSteps, examinedPlaces(aroundMember)},
		{"geosearch", placeSteps, examinedPlaces(searchArea)},
		{"geosearchstore", placeSteps, examinedPlaces(storeArea)},
		{"pfcount pfmerge", 400, func(c *Context) int { return len(c.positions) - 1 }},

		{"sort sort_ro", 20, allElements},
		{"dump", 8, valueSteps},
		{"copy", 1, valueSteps},
		{"restore", 4, restoredElements},

		{"getrange substr", 1, valueSteps},
		{"append", 1, valueSteps},
		{"setrange setbit", 1, growthSteps},
		{"bitcount bitpos", 1, bitCountSteps},
		{"bitop", 2, bitOpSteps},
		{"lcs", 1, lcsWork},
	}
}

// allElements returns how many elements the command's first key holds.
func allElements(c *Context) int { return elements(c.entry(1)) }

// valueSteps returns how many steps it takes to copy the value of the command's
// first key.
func valueSteps(c *Context) int {
	e := c.entry(1)
	if e.Object != nil {
		return int(e.Object.Bytes() / stepBytes)
	}
	return len(e.Value) / stepBytes
}

// scannedBytes is the number of bytes that BITCOUNT scans in one step.
const scannedBytes = 8 * stepBytes

// bitCountSteps returns the number of steps that BITCOUNT needs for the value.
func bitCountSteps(c *Context) int { return len(c.entry(1).Value) / scannedBytes }

// restoredElements returns an upper bound on the number of elements in a
// RESTORE payload.
func restoredElements(c *Context) int { return len(c.Args[3]) / packedElementBytes }

// poppedElements returns the number of elements that a command such as LPOP
// removes.
func poppedElements(c *Context) int {
	if len(c.Args) < 3 {
		return 1
	}
	n, _ := parseInt(c.Args[2])
	return min(elements(c.entry(1)), int(max(n, 0)))
}

// visitedAtRandom returns the number of elements that a command such as
// SRANDMEMBER must visit.
func visitedAtRandom(c *Context) int {
	if len(c.Args) < 3 {
		return 1
	}
	n, _ := parseInt(c.Args[2])
	if n < 0 {
		return int(min(-max(n, -math.MaxInt64), maxRandomPicks))
	}
	size := elements(c.entry(1))
	if drawingIsFaster(int(min(n, int64(size))), size) {
		return int(n)
	}
	return size // the command visits all elements once
}

// multiPopElements returns an upper bound on the number of elements that LMPOP
// or ZMPOP removes.
func multiPopElements(c *Context) int {
	last := len(c.Args) - 1
	if !isWord(c.Args[last-1], "count") {
		return 1
	}
	n, _ := parseInt(c.Args[last])
	most := 0
	for _, at := range c.positions {
		most = max(most, elements(c.entry(at)))
	}
	return min(most, int(max(n, 0)))
}

// sumFrom returns a function that sums the element counts of several keys. It
// skips the first `first` keys, since a destination does not count.
func sumFrom(first int) func(*Context) int {
	return func(c *Context) (sum int) {
		for _, at := range c.positions[min(first, len(c.positions)):] {
			sum += elements(c.entry(at))
		}
		return sum
	}
}

// leastFrom returns a function for intersections. It multiplies the size of the
// smallest collection by the number of keys. It skips the first `first` keys,
// since a destination does not count.
func leastFrom(first int) func(*Context) int {
	return func(c *Context) int {
		keys := c.positions[min(first, len(c.positions)):]
		least := math.MaxInt32
		for _, at := range keys {
			least = min(least, elements(c.entry(at)))
		}
		return least * len(keys)
	}
}

// indexes returns the length of a list, and the range that the arguments of
// LRANGE or LTRIM select. For a short list, it always returns the whole range,
// since the work is small.
func (c *Context) indexes() (n, from, to int) {
	if n = elements(c.entry(1)); n <= loopWork {
		return n, 0, n
	}
	start, _ := parseInt(c.Args[2])
	stop, _ := parseInt(c.Args[3])
	from, to = indexRange(start, stop, n)
	return n, from, to
}

// indexSpan returns the number of elements that LRANGE returns.
func indexSpan(c *Context) int {
	_, from, to := c.indexes()
	return to - from
}

// searchedPerStep is the number of list elements that a search compares in one
// step.
const searchedPerStep = 8

// listSearchSteps returns the number of steps that a search through a whole list
// needs.
func listSearchSteps(c *Context) int { return elements(c.entry(1)) / searchedPerStep }

// trimmedPerStep is the number of list elements that LTRIM removes in one
// step. The number is large, since LTRIM removes whole nodes.
const trimmedPerStep = 16

// trimSteps returns the number of steps that LTRIM needs to remove elements.
func trimSteps(c *Context) int {
	n, from, to := c.indexes()
	return (n - (to - from)) / trimmedPerStep
}

// rangeMembers returns a function that counts the members in a range of a
// sorted set. `at` is the position of the key, and the range follows it. If the
// set is small, the function returns the size of the whole set.
func rangeMembers(q rangeQuery, at int) func(*Context) int {
	q.count = -1
	return func(c *Context) (n int) {
		e := c.entry(at)
		n = elements(e)
		if e.Type != store.SortedSet || e.Object == nil || n < loopWork/8 {
			return n
		}
		c.withoutReply(func() {
			n = 0
			query := q
			if c.zQuery(&query, at+1) {
				z := zsetOf(e)
				n = z.find(&query).n
			}
		})
		return n
	}
}

// growthSteps returns the number of steps that SETRANGE or SETBIT needs. This
// is 0 if the value does not grow.
func growthSteps(c *Context) int {
	n, _ := parseInt(c.Args[2])
	if c.Command.Name == "setbit" {
		n /= 8
	}
	size := int64(len(c.entry(1).Value))
	if end := n + int64(len(c.Args[3])); end > size {
		return int(min(end, 1<<40) / stepBytes)
	}
	return 0
}

// bitOpSteps returns the number of steps that BITOP needs to read its
// sources.
func bitOpSteps(c *Context) (steps int) {
	for _, at := range c.positions[1:] {
		steps += len(c.entry(at).Value) / stepBytes
	}
	return steps
}

// cellsPerStep is the number of table cells that LCS computes in one step.
const cellsPerStep = 1 << 11

// lcsWork returns the number of steps that LCS needs.
func lcsWork(c *Context) int {
	a, b := len(c.entry(1).Value), len(c.entry(2).Value)
	return a*b/cellsPerStep + (a+b)/stepBytes
}
