package value

import (
	"bytes"

	"slotbench/server/internal/store"
)

// sortedNode is a node of the tree that contains the members of a SortedSet in
// order. A leaf has an entry for each of its members. An inner node has an
// entry for each child: the entry holds the first member of the child's subtree
// and the subtree's member count. A member's rank is computed by summing these
// counts.
//
//	inner: score and reference of the first member, child, count
//	leaf:  score and reference of the member
type sortedNode struct {
	fan    *sortedFan // nil: the node is a leaf
	n      int32
	refs   [nodeEntries]uint32
	scores [nodeEntries]float64
}

// sortedFan holds the fields that only inner nodes have.
type sortedFan struct {
	children [nodeEntries]*sortedNode
	counts   [nodeEntries]uint32
}

const (
	// nodeEntries is the largest number of entries in a node. With this number,
	// a sortedNode and a sortedFan each fill nodeBytes, which is a size class
	// of Go's allocator.
	nodeEntries = 126
	nodeBytes   = 1536
	// If a node has fewer than minEntries entries, it is merged with a
	// neighbour, provided that the two have at most joinedEntries in total.
	minEntries    = nodeEntries / 4
	joinedEntries = nodeEntries * 3 / 4
)

func (s *SortedSet) newNode(inner bool) *sortedNode {
	n := new(sortedNode)
	s.nodes++
	if inner {
		n.fan = new(sortedFan)
		s.fans++
	}
	return n
}

// freed must be called after a node is removed from the tree. It updates the
// node counts.
func (s *SortedSet) freed(n *sortedNode) {
	s.nodes--
	if n.fan != nil {
		s.fans--
	}
}

// size returns the number of members in a node, or in all leaves below it.
func (n *sortedNode) size() uint32 {
	if n.fan == nil {
		return uint32(n.n)
	}
	sum := uint32(0)
	for _, count := range n.fan.counts[:n.n] {
		sum += count
	}
	return sum
}

// below returns the number of entries in a node whose score is lower than score.
func (n *sortedNode) below(score float64) int {
	scores := n.scores[:n.n]
	store.PrefetchSlice(scores)
	low := 0
	for left := len(scores); left > 0; left /= 2 {
		lower := 0 // a number, since a branch would be mispredicted every second time
		if scores[low+left/2] < score {
			lower = 1
		}
		low += -lower & (left - left/2)
	}
	return low
}

// upTo returns the number of entries in a node that are not greater than the
// given score and member.
func (s *SortedSet) upTo(n *sortedNode, score float64, member []byte) int {
	low, high := n.below(score), int(n.n)
	for mid := low; low < high; mid = (low + high) / 2 { // most scores are unique, so try the first one first
		if n.scores[mid] == score && bytes.Compare(s.records.member(n.refs[mid]), member) <= 0 {
			low = mid + 1
		} else {
			high = mid
		}
	}
	return low
}

// childFor returns the index of the child that contains a member, or to which
// the member would be added.
func (s *SortedSet) childFor(n *sortedNode, score float64, member []byte) int {
	return max(0, s.upTo(n, score, member)-1)
}

// seek returns the leaf that contains a member, and the index of its entry. The
// member must exist.
func (s *SortedSet) seek(score float64, member []byte) (leaf *sortedNode, at int) {
	n := s.root
	for n.fan != nil {
		n = n.fan.children[s.childFor(n, score, member)]
	}
	return n, s.upTo(n, score, member) - 1
}

// locate returns the leaf that contains the member at rank, and the index of
// its entry.
func (s *SortedSet) locate(rank int) (leaf *sortedNode, at int) {
	n := s.root
	for n.fan != nil {
		var i int
		i, rank = n.childAtRank(rank)
		n = n.fan.children[i]
	}
	return n, rank
}

// childAtRank returns the index of the child that contains the member at rank.
// within is the member's rank among the members below this child.
func (n *sortedNode) childAtRank(rank int) (i, within int) {
	for i = 0; rank >= int(n.fan.counts[i]); i++ {
		rank -= int(n.fan.counts[i])
	}
	return i, rank
}

// countBefore returns the number of members before a position in the order. The
// callback defines the position by returning how many of a node's entries
// precede it.
func (s *SortedSet) countBefore(before func(n *sortedNode) int) int {
	n, count := s.root, 0
	for n != nil {
		low := before(n)
		if n.fan == nil {
			return count + low
		}
		low = max(0, low-1)
		for _, under := range n.fan.counts[:low] {
			count += int(under)
		}
		n = n.fan.children[low]
	}
	return count
}

// insert adds a member to the tree.
func (s *SortedSet) insert(score float64, ref uint32, member []byte) {
	if s.root == nil {
		s.root = s.newNode(false)
	}
	right := s.insertUnder(s.root, score, ref, member)
	if right == nil {
		return
	}
	root := s.newNode(true)
	root.place(0, s.root.scores[0], s.root.refs[0], s.root)
	root.place(1, right.scores[0], right.refs[0], right)
	s.root = root
}

// insertUnder adds a member to the subtree rooted at n. If n has to be split,
// insertUnder returns the second half as a new node.
func (s *SortedSet) insertUnder(n *sortedNode, score float64, ref uint32, member []byte) (right *sortedNode) {
	if n.fan == nil {
		return s.placeIn(n, s.upTo(n, score, member), score, ref, nil)
	}
	i := s.childFor(n, score, member)
	child := n.fan.children[i]
	store.PrefetchValue(child)
	split := s.insertUnder(child, score, ref, member)
	n.scores[i], n.refs[i] = child.scores[0], child.refs[0]
	if split == nil {
		n.fan.counts[i]++
		return nil
	}
	n.fan.counts[i] = child.size()
	return s.placeIn(n, i+1, split.scores[0], split.refs[0], split)
}

// placeIn adds an entry to a node at this index. If the node is full, placeIn
// splits it, and returns the second half as a new node. child is the entry's
// child, or nil in a leaf.
func (s *SortedSet) placeIn(n *sortedNode, at int, score float64, ref uint32, child *sortedNode) (right *sortedNode) {
	if n.n < nodeEntries {
		n.place(at, score, ref, child)
		return nil
	}
	half := nodeEntries / 2
	if at == 0 || at == nodeEntries {
		half = at // do not move entries, so that nodes become full if members are added in order
	}
	right = s.newNode(n.fan != nil)
	right.copyFrom(0, n, half, nodeEntries)
	n.n = int32(half)
	if at < half || at == 0 {
		n.place(at, score, ref, child)
	} else {
		right.place(at-half, score, ref, child)
	}
	return right
}

// place adds an entry at this index to a node that is not full.
func (n *sortedNode) place(at int, score float64, ref uint32, child *sortedNode) {
	end := int(n.n)
	n.n++
	copy(n.scores[at+1:n.n], n.scores[at:end])
	copy(n.refs[at+1:n.n], n.refs[at:end])
	n.scores[at], n.refs[at] = score, ref
	if n.fan != nil {
		copy(n.fan.children[at+1:n.n], n.fan.children[at:end])
		copy(n.fan.counts[at+1:n.n], n.fan.counts[at:end])
		n.fan.children[at], n.fan.counts[at] = child, child.size()
	}
}

// copyFrom copies the entries from[first:end] to n. They are stored at n[at:]
// and become the last entries of n.
func (n *sortedNode) copyFrom(at int, from *sortedNode, first, end int) {
	copy(n.scores[at:], from.scores[first:end])
	copy(n.refs[at:], from.refs[first:end])
	if n.fan != nil {
		copy(n.fan.children[at:], from.fan.children[first:end])
		copy(n.fan.counts[at:], from.fan.counts[first:end])
		clear(from.fan.children[first:end])
	}
	n.n = int32(at + end - first)
}

// cut removes the entries [at, at+k) from a node.
func (n *sortedNode) cut(at, k int) {
	end := int(n.n)
	copy(n.scores[at:], n.scores[at+k:end])
	copy(n.refs[at:], n.refs[at+k:end])
	if n.fan != nil {
		copy(n.fan.children[at:], n.fan.children[at+k:end])
		copy(n.fan.counts[at:], n.fan.counts[at+k:end])
		clear(n.fan.children[end-k : end])
	}
	n.n -= int32(k)
}

// removeEntry removes a member from the tree.
func (s *SortedSet) removeEntry(score float64, member []byte) {
	s.removeUnder(s.root, score, member)
	s.collapseRoot()
}

// removeUnder removes a member from the subtree rooted at n.
func (s *SortedSet) removeUnder(n *sortedNode, score float64, member []byte) {
	if n.fan == nil {
		n.cut(s.upTo(n, score, member)-1, 1)
		return
	}
	i := s.childFor(n, score, member)
	s.removeUnder(n.fan.children[i], score, member)
	s.shrunk(n, i, 1)
}

// removeRun removes k members from the tree, beginning with the one at rank.
// All of them must be in the same leaf.
func (s *SortedSet) removeRun(rank, k int) {
	s.removeRunUnder(s.root, rank, k)
	s.collapseRoot()
}

// removeRunUnder removes k members from the subtree rooted at n, starting at
// the given rank within that subtree.
func (s *SortedSet) removeRunUnder(n *sortedNode, rank, k int) {
	if n.fan == nil {
		n.cut(rank, k)
		return
	}
	i, within := n.childAtRank(rank)
	s.removeRunUnder(n.fan.children[i], within, k)
	s.shrunk(n, i, k)
}

// shrunk must be called after k members below the i-th child of n were removed.
// If the child has become small, shrunk merges it with a neighbour.
func (s *SortedSet) shrunk(n *sortedNode, i, k int) {
	child := n.fan.children[i]
	n.fan.counts[i] -= uint32(k)
	if child.n == 0 {
		s.freed(child)
		n.cut(i, 1)
		return
	}
	n.scores[i], n.refs[i] = child.scores[0], child.refs[0]
	if child.n >= minEntries || n.n == 1 {
		return
	}
	left := max(0, i-1)
	a, b := n.fan.children[left], n.fan.children[left+1]
	if a.n+b.n > joinedEntries {
		return
	}
	a.copyFrom(int(a.n), b, 0, int(b.n))
	n.fan.counts[left] += n.fan.counts[left+1]
	s.freed(b)
	n.cut(left+1, 1)
}

// collapseRoot removes levels from the tree as long as the root has only one
// child. If the tree is empty, collapseRoot removes the root.
func (s *SortedSet) collapseRoot() {
	for s.root.fan != nil && s.root.n == 1 {
		s.freed(s.root)
		s.root = s.root.fan.children[0]
	}
	if s.root.n == 0 {
		s.freed(s.root)
		s.root = nil
	}
}

// replace changes the reference of a member after its record has moved.
func (s *SortedSet) replace(score float64, member []byte, oldRef, newRef uint32) {
	for n := s.root; ; {
		i := s.childFor(n, score, member)
		if n.refs[i] == oldRef {
			n.refs[i] = newRef
		}
		if n.fan == nil {
			return
		}
		n = n.fan.children[i]
	}
}

func (n *sortedNode) clone() *sortedNode {
	if n == nil {
		return nil
	}
	c := *n
	if n.fan != nil {
		fan := *n.fan
		for i, child := range n.fan.children[:n.n] {
			fan.children[i] = child.clone()
		}
		c.fan = &fan
	}
	return &c
}
