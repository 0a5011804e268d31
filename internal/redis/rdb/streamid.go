package rdb

import (
	"cmp"
	"encoding/binary"
	"math"
	"strconv"
)

// StreamID is the ID of a stream's entry. Its text form is Millis-Seq.
type StreamID struct {
	Millis uint64 // usually the Unix time at which the entry was added
	Seq    uint64 // orders entries with the same Millis
}

// MaxStreamID is the largest ID.
var MaxStreamID = StreamID{math.MaxUint64, math.MaxUint64}

// Compare returns -1, 0 or 1, as cmp.Compare does.
func (id StreamID) Compare(other StreamID) int {
	if c := cmp.Compare(id.Millis, other.Millis); c != 0 {
		return c
	}
	return cmp.Compare(id.Seq, other.Seq)
}

// Next returns the ID after this one. For the largest ID, it returns the
// smallest one, and ok is false.
func (id StreamID) Next() (next StreamID, ok bool) {
	id.Seq++
	if id.Seq == 0 {
		id.Millis++
	}
	return id, id != StreamID{}
}

// Previous returns the ID before this one. For the smallest ID, it returns the
// largest one, and ok is false.
func (id StreamID) Previous() (previous StreamID, ok bool) {
	id.Seq--
	if id.Seq == math.MaxUint64 {
		id.Millis--
	}
	return id, id != MaxStreamID
}

// Append appends the ID as text.
func (id StreamID) Append(dst []byte) []byte {
	dst = strconv.AppendUint(dst, id.Millis, 10)
	return strconv.AppendUint(append(dst, '-'), id.Seq, 10)
}

// bytes returns the ID as stored in files. The byte strings sort in the same
// order as the IDs.
func (id StreamID) bytes() (p [streamIDBytes]byte) {
	binary.BigEndian.PutUint64(p[:], id.Millis)
	binary.BigEndian.PutUint64(p[streamIDBytes/2:], id.Seq)
	return p
}

// readStreamID is the inverse of bytes.
func readStreamID(p []byte) StreamID {
	return StreamID{binary.BigEndian.Uint64(p), binary.BigEndian.Uint64(p[streamIDBytes/2:])}
}

// RadixNodes returns the number of nodes in the radix tree in which a server
// keeps n IDs. The callback returns the i-th ID in ascending order.
func RadixNodes(n int, at func(i int) StreamID) uint64 {
	var tree radixTree
	for i := range n {
		p := at(i).bytes()
		tree.add(p[:])
	}
	tree.end()
	return max(1, tree.nodes) // an empty tree still has a root
}
