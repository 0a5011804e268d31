package value

import (
	"hash/maphash"
	"math/bits"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/store"
)

// An element of a large collection is several pointers away from its key, and
// each is usually a cache miss. These methods follow one pointer a step, so that
// the misses of a batch of commands overlap.

var _ = []store.Prefetcher{(*Hash)(nil), (*Set)(nil), (*SortedSet)(nil), (*List)(nil)}

const (
	// elementBytes is how much is loaded of an element whose length is not known yet.
	elementBytes = 128
	// A table of at most wholeBytes is loaded whole, which takes one step less
	// and serves commands for several elements.
	wholeBytes = 2 << 10
	// runBytes is the most that is loaded ahead of a sequential read. The
	// processor continues by itself.
	runBytes = 8 << 10
	// firstRecords is how many records of a leaf are loaded ahead of a walk, which
	// may end at any of them.
	firstRecords = 12
)

// prefetchStart loads the first n bytes of b, or all if there are fewer.
func prefetchStart(b []byte, n int) { store.PrefetchSlice(b[:min(len(b), n)]) }

// Prefetch implements store.Prefetcher.
func (t *table) Prefetch(step int, key []byte) (more bool) {
	switch {
	case t.count == 0:
		return false
	case t.usedBytes <= wholeBytes && len(t.list) <= len(t.firstSlabs):
		store.PrefetchSlice(t.segments[0].groups)
		for i := range t.list {
			store.PrefetchSlice(t.list[i].data)
		}
		return false
	case key == nil:
		return false
	}
	hash := hashOf(key)
	s := &t.segments[t.segmentOf(hash)]
	g := &s.groups[s.home(hash)]
	if step == 0 {
		store.PrefetchValue(g)
		return true
	}
	if found := g.match(tagOf(hash)); found != 0 { // the first match is never a false positive
		prefetchStart(t.at(g.ref(bits.TrailingZeros64(found))), elementBytes)
	}
	return false
}

// Prefetch implements store.Prefetcher.
func (s *SortedSet) Prefetch(step int, member []byte) (more bool) {
	root := s.root // compared with nil below, since the compiler's own check would wait for the node
	switch {
	case root == nil:
		return false
	case step == 0:
		store.PrefetchValue(&s.index.directory[0])
		store.PrefetchValue(&s.records.pages[s.records.tail])
		store.PrefetchValue(&s.records.live[s.records.tail])
		store.PrefetchValue(&root.n)
		store.PrefetchValue(&root.scores[0])
		return true
	}
	if fan := root.fan; step == 1 && fan != nil {
		store.PrefetchValue(&fan.children[0])
		store.PrefetchValue(&fan.counts[0])
	}
	if member == nil {
		return false
	}
	hash := maphash.Bytes(sortedSeed, member)
	g := s.index.segment(hash)
	if step == 1 {
		store.PrefetchValue(g)
		return true
	}
	home := g.home(uint16(hash))
	store.PrefetchValue(&g.tags[home])
	store.PrefetchValue(&g.refs[home])
	tail := s.records.pages[s.records.tail]
	prefetchStart(tail[len(tail):cap(tail)], recordScoreBytes+len(member)) // in case the member is new
	return false
}

// prefetchRecords loads the start of some records.
func (s *SortedSet) prefetchRecords(refs []uint32) {
	for _, ref := range refs {
		prefetchStart(s.records.at(ref)[recordScoreBytes:], 2*unitBytes)
	}
}

// Prefetch implements store.Prefetcher. It loads both ends of the list.
func (l *List) Prefetch(step int, _ []byte) (more bool) {
	if l.from == l.to {
		return false
	}
	head, tail := &l.room[l.from], &l.room[l.to-1]
	if step == 0 {
		store.PrefetchValue(head)
		store.PrefetchValue(tail)
		return true
	}
	prefetchStart(head.text(), elementBytes)
	store.PrefetchSlice(tail.text()[max(0, tail.bytes()-1):])
	return false
}

// prefetchElements loads what RangePacked will read if all elements are equally
// long. Otherwise it would wait for each element to find the next.
func prefetchElements(lp []byte, index, count int, toHead bool) {
	n := listpack.Len(lp)
	from, to := index, index+count
	if toHead {
		from, to = index+1-count, index+1
	}
	if index > n/2 { // listpack.Seek begins at the nearer end
		to = n
	} else {
		from = 0
	}
	each := len(lp) / max(n, 1)
	prefetchStart(lp[from*each:], min((to-from)*each+elementBytes, runBytes))
}
