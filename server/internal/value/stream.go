package value

import (
	"slices"
	"sort"
	"unsafe"

	"slotbench/internal/redis/listpack"
	"slotbench/internal/redis/rdb"
)

// Stream is a Redis stream: its entries, sorted by ID, and its consumer groups.
// It is divided into nodes in the same way as in Redis. This matters because
// XTRIM with ~ removes only whole nodes.
type Stream struct {
	// StreamHead holds the counters and IDs that appear in RDB files and XINFO.
	// Only XSETID sets them directly.
	rdb.StreamHead
	nodes        []streamNode
	droppedNodes int // number of removed nodes that still occupy memory before nodes[0]
	groups       []*StreamGroup
	bytes        int64 // size of the nodes' listpacks and of the groups
}

// streamBytes is the size of a Stream without its nodes and groups.
const streamBytes = int64(unsafe.Sizeof(Stream{}))

// maxStreamNodeBytes is the largest size of a node. It applies even if Limits
// allows more.
const maxStreamNodeBytes = 1 << 30

// These constants control the capacity of the last node, which receives new
// entries. If the stream has at least manyNodes nodes, a new node gets as much
// memory as the last one has used. In a short stream, the memory grows step by
// step: up to nodeStepBytes, it doubles; then it grows by nodeStepBytes up to
// firstNodeBytes. This costs more copies, but saves memory if there are many
// short streams.
const (
	firstNodeBytes = 4 << 10
	nodeStepBytes  = 1 << 10
	manyNodes      = 8
)

// NewStream returns an empty stream.
func NewStream() *Stream { return new(Stream) }

// Len returns the number of entries.
func (s *Stream) Len() int { return int(s.Length) }

// Nodes returns the number of nodes.
func (s *Stream) Nodes() int { return len(s.nodes) }

// RadixNodes returns how many radix tree nodes Redis would need to index this
// stream.
func (s *Stream) RadixNodes() int64 {
	return int64(rdb.RadixNodes(len(s.nodes), func(i int) rdb.StreamID { return s.nodes[i].first }))
}

// Bytes returns how much memory the stream uses.
func (s *Stream) Bytes() int64 {
	return streamBytes + s.bytes + int64(cap(s.nodes)+s.droppedNodes)*streamNodeBytes + int64(cap(s.groups))*pointerBytes
}

const pointerBytes = int64(unsafe.Sizeof(uintptr(0)))

// Fits reports whether fields and values totalling textBytes fit in one entry.
func (s *Stream) Fits(textBytes int) bool { return textBytes <= maxStreamNodeBytes }

// Add appends an entry. Its ID must be larger than s.Last. pairs contains each
// field, followed by its value.
func (s *Stream) Add(id rdb.StreamID, pairs [][]byte, l *Limits) {
	textBytes := 0
	for _, text := range pairs {
		textBytes += len(text)
	}
	last := len(s.nodes) - 1
	if last >= 0 && s.nodes[last].first.Compare(id) >= 0 { // XSETID has decreased s.Last, which is possible only if all entries are deleted
		for ; last >= 0; last-- {
			s.drop(last)
		}
	}
	if last < 0 || s.nodes[last].full(textBytes, l) {
		s.begin(id, pairs, textBytes)
	} else {
		s.put(last, s.nodes[last].add(s.roomFor(last, textBytes, len(pairs)), id, pairs))
	}
	s.Length++
	s.Added++
	s.Last = id
	if s.Length == 1 {
		s.First = id
	}
}

// begin adds a node that contains one entry. The entry's field names become the
// node's shared names; see streamNode.
func (s *Stream) begin(id rdb.StreamID, pairs [][]byte, textBytes int) {
	need := max(2*textBytes, minStreamNodeBytes)
	if last := len(s.nodes) - 1; last >= 0 {
		s.fit(last)
		usual := len(s.nodes[last].lp)
		if last < manyNodes {
			usual = min(usual, nodeStepBytes)
		}
		need = max(need, usual)
	}
	head := listpack.Extend(listpack.AppendNew(slices.Grow([]byte(nil), need)))
	head.Int(0)
	head.Int(0)
	head.Int(int64(len(pairs) / 2))
	for i := 0; i < len(pairs); i += 2 {
		head.Text(pairs[i])
	}
	head.Int(0)
	n := streamNode{first: id, lp: head.Close()}
	n.lp = n.add(n.lp, id, pairs)
	s.nodes = append(s.nodes, n)
	s.bytes += int64(cap(n.lp))
}

// fit frees the memory that a node does not use.
func (s *Stream) fit(node int) {
	if lp := s.nodes[node].lp; cap(lp)-len(lp) > len(lp)/8 {
		s.put(node, slices.Clone(lp))
	}
}

// minStreamNodeBytes is the minimum capacity of a new node.
const minStreamNodeBytes = 64

// roomFor returns a node's listpack, grown if necessary to fit one more entry.
// texts counts the entry's fields and values, and textBytes is their total
// length.
func (s *Stream) roomFor(node, textBytes, texts int) []byte {
	const elementBytes = 4
	lp := s.nodes[node].lp
	need := len(lp) + textBytes + (texts+5)*elementBytes
	if need <= cap(lp) {
		return lp
	}
	if len(lp) < firstNodeBytes {
		need = max(need, min(len(lp)+min(len(lp), nodeStepBytes), firstNodeBytes))
	}
	return append(slices.Grow([]byte(nil), need), lp...)
}

// put replaces the listpack of a node.
func (s *Stream) put(node int, lp []byte) {
	s.bytes += int64(cap(lp) - cap(s.nodes[node].lp))
	s.nodes[node].lp = lp
}

// drop removes a node.
func (s *Stream) drop(node int) {
	s.bytes -= int64(cap(s.nodes[node].lp))
	if node > 0 {
		s.nodes = slices.Delete(s.nodes, node, node+1)
		return
	}
	s.nodes[0] = streamNode{}
	s.nodes = s.nodes[1:]
	s.droppedNodes++
	if s.droppedNodes > len(s.nodes) {
		s.nodes, s.droppedNodes = slices.Clone(s.nodes), 0
	}
}

// nodeOf returns the index of the last node whose first ID is not larger than
// id. It returns 0 if there is none.
func (s *Stream) nodeOf(id rdb.StreamID) int {
	last := len(s.nodes) - 1
	if last < 0 || s.nodes[last].first.Compare(id) <= 0 {
		return max(0, last)
	}
	return max(0, sort.Search(last, func(i int) bool { return s.nodes[i].first.Compare(id) > 0 })-1)
}

// Delete removes the entry with this ID, and reports whether the entry existed.
func (s *Stream) Delete(id rdb.StreamID) bool {
	i := s.Between(id, id, false)
	if !i.Next() {
		return false
	}
	i.markDeleted()
	s.countDeleted(i.node, 1)
	if s.nodes[i.node].head().live == 0 {
		s.drop(i.node)
	}
	if id.Compare(s.MaxDeleted) > 0 {
		s.MaxDeleted = id
	}
	if s.First == id || s.Length == 0 {
		s.findFirst()
	}
	return true
}

// countDeleted must be called after entries of a node are marked as deleted. It
// updates the entry counts.
func (s *Stream) countDeleted(node int, entries int) {
	s.Length -= uint64(entries)
	h := s.nodes[node].head()
	lp := listpack.PutInt(s.nodes[node].lp, listpack.First, int64(h.live-entries))
	s.put(node, listpack.PutInt(lp, listpack.Next(lp, listpack.First), int64(h.deleted+entries)))
}

// findFirst updates s.First, the ID of the first entry.
func (s *Stream) findFirst() {
	s.First = rdb.StreamID{}
	if i := s.Between(rdb.StreamID{}, rdb.MaxStreamID, false); i.Next() {
		s.First = i.ID
	}
}

// LastEntry returns the ID of the last entry, or 0-0 if the stream is empty.
// s.Last may be larger, since it does not decrease when entries are deleted.
func (s *Stream) LastEntry() rdb.StreamID {
	if i := s.Between(rdb.StreamID{}, rdb.MaxStreamID, true); i.Next() {
		return i.ID
	}
	return rdb.StreamID{}
}

// FirstKept returns the ID of the first entry in the first node, even if this
// entry was deleted. If there are no nodes, it returns the largest ID. If a
// replica runs XTRIM MINID with this ID, it ends up with the same nodes as this
// stream.
func (s *Stream) FirstKept() rdb.StreamID {
	if len(s.nodes) == 0 {
		return rdb.MaxStreamID
	}
	return s.nodes[0].first
}

// Clone returns a deep copy.
func (s *Stream) Clone() *Stream {
	c := &Stream{StreamHead: s.StreamHead, nodes: slices.Clone(s.nodes)}
	for i := range c.nodes {
		n := &c.nodes[i]
		n.lp = slices.Clone(n.lp)
		c.bytes += int64(cap(n.lp))
	}
	for _, g := range s.groups {
		g.copyTo(c)
	}
	return c
}
