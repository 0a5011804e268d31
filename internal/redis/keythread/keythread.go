// Package keythread computes which thread of a Dragonfly holds a key.
//
// Dragonfly divides its keys among shards, and one thread serves each shard. Options that
// the server does not report change the mapping, so [Evidence] tests the possible mappings
// on keys whose thread is known. [Learn] finds such keys on a running server, and only reads.
package keythread

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// Max is the largest number of threads with keys: a SCAN cursor has 10 bits for the thread.
const Max = 1023

// Rule says what decides a key's thread.
type Rule string

// The rules.
const (
	ByKey  Rule = "key"  // the whole key: the default of a standalone server
	ByTag  Rule = "tag"  // the hash tag, if any: both cluster modes, and --lock_on_hashtags
	BySlot Rule = "slot" // the hash slot: --experimental_cluster_shard_by_slot
)

// Rules lists the rules, the likeliest first.
var Rules = []Rule{ByKey, ByTag, BySlot}

// seed is the seed that Dragonfly gives XXH64.
const seed = 120577240643

// hash returns the number whose remainder is the key's thread.
func (r Rule) hash(key []byte) uint64 {
	switch r {
	case BySlot:
		return uint64(slot.Of(key))
	case ByTag:
		key = slot.Hashed(key)
	}
	var digest xxhash.Digest
	digest.ResetWithSeed(seed)
	_, _ = digest.Write(key) // it never fails
	return digest.Sum64()
}

// Mapping assigns keys to threads.
type Mapping struct {
	Threads int  `json:"threads"` // those that hold keys; with --num_shards, the server has more
	Rule    Rule `json:"shard_by"`
}

// Valid reports whether a server can have the mapping.
func (m Mapping) Valid() bool {
	return m.Threads >= 1 && m.Threads <= Max && slices.Contains(Rules, m.Rule)
}

// Of returns the thread of a key, from 0.
func (m Mapping) Of(key []byte) int { return int(m.Rule.hash(key) % uint64(m.Threads)) }

// Evidence narrows down the mapping of one server.
type Evidence struct {
	Possible []Mapping `json:"possible"`    // those that no key has contradicted, the likeliest first
	Keys     int       `json:"tested_keys"` // how many keys have tested them
}

// Among returns the evidence before any key, for a server with fewest to most threads.
func Among(fewest, most int, rules ...Rule) (e Evidence) {
	for threads := min(most, Max); threads >= max(fewest, 1); threads-- {
		for _, rule := range rules {
			e.Possible = append(e.Possible, Mapping{threads, rule})
		}
	}
	return e
}

// Valid reports whether stored evidence can be that of a server.
func (e Evidence) Valid() bool {
	return len(e.Possible) <= Max*len(Rules) && !slices.ContainsFunc(e.Possible, func(m Mapping) bool { return !m.Valid() })
}

// Empty reports whether nothing is known, not even the number of threads.
func (e Evidence) Empty() bool { return len(e.Possible) == 0 && e.Keys == 0 }

// Saw rules out the mappings that put a key on another thread than its true one.
func (e *Evidence) Saw(key []byte, thread int) {
	e.Keys++
	e.Possible = slices.DeleteFunc(e.Possible, func(m Mapping) bool { return m.Of(key) != thread })
}

// SawScan rules out mappings by a page of SCAN. SCAN visits one thread after the other, so the
// threads of its keys never decrease.
func (e *Evidence) SawScan(keys []string) {
	e.Keys += max(0, len(keys)-1)
	e.Possible = slices.DeleteFunc(e.Possible, func(m Mapping) bool {
		return !slices.IsSorted(lists.Map(keys, func(key string) int { return m.Of([]byte(key)) }))
	})
}

// Best returns the likeliest mapping. It returns false if the keys contradict every one,
// as they do with --locktag_delimiter.
func (e Evidence) Best() (Mapping, bool) {
	if len(e.Possible) == 0 {
		return Mapping{}, false
	}
	return e.Possible[0], true
}

// Decides reports whether all possible mappings put a key on the same thread.
func (e Evidence) Decides(key []byte) bool {
	best, ok := e.Best()
	return ok && !slices.ContainsFunc(e.Possible[1:], func(m Mapping) bool { return m.Of(key) != best.Of(key) })
}
