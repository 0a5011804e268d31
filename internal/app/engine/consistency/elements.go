package consistency

import (
	"math"
	"slices"
	"strconv"

	"slotbench/internal/base/hash"
	"slotbench/internal/redis/rdb"
)

// This file counts the elements that the preload and the load give to a collection, for findings_lengths.go.

const (
	// manyElements is where Account.Added stops counting. A wider number would not fit an entry's cache line.
	manyElements = math.MaxUint8
	// maxPreloadedNames limits the memory in which the members of one preloaded collection are told apart.
	maxPreloadedNames = 1 << 16
)

// collection is the type of a key, and the least number of its elements.
type collection struct {
	kind   rdb.Kind // None: it is no hash, list, set or sorted set
	length int64
}

// preloadedElements sums up the writes of the preload to one key.
type preloadedElements struct {
	kind   rdb.Kind
	pushed int64
	names  []uint64 // hashes of fields or members; a collision only lowers the length
}

// add adds a write. It ignores those that it cannot read, which only lowers the length too.
func (p *preloadedElements) add(w *written) {
	switch w.name {
	case "LPUSH", "RPUSH":
		p.kind = rdb.List
		p.pushed += int64(len(w.args))
	case "SADD":
		p.addNames(rdb.Set, w.args, 1)
	case "HSET", "HMSET":
		p.addNames(rdb.Hash, w.args, 2)
	case "ZADD":
		if len(w.args) > 0 && isScore(w.args[0]) { // otherwise it has options
			p.addNames(rdb.SortedSet, w.args[1:], 2)
		}
	}
}

func isScore(arg []byte) bool {
	_, err := strconv.ParseFloat(string(arg), 64)
	return err == nil
}

// addNames adds the first argument, and those that follow it at a given step.
func (p *preloadedElements) addNames(kind rdb.Kind, args [][]byte, step int) {
	p.kind = kind
	for i := 0; i < len(args) && len(p.names) < maxPreloadedNames; i += step {
		p.names = append(p.names, hash.FNV1a(args[i]))
	}
}

// take returns the sum, and makes p ready for the next key.
func (p *preloadedElements) take() collection {
	slices.Sort(p.names)
	sum := collection{kind: p.kind, length: p.pushed + int64(len(slices.Compact(p.names)))}
	*p = preloadedElements{names: p.names[:0]}
	return sum
}

// mostElements returns the most elements that a write may add, unless it makes its key Exempt.
func (w *written) mostElements() int {
	switch {
	case w.effect != effectPresent:
		return 0
	case w.name == "SADD" || w.name == "LPUSH" || w.name == "RPUSH":
		return len(w.args)
	}
	return max(1, len(w.args)/2) // each element has a value or a score
}

func (a *Account) addElements(n int) { a.Added = uint8(min(int(a.Added)+n, manyElements)) }
