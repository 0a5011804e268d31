package aof

import (
	"hash/maphash"
	"maps"
	"slices"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
)

// collection describes a list, set, hash, sorted set or stream. While its
// elements are tracked, their number is exact; afterwards, only a range is
// known.
type collection struct {
	minLen, maxLen uint64   // the smallest and largest possible number of elements
	textBytes      uint64   // approximate total of the elements' packedLength
	large          bool     // whether any element is too long for a packed encoding
	texts          bool     // whether any element is not an integer
	peakLen        uint64   // the largest minLen so far
	dumped         *dumped  // nil unless the value is from a dump
	added          []uint64 // the milliseconds in the ids of a stream's last entries

	// members maps the members of a set or sorted set to their scores, or
	// the fields of a hash to the packedLength of their values. It is nil if
	// they are not tracked. While they are tracked, c.minLen equals c.maxLen.
	members  map[string]float64
	order    *scoreOrder       // the members of a sorted set in order; nil until it is needed
	expiries map[string]expiry // of those members that expire; nil if none ever did
	// list holds hashes of a list's elements, or nil if they are not tracked.
	list        *list
	memoryBytes int // approximate memory used by c.members, c.order and c.list
}

// The approximate memory for an element in addition to its text.
const (
	memberBytes  = 48
	orderedBytes = 40 // additional memory if the member is also in collection.order
	listedBytes  = 8
)

// maxListed is the maximum length of a list whose elements are tracked. The
// limit exists because searches are linear.
const maxListed = 1 << 16

// packedBytes is the length up to which a server stores an element in a packed
// encoding. A single longer element changes the encoding of the whole
// collection.
const packedBytes = 64

func newCollection(kind rdb.Kind) *collection {
	c := &collection{}
	switch kind {
	case rdb.Set, rdb.Hash, rdb.SortedSet:
		c.members = map[string]float64{}
	case rdb.List:
		c.list = &list{}
	}
	return c
}

// stopTracking frees the elements of a collection, which may be nil. Only their
// number is kept.
func (s *Keyspace) stopTracking(c *collection) {
	if c != nil {
		s.elementBytes -= c.memoryBytes
		c.expiries = nil
		c.members, c.order, c.list, c.memoryBytes = nil, nil, nil, 0
	}
}

// addMemory records that a collection takes more memory. It stops tracking the
// collection's elements if a limit is exceeded.
func (s *Keyspace) addMemory(c *collection, bytes int) {
	c.memoryBytes += bytes
	s.elementBytes += bytes
	if s.elementBytes > s.maxElementBytes || c.list != nil && c.list.len() > maxListed {
		s.stopTracking(c)
	}
}

// addedBetween records that elements with a total length of textBytes were added. Their
// number is in the range [least, most].
func (c *collection) addedBetween(least, most uint64, textBytes uint64) {
	c.minLen += least
	c.maxLen += most
	c.peakLen = max(c.peakLen, c.minLen)
	c.textBytes += textBytes
}

// addedOne records that one element was added. Its text is noted separately.
func (c *collection) addedOne() { c.addedBetween(1, 1, 0) }

// addedAtMost records that n elements were set, each of which may already have
// existed. Either way, the collection is now non-empty.
func (c *collection) addedAtMost(n, textBytes uint64) {
	c.addedBetween(0, n, textBytes)
	c.minLen = max(c.minLen, 1)
}

// contains reports whether a member or field is known to exist.
func (c *collection) contains(member []byte) bool {
	_, known := c.members[string(member)]
	return known
}

// removed records that n elements were removed.
func (c *collection) removed(n uint64) { c.removedBetween(n, n) }

// removedBetween records that elements were removed. Their number is in the range
// [least, most].
func (c *collection) removedBetween(least, most uint64) {
	left := c.maxLen - min(c.maxLen, least)
	if c.maxLen > 0 {
		c.textBytes = uint64(float64(c.textBytes) / float64(c.maxLen) * float64(left))
	}
	c.minLen -= min(c.minLen, most)
	c.maxLen = left
}

// set sets the score of a member, or the length of a field's value. It reports
// whether the member or field is new.
func (s *Keyspace) set(c *collection, member []byte, value float64) (isNew bool) {
	old, known := c.members[string(member)]
	if known && old == value {
		return false
	}
	name := string(member)
	c.members[name] = value
	if c.order != nil {
		if known {
			c.order.remove(scored{old, name})
		}
		c.order.add(scored{value, name})
	}
	if !known {
		c.addedOne()
		s.addMemory(c, memberBytes+len(member))
	}
	return !known
}

// unset removes a member or field, and reports whether it existed.
func (s *Keyspace) unset(c *collection, member []byte) bool {
	old, known := c.members[string(member)]
	if !known {
		return false
	}
	delete(c.members, string(member))
	delete(c.expiries, string(member))
	if c.order != nil {
		c.order.remove(scored{old, string(member)})
	}
	c.removed(1)
	s.subtractMemory(c, memberBytes+len(member))
	return true
}

// subtractMemory records that a collection takes less memory.
func (s *Keyspace) subtractMemory(c *collection, bytes int) {
	bytes = min(bytes, c.memoryBytes)
	c.memoryBytes -= bytes
	s.elementBytes -= bytes
}

// ordered returns the members of a sorted set in order. The members must be
// tracked.
func (s *Keyspace) ordered(c *collection) *scoreOrder {
	if c.order == nil {
		c.order = &scoreOrder{}
		for member, score := range c.members {
			c.order.add(scored{score, member})
		}
		c.memoryBytes += orderedBytes * len(c.members)
		s.elementBytes += orderedBytes * len(c.members)
	}
	return c.order
}

// copyOf returns a copy of a collection.
func (s *Keyspace) copyOf(c *collection) *collection {
	if c == nil {
		return nil
	}
	other := *c
	other.order, other.memoryBytes = nil, 0
	other.added = slices.Clone(c.added)
	other.expiries = maps.Clone(c.expiries)
	other.members = maps.Clone(c.members)
	if c.list != nil {
		other.list = c.list.clone()
	}
	s.addMemory(&other, c.memoryBytes)
	return &other
}

// noteText records the text and length of an added element. The text may be only
// the beginning of the element.
func (c *collection) noteText(text []byte, length uint64) {
	c.textBytes += packedLength(text, length)
	c.large = c.large || length > packedBytes
	_, isInteger := resp.ParseInt(text)
	c.texts = c.texts || !isInteger
}

func (s *Keyspace) hash(text []byte) uint64 { return maphash.Bytes(s.seed, text) }
