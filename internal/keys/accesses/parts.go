package accesses

import (
	"bytes"
	"slices"
	"strconv"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
)

// Part describes how an Edit or a Touch changes the size of a value. What an Edit
// writes is in Access.Value.
type Part struct {
	// Members holds the fields or members that an Edit writes, or a Touch removes. It is
	// empty for lists, streams and strings, to which each Edit adds.
	Members   [][]byte
	Popped    uint64 // the number of elements that are removed without being named
	Most      uint64 // the length to which the collection is cut; 0: none
	Overwrite bool   // a string is at least as long as Access.Value afterwards, instead of growing by it
}

const (
	// largeElementBytes is the length above which an element ends a collection's
	// packed encoding.
	largeElementBytes = 64
	// maxCount is the largest count or offset in a command that is taken as it is.
	maxCount = 1 << 32
)

// describeEdit completes the access of a command that adds to a value. args are those
// after the key.
func (p *Part) describeEdit(a *Access, c *keyspec.Command, kind rdb.Kind, args [][]byte) {
	a.Value.Kind = kind
	switch name := c.Name; c.Change {
	case keyspec.AddsMembers:
		if kind != rdb.SortedSet {
			a.Value.Elements = p.name(args, c.Member(), c.Group)
			a.Value.addTexts(args)
			break
		}
		a.Value.Elements = p.name(skipWords(args, "NX", "XX", "GT", "LT", "CH", "INCR"), c.Member(), c.Group)
		a.Value.addTexts(p.Members) // scores are no texts
	case keyspec.Pushes:
		a.Value.addTexts(args)
		a.Value.Elements = uint64(len(args))
	case keyspec.SetsElement:
	case keyspec.AddsEntry:
		p.describeEntry(a, skipWords(args, "NOMKSTREAM", "KEEPREF", "DELREF", "ACKED"))
	case keyspec.Appends:
		a.Value = stringOf(0)
		a.Value.addTexts(args)
	case keyspec.SetsRange:
		a.Value = stringOf(countAt(args, 0))
		a.Value.addTexts(args[min(1, len(args)):])
		p.Overwrite = true
	case keyspec.SetsBit:
		a.Value = stringOf(countAt(args, 0)/8 + 1)
		p.Overwrite = true
	case keyspec.Moves:
		a.Op = Touch // the source may have been empty, as it is for a worker that polls
		a.Opaque = name
	default: // the value grows by the arguments at most
		a.Opaque = name
		a.Value = stringOf(0)
		a.Value.addTexts(args)
	}
}

// describeEntry completes the access of XADD. args begin with its limit or its id.
func (p *Part) describeEntry(a *Access, args [][]byte) {
	args = p.describeLimit(a, "XADD", args)
	for i := 2; i < len(args); i += 2 { // a stream stores the names of the fields only once
		a.Value.TextBytes += uint64(len(args[i]))
	}
	a.Value.Elements = 1
}

// describeLimit reads the limit of a stream, if args begin with one, and returns the
// arguments after it.
func (p *Part) describeLimit(a *Access, name string, args [][]byte) [][]byte {
	if len(args) == 0 || !hasOption(args[:1], "MAXLEN") && !hasOption(args[:1], "MINID") {
		return args
	}
	rest := skipWords(args[1:], "~", "=")
	if hasOption(args[:1], "MAXLEN") {
		p.Most = max(countAt(rest, 0), 1)
	} else {
		a.Opaque = name + " MINID"
	}
	rest = rest[min(1, len(rest)):]
	if len(rest) > 1 && hasOption(rest[:1], "LIMIT") {
		return rest[2:]
	}
	return rest
}

// describeTouch completes the access of a command that changes only a value that exists.
func (p *Part) describeTouch(a *Access, c *keyspec.Command, args [][]byte) {
	switch name := c.Name; c.Change {
	case keyspec.RemovesMembers:
		p.name(args, 0, 1)
	case keyspec.Moves:
		if c.Kind() == rdb.Set {
			p.name(args, 1, 1)
		} else {
			p.Popped = 1
		}
	case keyspec.Pops:
		p.Popped = max(countAt(args, 0), 1)
	case keyspec.PopsOne:
		p.Popped = 1
	case keyspec.RemovesEntries:
		p.Popped = uint64(len(args))
	case keyspec.TrimsStream:
		p.describeLimit(a, name, args)
	case keyspec.KeepsRanks, keyspec.RemovesRanks:
		if len(args) != 2 || !p.describeRanks(c.Change == keyspec.KeepsRanks, numberOf(args[0]), numberOf(args[1])) {
			a.Opaque = name
		}
	case keyspec.Delivers, keyspec.Acknowledges:
	default:
		a.Opaque = name
	}
}

// describeRanks describes a command that keeps, or else removes, a range of ranks. It
// reports false if the effect depends on the length in another way than by a limit.
func (p *Part) describeRanks(keeps bool, first, last int64) bool {
	switch {
	case keeps && (first < 0) == (last < 0): // LTRIM 0 99
		p.Most = uint64(max(last-first+1, 1))
	case keeps && first >= 0: // LTRIM 10 -1
		p.Popped = uint64(first - last - 1)
	case !keeps && first >= 0 && last < 0: // ZREMRANGEBYRANK 0 -101
		p.Most = uint64(max(first-last-1, 1))
	case !keeps && (first < 0) == (last < 0):
		p.Popped = uint64(max(last-first+1, 0))
	default:
		return false
	}
	return true
}

// name sets p.Members to some of the arguments, and returns their number.
func (p *Part) name(args [][]byte, first, step int) uint64 {
	for i := first; i < len(args); i += step {
		p.Members = append(p.Members, args[i])
	}
	return uint64(len(p.Members))
}

func (v *Value) addTexts(texts [][]byte) {
	for _, text := range texts {
		v.TextBytes += uint64(len(text))
		v.Large = v.Large || len(text) > largeElementBytes
		v.Texts = v.Texts || !isInteger(text)
	}
}

// skipWords returns the arguments after those at the beginning that are among the words.
func skipWords(args [][]byte, words ...string) [][]byte {
	for i, arg := range args {
		if !slices.ContainsFunc(words, func(word string) bool { return bytes.EqualFold(arg, []byte(word)) }) {
			return args[i:]
		}
	}
	return nil
}

// numberOf returns 0 for a text that is no number, since the server refuses its command.
func numberOf(text []byte) int64 {
	n, _ := strconv.ParseInt(string(text), 10, 64)
	return max(-maxCount, min(n, maxCount))
}

// countAt returns an argument as a count, or 0 if there is none.
func countAt(args [][]byte, at int) uint64 {
	if at >= len(args) {
		return 0
	}
	return uint64(max(0, numberOf(args[at])))
}
