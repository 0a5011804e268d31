package rdb

import (
	"bytes"
	"hash/maphash"
	"math"
)

// Same reports whether two DUMP payloads hold the same value. It works for
// payloads from different servers, which may use different encodings and order
// set members differently. It ignores the active times of stream consumers, and
// the counters that a stream from before Redis 7 lacks.
func Same(a, b []byte) bool { return SameAt(a, b, 0) }

// SameAt is like Same, but ignores the fields and members that have expired at a
// time in Unix milliseconds. A server may dump them until it has noticed.
func SameAt(a, b []byte, nowMillis int64) bool {
	if len(a) <= footerBytes || len(b) <= footerBytes {
		return false
	}
	if bytes.Equal(a[:len(a)-footerBytes], b[:len(b)-footerBytes]) {
		return true
	}
	return sameDigest(a, b, digest{nowMillis: nowMillis})
}

// AllExpired reports whether a payload holds a hash or set whose elements have all
// expired at a time in Unix milliseconds.
func AllExpired(payload []byte, nowMillis int64) bool {
	d := digest{kind: KindOf(payload), nowMillis: nowMillis}
	return (d.kind == Hash || d.kind == Set) && WalkDump(&d, payload) == nil && d.elements == 0
}

// SameButRead reports whether two payloads hold streams that differ only in
// their groups' entries-read counters. Servers compute the lag from this
// counter, and Dragonfly does not store it.
func SameButRead(a, b []byte) bool {
	return KindOf(a) == Stream && KindOf(b) == Stream && !Same(a, b) && sameDigest(a, b, digest{ignoreRead: true})
}

func sameDigest(a, b []byte, empty digest) bool {
	// A newer server makes up the counters when it loads such a stream.
	empty.uncounted = isUncountedStream(a) || isUncountedStream(b)
	sumA, okA := digestOf(a, empty)
	sumB, okB := digestOf(b, empty)
	return okA && okB && sumA == sumB
}

// isUncountedStream reports whether a payload holds a stream as Redis 5 and 6 write it.
func isUncountedStream(payload []byte) bool { return Type(payload[0]) == typeStream }

// digestSeed is the seed of all digests in this process.
var digestSeed = maphash.MakeSeed()

// digest computes a checksum of a value. For sets and hashes, it does not
// depend on the order of the elements.
type digest struct {
	kind       Kind
	sum        uint64
	elements   uint64
	ignoreRead bool   // ignore the groups' entries-read counters
	uncounted  bool   // ignore all that Redis 7 has added to streams
	field      uint64 // hash of the last field or member, to which the next text or score belongs
	before     uint64 // sum before the last field or member
	nowMillis  int64  // elements that expire until then do not count
}

// digestOf returns the digest of the value in a payload. ok is false if the
// value can't be read.
func digestOf(payload []byte, d digest) (sum uint64, ok bool) {
	d.kind = KindOf(payload)
	if d.kind == Stream {
		payload = Older(payload)
		if Type(payload[0]) != TypeStream2 && !isUncountedStream(payload) {
			return 0, false
		}
	}
	if err := WalkDump(&d, payload); err != nil {
		return 0, false
	}
	return d.sum ^ uint64(d.kind)<<56 ^ d.elements, true
}

// chain combines two hashes. The result depends on their order.
func chain(before, next uint64) uint64 {
	return maphash.Comparable(digestSeed, [2]uint64{before, next})
}

// Text adds a string.
func (d *digest) Text(text []byte) {
	sum := maphash.Bytes(digestSeed, text)
	d.elements++
	if d.kind != Hash || d.elements%2 == 1 {
		d.before = d.sum
	}
	switch {
	case d.kind == SortedSet, d.kind == Hash && d.elements%2 == 1:
		d.field = sum
	case d.kind == Hash:
		d.sum += chain(d.field, sum)
	case d.kind == Set:
		d.field = sum
		d.sum += chain(1, sum)
	default:
		d.sum = chain(d.sum, sum)
	}
}

// Score adds a score.
func (d *digest) Score(score float64) { d.sum += chain(d.field, math.Float64bits(score+0)) }

// Expires adds the expiry of an element, or takes the element back if it has
// expired.
func (d *digest) Expires(atMillis int64) {
	if atMillis > d.nowMillis {
		d.sum += chain(d.field, ^uint64(atMillis))
		return
	}
	d.sum = d.before
	d.elements--
	if d.kind == Hash {
		d.elements--
	}
}

// addPart adds a part of a stream to a digest.
func addPart[T comparable](d *digest, part T) {
	d.sum = chain(d.sum, maphash.Comparable(digestSeed, part))
}

// The following methods implement StreamVisitor.

func (d *digest) Head(h StreamHead) {
	if d.uncounted {
		h = StreamHead{Length: h.Length, Last: h.Last}
	}
	if h.Length == 0 {
		h.First = StreamID{} // Dragonfly's RESTORE sets the largest ID
	}
	addPart(d, h)
}

func (d *digest) Pending(p StreamPending) { addPart(d, p) }
func (d *digest) Owns(id StreamID)        { addPart(d, id) }

func (d *digest) Node(first StreamID, entries []byte) {
	addPart(d, first)
	d.Text(entries)
}

func (d *digest) Group(g StreamGroup) {
	d.Text(g.Name)
	addPart(d, g.Last)
	if !d.ignoreRead && !d.uncounted {
		addPart(d, g.Read)
	}
}

func (d *digest) Consumer(name []byte, seenAtMillis int64) {
	d.Text(name)
	addPart(d, seenAtMillis)
}
