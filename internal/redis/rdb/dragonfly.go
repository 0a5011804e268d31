package rdb

import (
	"errors"

	"slotbench/internal/redis/resp"
)

// This file handles the types and opcodes that only Dragonfly has. Redis 8.10
// has given some of their numbers another meaning. Dragonfly writes an old
// version into its files and payloads, which tells them apart.
const versionOfDragonfly = 9

// The types of values that only Dragonfly has.
const (
	dragonflyJSON         Type = 30
	dragonflyHashExpiring Type = 31
	dragonflySetExpiring  Type = 32
	dragonflyBloom        Type = 33
	dragonflyBloomChunks  Type = 34
	dragonflyCountMin     Type = 35
	dragonflyTopK         Type = 36
	dragonflyCuckoo       Type = 37
)

// dragonflyLayouts holds the layouts of Dragonfly's own types. Those that Redis
// has as modules count as values of modules.
var dragonflyLayouts = map[Type]layout{
	dragonflyHashExpiring: {Hash, dragonflyExpiring(2), skipHash(nil, memberExpiry)},
	dragonflySetExpiring:  {Set, dragonflyExpiring(1), skipSetExpiring(memberExpiry)},

	dragonflyJSON:        likeModule((*window).skipString),
	dragonflyBloom:       likeModule(skipBloom((*window).skipString)),
	dragonflyBloomChunks: likeModule(skipBloom(skipChunks)),
	dragonflyCountMin:    likeModule(skipCountMin),
	dragonflyTopK:        likeModule(skipTopK),
	dragonflyCuckoo:      likeModule(skipCuckoo),
}

func isDragonflyType(t Type, version uint16) bool {
	return t >= dragonflyJSON && version == versionOfDragonfly
}

// OnlyDragonfly reports whether a DUMP payload has a type that no other product
// can restore.
func OnlyDragonfly(payload []byte) bool {
	t, version, _ := splitPayload(payload)
	return isDragonflyType(t, version)
}

// memberEpochSeconds is the Unix time from which Dragonfly counts the expiry of
// members and fields.
const memberEpochSeconds = 1675209600

// memberExpiry reads the expiry that follows an element: a number of seconds, as
// a string. It returns Unix milliseconds, or 0 for never.
func memberExpiry(w *window) int64 {
	seconds, ok := resp.ParseInt(w.string())
	if !ok || seconds < -1 || seconds >= 1<<32 {
		w.fail(errors.New("an element with an invalid expiry"))
	}
	if w.err != nil || seconds == -1 {
		return 0
	}
	return 1000 * (memberEpochSeconds + seconds)
}

// dragonflyExpiring returns a function that reads elements, each followed by its
// expiry. The each parameter is the number of strings per element.
func dragonflyExpiring(each int) func(*window, Visitor) {
	return func(w *window, v Visitor) {
		for n := w.elements(each + 1); n > 0 && w.err == nil; n-- {
			for range each {
				v.Text(w.string())
			}
			if at := memberExpiry(w); at != 0 {
				w.expires(v, at)
			}
		}
	}
}

// likeModule returns the layout of a value that can only be skipped. skip returns
// the size of its data.
func likeModule(skip func(*window) uint64) layout {
	return layout{Module, refuse(ErrModule), func(s *Skimmer) uint64 {
		s.entry.Encoding, s.entry.Elements = EncodingModule, 1
		return objectBytes + moduleValueBytes + skip(&s.w)
	}}
}

// skipChunks skips a length, and then pieces that add up to it.
func skipChunks(w *window) uint64 {
	total := w.count()
	for left := total; left > 0 && w.err == nil; {
		n := w.count()
		if n == 0 || n > left {
			w.fail(errors.New("a filter whose pieces do not add up to its length"))
		}
		w.skip(n)
		left -= n
	}
	return total
}

// skipBloom returns a function that skips a Bloom filter. skipBits skips the bits
// of one of its parts.
func skipBloom(skipBits func(*window) uint64) func(*window) uint64 {
	return func(w *window) (bytes uint64) {
		w.count()               // options
		w.skip(2 * doubleBytes) // growth and error rate
		w.counts(3)             // two sizes and the capacity
		for n := w.count(); n > 0 && w.err == nil; n-- {
			w.count() // number of hash functions
			bytes += skipBits(w)
		}
		return bytes
	}
}

func skipCountMin(w *window) uint64 {
	width, depth := w.count(), w.count()
	w.count() // sum of all counts
	if depth != 0 && width > maxElements/depth {
		w.fail(ErrFormat)
		return 0
	}
	w.skip(width * depth * doubleBytes)
	return width * depth * doubleBytes
}

func skipTopK(w *window) (bytes uint64) {
	w.counts(4)         // options, k, width and depth
	w.skip(doubleBytes) // decay
	for n := w.count(); n > 0 && w.err == nil; n-- {
		bytes += w.skipString()
		w.count()
	}
	counters := w.count()
	w.skip(counters)
	return bytes + counters
}

func skipCuckoo(w *window) (bytes uint64) {
	w.counts(6) // three settings, and the numbers of buckets, items and deletions
	for n := w.count(); n > 0 && w.err == nil; n-- {
		bytes += skipChunks(w)
	}
	return bytes
}

// opKeyFlags precedes a key that is never evicted (STICK), or that has flags of
// the memcached protocol.
const (
	opKeyFlags     = 220
	memcachedFlags = 1 << 1
)

// keyFlags skips the data of opKeyFlags.
func (s *Skimmer) keyFlags() {
	switch {
	case s.info.Dragonfly.Version == "":
		s.w.fail(s.unknown("opcode", opKeyFlags))
	case littleEndian(s.w.bytes(4))&memcachedFlags != 0:
		s.w.skip(4)
	}
}
