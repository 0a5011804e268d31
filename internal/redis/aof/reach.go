package aof

import (
	"hash/maphash"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/slot"
)

// Reach says which keys of a base the commands after it name, and what becomes of the
// others. Only the named keys need to be loaded into a Keyspace.
type Reach struct {
	seed maphash.Seed
	// names holds hashes, for all databases together. A collision only loads a key in vain.
	names map[uint64]struct{}
	marks [1 << 16]uint8 // a bit for each of names; unlike them, it stays in the processor's cache
	found []keyspec.Key

	selected int
	// ends maps a database of the base to the one that now has its keys, and origins is the
	// inverse. Both lack the databases that were never swapped.
	ends, origins renumbering
	flushed       map[int]bool // by the database of the base
	flushedAll    bool
	emptied       slotSet
}

type renumbering map[int]int

func (r renumbering) of(db int) int {
	if other, changed := r[db]; changed {
		return other
	}
	return db
}

// NewReach returns the Reach of no commands.
func NewReach() *Reach {
	return &Reach{seed: maphash.MakeSeed(), names: map[uint64]struct{}{}, ends: renumbering{}, origins: renumbering{}, flushed: map[int]bool{}}
}

// Select selects the database for the following commands.
func (r *Reach) Select(db int) { r.selected = db }

// Add adds the next command. It returns its keys, which are valid until the next call.
func (r *Reach) Add(c *Command) []keyspec.Key {
	spec := keyspec.Find(c.Args)
	if spec == nil {
		return nil
	}
	r.found, _ = spec.Keys(r.found[:0], c.Args)
	for _, k := range r.found {
		hash := maphash.Bytes(r.seed, c.Args[k.Arg])
		r.names[hash] = struct{}{}
		r.marks[uint16(hash)] |= 1 << (hash >> 61)
	}
	switch spec.Name {
	case "SELECT":
		r.selected = c.number(1, r.selected)
	case "FLUSHALL":
		r.flushedAll = true
	case "FLUSHDB":
		r.flushed[r.origins.of(r.selected)] = true
	case "SWAPDB":
		a, b := c.number(1, 0), c.number(2, 0)
		r.origins[a], r.origins[b] = r.origins.of(b), r.origins.of(a)
		r.ends[r.origins[a]] = a
		r.ends[r.origins[b]] = b
	case "CLUSTER", "TRIMSLOTS":
		r.emptied.addEmptied(c)
	}
	return r.found
}

// Names reports whether a command may name a key. A nil Reach names every key.
func (r *Reach) Names(key []byte) bool {
	if r == nil {
		return true
	}
	hash := maphash.Bytes(r.seed, key)
	if r.marks[uint16(hash)]&(1<<(hash>>61)) == 0 {
		return false
	}
	_, named := r.names[hash]
	return named
}

// Follow returns the database in which a key of the base ends up if no command names it,
// and whether the key still exists.
func (r *Reach) Follow(db int, key []byte) (end int, exists bool) {
	return r.ends.of(db), !r.flushedAll && !r.flushed[db] && (r.emptied == nil || !r.emptied[slot.Of(key)])
}

// slotSet is nil if it has no slots.
type slotSet []bool

// addEmptied adds the slots that have moved to another node. Valkey logs that as CLUSTER
// FLUSHSLOT slot, and Redis as TRIMSLOTS RANGES count first last …
func (s *slotSet) addEmptied(c *Command) {
	if at := c.number(2, -1); c.is(1, "FLUSHSLOT") {
		s.add(at, at)
	}
	for i := 3; i+1 < len(c.Args) && c.is(1, "RANGES"); i += 2 {
		s.add(c.number(i, -1), c.number(i+1, -1))
	}
}

func (s *slotSet) add(first, last int) {
	for at := max(first, 0); at <= last && at < int(slot.DefaultCount); at++ {
		if *s == nil {
			*s = make(slotSet, slot.DefaultCount)
		}
		(*s)[at] = true
	}
}
