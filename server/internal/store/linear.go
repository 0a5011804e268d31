package store

import (
	"hash/maphash"
	"math/bits"
	"unsafe"
)

// A table grows and shrinks by one bucket at a time, which is called linear
// hashing. Let n be the number of buckets, and 2^L the largest power of two
// that is not above n. The lowest L+1 bits of a hash are the index of its
// bucket. If there is no such bucket yet, the lowest L bits are the index. When
// bucket n is added, it gets its keys from bucket n - 2^L.
//
// A table with at most flatBuckets buckets keeps them in a single object. When
// the table grows, this object may have to be copied, so its size is limited.
// In larger tables, the buckets are divided into segments, and another object
// holds the references of the segments.
const (
	flatBuckets    = 256
	segmentBuckets = 32
	segmentBytes   = segmentBuckets * bucketBytes
)

// A table grows when it has more than growTenths keys for every ten buckets,
// and shrinks when it has fewer than shrinkTenths. A bucket has bucketCells
// cells. A higher load factor would save memory, but more keys would be in
// chains.
const (
	growTenths   = 98
	shrinkTenths = 76
)

// buckets describes the buckets of a table. The low 32 bits hold their number.
// The high bits hold the reference of an object: the buckets themselves or, in
// a large table, the list of segments.
type buckets uint64

func makeBuckets(ref reference, n uint32) buckets { return buckets(ref)<<32 | buckets(n) }

func (b buckets) n() uint32      { return uint32(b) }
func (b buckets) ref() reference { return reference(b >> 32) }
func (b buckets) flat() bool     { return b.n() <= flatBuckets }

// size returns the size of the object at b.ref().
func (b buckets) size() int {
	if b.flat() {
		return int(b.n()) * bucketBytes
	}
	return int(b.segments()) * int(unsafe.Sizeof(reference(0)))
}

// segments returns the number of segments. The table must not be flat.
func (b buckets) segments() uint32 { return (b.n() + segmentBuckets - 1) / segmentBuckets }

// index returns the index of the bucket to which a hash belongs.
func (b buckets) index(hash uint64) uint32 {
	n := b.n()
	at := uint32(hash) & (1<<bits.Len32(n) - 1)
	if at >= n {
		at &= 1<<(bits.Len32(n)-1) - 1
	}
	return at
}

// mask returns a mask for the bits that all hashes in a bucket have in common.
func (b buckets) mask(at uint32) uint32 {
	n := b.n()
	low := uint32(1)<<(bits.Len32(n)-1) - 1 // 2^L - 1
	if at > low || at+low+1 < n {
		return low<<1 | 1
	}
	return low
}

// parent returns the index of the bucket from which a new bucket gets its keys.
func parent(at uint32) uint32 { return at &^ (1 << (bits.Len32(at) - 1)) }

// segment returns a pointer to the reference of the i-th segment.
func (s *shard) segment(b buckets, i uint32) *reference {
	return (*reference)(unsafe.Add(s.at(b.ref()), uintptr(i)*unsafe.Sizeof(reference(0))))
}

// bucketRef returns the reference of the bucket with this index.
func (s *shard) bucketRef(b buckets, at uint32) reference {
	from := b.ref()
	if !b.flat() {
		from = *s.segment(b, at/segmentBuckets)
		at %= segmentBuckets
	}
	return from + reference(at*uint32(bucketBytes/granuleBytes))
}

func (s *shard) bucket(ref reference) *bucket { return (*bucket)(s.at(ref)) }

// grow adds a bucket, and moves keys to it.
func (t *table) grow() {
	s, at := t.shard, t.buckets.n()
	t.extend(at + 1)
	fresh := s.bucketRef(t.buckets, at)
	*s.bucket(fresh) = bucket{}
	if at > 0 {
		t.split(s.bucketRef(t.buckets, parent(at)), fresh, uint32(1)<<(bits.Len32(at)-1))
	}
}

// extend grows the bucket storage from n-1 to n buckets.
func (t *table) extend(n uint32) {
	s, was := t.shard, t.buckets
	now := makeBuckets(was.ref(), n)
	switch {
	case now.flat():
		if was.n() == 0 || roomFor(was.size()) != roomFor(now.size()) {
			now = makeBuckets(t.resizeBuckets(was, now.size()), n)
		}
	case was.flat(): // from now on, the table has segments: the ones that replace the full flat object, and one more
		now = makeBuckets(s.mustAlloc(now.size()), n)
		for i := range now.segments() {
			*s.segment(now, i) = s.mustAlloc(segmentBytes)
			if i < now.segments()-1 {
				copy(s.bytes(*s.segment(now, i), segmentBytes), s.bytes(was.ref(), was.size())[int(i)*segmentBytes:])
			}
		}
		s.free(was.ref())
	case now.segments() > was.segments():
		if roomFor(was.size()) != roomFor(now.size()) {
			now = makeBuckets(t.resizeBuckets(was, now.size()), n)
		}
		*s.segment(now, now.segments()-1) = s.mustAlloc(segmentBytes)
	}
	t.buckets = now
}

// resizeBuckets allocates a new object for buckets or for segment references.
// It copies as much of the old object as fits, frees the old object, and
// returns the new reference.
func (t *table) resizeBuckets(b buckets, size int) reference {
	s := t.shard
	ref := s.mustAlloc(size)
	if b.n() > 0 {
		copy(s.bytes(ref, size), s.bytes(b.ref(), b.size()))
		s.free(b.ref())
	}
	return ref
}

// split moves the keys whose hash has the given bit set to a new chain.
func (t *table) split(from, to reference, bit uint32) {
	s := t.shard
	for ref := from; ref != 0; ref = s.bucket(ref).next() {
		b := s.bucket(ref)
		for set := b.filled(); set != 0; set &= set - 1 {
			prefetch(s.at(b.refs[cellOf(set)]))
		}
	}
	for ref := from; ref != 0; ref = s.bucket(ref).next() {
		b := s.bucket(ref)
		for set := b.filled(); set != 0; set &= set - 1 {
			cell := cellOf(set)
			e := s.entry(b.refs[cell])
			if uint32(maphash.Bytes(s.seed, e.key(e.layout())))&bit != 0 {
				s.put(to, b.tags[cell], b.refs[cell], b.expires())
				b.tags[cell] = 0
			}
		}
	}
	s.pack(from)
}

// put adds an entry to the first free cell of a chain, and returns the place.
// If expires is true, the key may have an expiry.
func (s *shard) put(chain reference, tag byte, ref reference, expires bool) place {
	for {
		b := s.bucket(chain)
		if free := b.match(0); free != 0 {
			cell := cellOf(free)
			b.tags[cell], b.refs[cell] = tag, ref
			if expires {
				b.more |= moreExpires
			}
			return place{ref: ref, bucket: chain, cell: uint8(cell)}
		}
		if b.next() == 0 {
			fresh := s.mustAlloc(bucketBytes)
			*s.bucket(fresh) = bucket{}
			b.setNext(fresh)
		}
		chain = b.next()
	}
}

// pack moves the keys of a chain to the front, and frees empty buckets.
func (s *shard) pack(chain reference) {
	for b := s.bucket(chain); b.next() != 0; {
		after := s.bucket(b.next())
		switch from, to := after.filled(), b.match(0); {
		case from == 0:
			empty := b.next()
			b.setNext(after.next())
			s.free(empty)
		case to == 0:
			b = after
		default:
			from, to := cellOf(from), cellOf(to)
			b.tags[to], b.refs[to] = after.tags[from], after.refs[from]
			b.more |= after.more & moreExpires
			after.tags[from] = 0
		}
	}
}

// shrink removes the last bucket, and moves its keys to the bucket from which
// they came.
func (t *table) shrink() {
	s, was := t.shard, t.buckets
	last := was.n() - 1
	removed := s.bucketRef(was, last)
	if last > 0 {
		into := s.bucketRef(was, parent(last))
		for ref := removed; ref != 0; ref = s.bucket(ref).next() {
			b := s.bucket(ref)
			for set := b.filled(); set != 0; set &= set - 1 {
				s.put(into, b.tags[cellOf(set)], b.refs[cellOf(set)], b.expires())
			}
		}
	}
	for ref := s.bucket(removed).next(); ref != 0; {
		next := s.bucket(ref).next()
		s.free(ref)
		ref = next
	}
	t.cut(last)
}

// cut shrinks the bucket storage from n+1 to n buckets.
func (t *table) cut(n uint32) {
	s, was := t.shard, t.buckets
	now := makeBuckets(was.ref(), n)
	switch {
	case n == 0:
		s.free(was.ref())
		now = 0
	case was.flat():
		if roomFor(was.size()) != roomFor(now.size()) {
			now = makeBuckets(t.resizeBuckets(was, now.size()), n)
		}
	case now.flat():
		now = makeBuckets(s.mustAlloc(now.size()), n)
		for i := range was.segments() {
			if i < was.segments()-1 {
				copy(s.bytes(now.ref(), now.size())[int(i)*segmentBytes:], s.bytes(*s.segment(was, i), segmentBytes))
			}
			s.free(*s.segment(was, i))
		}
		s.free(was.ref())
	case now.segments() < was.segments():
		s.free(*s.segment(was, was.segments()-1))
		if roomFor(was.size()) != roomFor(now.size()) {
			now = makeBuckets(t.resizeBuckets(was, now.size()), n)
		}
	}
	t.buckets = now
}
