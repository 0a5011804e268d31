package store

import (
	"math/bits"

	"slotbench/internal/base/hash"
)

// nextPosition returns the position that follows a bucket in a scan. mask
// selects the bits that the hashes in this bucket have in common.
//
// The position of a bucket consists of these common bits. It is incremented
// from its highest bit downwards, as if its bits were reversed. So a position
// stands for the same hashes in tables of any size. If buckets are split or
// merged during a scan, all keys that were visited remain before the position.
func nextPosition(position uint64, mask uint32) uint64 {
	return uint64(bits.Reverse32(bits.Reverse32(uint32(position)|^mask) + 1))
}

// scanBucketsPerKey is the maximum number of buckets that Scan examines per
// requested key.
const scanBucketsPerKey = 10

// Scan calls visit for some of the keys. See Table.
func (t *table) Scan(position uint64, want int, visit func(key []byte, e Entry)) (next uint64) {
	seen := 0
	for range max(want, 1) * scanBucketsPerKey {
		if t.buckets == 0 {
			return 0
		}
		at := t.buckets.index(position)
		t.eachOf(t.shard.bucketRef(t.buckets, at), func(e entry, l layout) {
			seen++
			visit(e.key(l), t.view(e, l))
		})
		position = nextPosition(position, t.buckets.mask(at))
		if position == 0 || seen >= want {
			break
		}
	}
	return position
}

// eachOf calls visit for the entries in a chain of buckets. It skips expired
// ones.
func (t *table) eachOf(chain reference, visit func(e entry, l layout)) {
	for chain != 0 {
		b := t.shard.bucket(chain)
		for set := b.filled(); set != 0; set &= set - 1 {
			prefetch(t.shard.at(b.refs[cellOf(set)]))
		}
		for set := b.filled(); set != 0; set &= set - 1 {
			e := t.shard.entry(b.refs[cellOf(set)])
			if l := e.layout(); !t.hidden(e, l) {
				visit(e, l)
			}
		}
		chain = b.next()
	}
}

// The limits for Random.
const (
	randomWalk    = 8   // in tables with no more buckets than this, Random counts keys; see walkTo
	randomTries   = 64  // in larger tables, Random first tries this many random cells; see tryCells
	randomCells   = 48  // how many cells of a chain Random chooses from; no chain has more
	randomExpired = 256 // largest number of expired keys that Random deletes in one call
)

// Random returns a random key. See Table.
func (t *table) Random(pick uint64) ([]byte, bool) {
	for range randomExpired {
		if t.buckets == 0 {
			return nil, false
		}
		if !t.tryCells(pick) {
			t.walkTo(pick % uint64(t.Len()))
		}
		e := t.shard.entry(t.found.ref)
		l := e.layout()
		if !t.hidden(e, l) {
			return e.key(l), true
		}
		if t.custody() == Owned {
			t.removeExpired()
		}
		pick = hash.SplitMix(pick)
	}
	return nil, false
}

// tryCells chooses random cells until one of them contains a key. All cells are
// equally likely. It stores the key's place in t.found. It returns false if the
// table is small, or if too many cells are empty.
func (t *table) tryCells(pick uint64) bool {
	n := uint64(t.buckets.n())
	if n <= randomWalk {
		return false
	}
	for range randomTries {
		pick = hash.SplitMix(pick)
		bucket, _ := bits.Mul64(pick, n)
		cell := pick * n >> 32 * randomCells >> 32
		at := t.shard.bucketRef(t.buckets, uint32(bucket))
		for ; cell >= bucketCells && at != 0; cell -= bucketCells {
			at = t.shard.bucket(at).next()
		}
		if at == 0 {
			continue
		}
		if b := t.shard.bucket(at); b.tags[cell] != 0 {
			t.found = place{ref: b.refs[cell], bucket: at, cell: uint8(cell)}
			return true
		}
	}
	return false
}

// walkTo skips the given number of keys, and stores the place of the next key
// in t.found.
func (t *table) walkTo(preceding uint64) {
	for i := range t.buckets.n() {
		for at := t.shard.bucketRef(t.buckets, i); at != 0; {
			b := t.shard.bucket(at)
			set := b.filled()
			if keys := uint64(bits.OnesCount64(set)); preceding >= keys {
				preceding -= keys
				at = b.next()
				continue
			}
			for ; preceding > 0; preceding-- {
				set &= set - 1
			}
			cell := cellOf(set)
			t.found = place{ref: b.refs[cell], bucket: at, cell: uint8(cell)}
			return
		}
	}
}
