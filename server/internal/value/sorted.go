package value

import (
	"hash/maphash"
	"math"
	"unsafe"
)

// SortedSet is a sorted set that is too large to be packed. Its members are
// ordered by score, and members with the same score by their bytes. It has
// three parts. The records contain the members and their scores. The other two
// parts contain references to the records:
//
//	index:   finds a reference by the hash of a member         (sortedindex.go)
//	order:   a sorted tree of scores and references            (sortedorder.go)
//	records: the scores and members                            (sortedrecords.go)
//
// Members that the methods return are valid until the set changes. There are no
// pointers to individual members, so the garbage collector has little to scan.
type SortedSet struct {
	records sortedRecords
	index   sortedIndex
	root    *sortedNode // root of the order tree; nil: the set is empty
	count   int
	nodes   int64 // number of nodes in the tree
	fans    int64 // number of inner nodes, each of which has a sortedFan
}

// sortedSeed is used for the hashes of all sorted sets, so that Clone can copy
// the index.
var sortedSeed = maphash.MakeSeed()

// NewSortedSet returns an empty set.
func NewSortedSet() *SortedSet { return NewSortedSetFor(0) }

// NewSortedSetFor returns an empty set that will get about n members. That saves
// the first steps of its growth.
func NewSortedSetFor(n int) *SortedSet {
	s := new(SortedSet)
	s.records.init(n)
	s.index.init(n)
	return s
}

// Len returns the number of members.
func (s *SortedSet) Len() int { return s.count }

// Bytes returns how much memory the set uses.
func (s *SortedSet) Bytes() int64 {
	return int64(unsafe.Sizeof(*s)) + s.records.bytes + s.index.bytes +
		(s.nodes+s.fans)*nodeBytes
}

// Score returns the score of a member, and whether the set contains the member.
func (s *SortedSet) Score(member []byte) (float64, bool) {
	ref := s.find(member, maphash.Bytes(sortedSeed, member))
	if ref == 0 {
		return 0, false
	}
	return s.records.score(ref), true
}

// find returns the reference of a member. It returns 0 if the set does not
// contain the member.
func (s *SortedSet) find(member []byte, hash uint64) (ref uint32) {
	seg := s.index.segment(hash)
	tag := uint16(hash)
	for at := seg.home(tag); seg.refs[at] != 0; at = seg.next(at) {
		if seg.tags[at] == tag && string(s.records.member(seg.refs[at])) == string(member) {
			return seg.refs[at]
		}
	}
	return 0
}

// Put adds a member or changes its score. The score must not be NaN. added
// reports whether the member is new, and changed whether an existing member has
// a new score.
func (s *SortedSet) Put(member []byte, score float64) (added, changed bool) {
	if math.IsNaN(score) {
		panic("value: score is NaN")
	}
	hash := maphash.Bytes(sortedSeed, member)
	if ref := s.find(member, hash); ref != 0 {
		return false, s.move(ref, score)
	}
	ref := s.records.add(member, score)
	s.index.add(hash, ref, s.hashOf)
	s.insert(score, ref, member)
	s.count++
	return true, false
}

// hashOf returns the hash of the member with this reference.
func (s *SortedSet) hashOf(ref uint32) uint64 {
	return maphash.Bytes(sortedSeed, s.records.member(ref))
}

// move changes the score of a member. It returns false if the score is the same
// as before.
func (s *SortedSet) move(ref uint32, score float64) bool {
	was := s.records.score(ref)
	if was == score {
		return false
	}
	member := s.records.member(ref)
	if leaf, at := s.seek(was, member); at > 0 && at+1 < int(leaf.n) &&
		leaf.scores[at-1] < score && score < leaf.scores[at+1] {
		leaf.scores[at] = score // the member keeps its position in the order
	} else {
		s.removeEntry(was, member)
		s.insert(score, ref, member)
	}
	s.records.setScore(ref, score)
	return true
}

// Remove removes a member, and reports whether the set contained it.
func (s *SortedSet) Remove(member []byte) bool {
	hash := maphash.Bytes(sortedSeed, member)
	ref := s.find(member, hash)
	if ref == 0 {
		return false
	}
	s.removeEntry(s.records.score(ref), member)
	s.drop(hash, ref)
	s.tidy()
	return true
}

// RemoveRange removes n members, beginning with the one at rank.
func (s *SortedSet) RemoveRange(rank, n int) {
	for n > 0 {
		leaf, at := s.locate(rank)
		k := min(n, int(leaf.n)-at)
		for _, ref := range leaf.refs[at : at+k] {
			s.drop(s.hashOf(ref), ref)
		}
		s.removeRun(rank, k)
		n -= k
	}
	s.tidy()
}

// drop removes a member from the records and from the index. The caller must
// remove the member from the tree, either before or immediately afterwards,
// since the tree compares members by their records.
func (s *SortedSet) drop(hash uint64, ref uint32) {
	s.index.remove(hash, ref)
	s.records.release(ref)
	s.count--
}

// Clone returns a deep copy.
func (s *SortedSet) Clone() *SortedSet {
	c := *s
	c.records = s.records.clone()
	c.index = s.index.clone()
	c.root = s.root.clone()
	return &c
}
