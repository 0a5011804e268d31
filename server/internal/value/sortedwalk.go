package value

import (
	"bytes"
	"hash/maphash"
	"math"
	"sort"
)

// Rank returns the number of members before this one. The second result is
// false if the set does not contain the member.
func (s *SortedSet) Rank(member []byte) (int, bool) {
	ref := s.find(member, maphash.Bytes(sortedSeed, member))
	if ref == 0 {
		return 0, false
	}
	score := s.records.score(ref)
	n, rank := s.root, 0
	for n.fan != nil {
		i := s.childFor(n, score, member)
		for _, under := range n.fan.counts[:i] {
			rank += int(under)
		}
		n = n.fan.children[i]
	}
	return rank + s.upTo(n, score, member) - 1, true
}

// RankOfScore returns the number of members whose score is lower than score. If
// above is true, it also counts the members with this score.
func (s *SortedSet) RankOfScore(score float64, above bool) int {
	if above {
		if math.IsInf(score, 1) {
			return s.count
		}
		score = math.Nextafter(score, math.Inf(1))
	}
	return s.countBefore(func(n *sortedNode) int { return n.below(score) })
}

// RankOfMember returns the number of members whose bytes are less than those of
// member. If above is true, it also counts member itself. All members of the
// set must have the same score; otherwise, the result has no meaning.
func (s *SortedSet) RankOfMember(member []byte, above bool) int {
	return s.countBefore(func(n *sortedNode) int {
		return sort.Search(int(n.n), func(i int) bool {
			order := bytes.Compare(s.records.member(n.refs[i]), member)
			return order > 0 || !above && order == 0
		})
	})
}

// Each calls visit for all members in ascending order until visit returns
// false. visit must not change the set.
func (s *SortedSet) Each(visit func(member []byte, score float64) bool) { s.EachFrom(0, false, visit) }

// EachFrom works like Each, but begins with the member at rank. If reverse is
// true, it continues in descending order.
func (s *SortedSet) EachFrom(rank int, reverse bool, visit func(member []byte, score float64) bool) {
	if reverse {
		s.eachDown(rank, visit)
		return
	}
	for rank < s.count {
		leaf, at := s.locate(rank)
		rank += int(leaf.n) - at
		s.prefetchRecords(leaf.refs[at:min(at+firstRecords, int(leaf.n))])
		for ; at < int(leaf.n); at++ {
			if !visit(s.records.member(leaf.refs[at]), leaf.scores[at]) {
				return
			}
		}
	}
}

// EachRefFrom works like EachFrom in ascending order, but passes references
// instead of members. It is faster if visit needs only a few of the members;
// use Member to look them up.
func (s *SortedSet) EachRefFrom(rank int, visit func(ref uint32, score float64) bool) {
	for rank < s.count {
		leaf, at := s.locate(rank)
		rank += int(leaf.n) - at
		for ; at < int(leaf.n); at++ {
			if !visit(leaf.refs[at], leaf.scores[at]) {
				return
			}
		}
	}
}

// Member returns the member for a reference from EachRefFrom. The reference is
// valid until the set changes.
func (s *SortedSet) Member(ref uint32) []byte { return s.records.member(ref) }

func (s *SortedSet) eachDown(rank int, visit func(member []byte, score float64) bool) {
	for rank >= 0 {
		leaf, at := s.locate(rank)
		rank -= at + 1
		s.prefetchRecords(leaf.refs[max(0, at+1-firstRecords) : at+1])
		for ; at >= 0; at-- {
			if !visit(s.records.member(leaf.refs[at]), leaf.scores[at]) {
				return
			}
		}
	}
}

// Random returns a random member. pick must be a uniformly distributed random
// number. The set must not be empty.
func (s *SortedSet) Random(pick uint64) (member []byte, score float64) {
	leaf, at := s.locate(int(pick % uint64(s.count)))
	return s.records.member(leaf.refs[at]), leaf.scores[at]
}

// Scan calls visit for about want members. It returns the cursor for the next
// call, or 0 at the end. A scan begins with cursor 0. It visits each member
// that exists during the whole scan at least once, even if the set changes
// between the calls. visit must not change the set.
func (s *SortedSet) Scan(cursor uint64, want int, visit func(member []byte, score float64)) uint64 {
	return s.index.scan(cursor, want, func(ref uint32) { visit(s.records.member(ref), s.records.score(ref)) })
}

// tidy frees pages by moving their records to other pages. It does so as long
// as too much space is free.
func (s *SortedSet) tidy() {
	for number := s.records.sparsest(); number != 0; number = s.records.sparsest() {
		s.records.eachIn(number, func(ref uint32, room bool) {
			if room {
				s.records.unlinkRoom(ref)
			}
		})
		s.records.eachIn(number, func(ref uint32, room bool) {
			if !room {
				s.moveRecord(ref)
			}
		})
		s.records.dropPage(number)
	}
}

// moveRecord moves a record to another page, and updates the references to it.
func (s *SortedSet) moveRecord(ref uint32) {
	member, score := s.records.member(ref), s.records.score(ref)
	to := s.records.add(member, score)
	s.index.replace(s.hashOf(ref), ref, to)
	s.replace(score, member, ref, to)
	s.records.countLive(ref, -unitsOf(len(member)))
}

// Chains returns a histogram of the index's chain lengths: element i is the
// number of slots that are the home of exactly i members.
func (s *SortedSet) Chains() []int {
	chains := make([]int, maxSegment+1)
	for i, g := range s.index.directory {
		if i > 0 && g == s.index.directory[i-1] {
			continue
		}
		begin := make([]int, len(g.refs))
		for at, ref := range g.refs {
			if ref != 0 {
				begin[g.home(g.tags[at])]++
			}
		}
		for _, members := range begin {
			chains[min(members, maxSegment)]++
		}
	}
	return chains
}
