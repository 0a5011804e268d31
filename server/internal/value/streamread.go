package value

import (
	"slotbench/internal/redis/listpack"
	"slotbench/internal/redis/rdb"
)

// StreamIterator visits the entries between two IDs. Call Next to go to an
// entry, and then Field for each of its fields. The stream must not change
// meanwhile.
type StreamIterator struct {
	ID     rdb.StreamID
	Fields int // number of fields that Field has not returned yet

	s        *Stream
	from, to rdb.StreamID
	reverse  bool
	node     int
	lp       []byte
	head     nodeHead
	border   int // start of the next entry, or its end when iterating in reverse
	flagsAt  int
	at       int // position of the next element of the current entry
	nameAt   int // position of the next field's name, if the entry uses the node's shared names; otherwise 0
}

// Between returns an iterator for the entries from one ID to another. Both IDs
// are included. If reverse is true, the iterator begins with the last entry.
func (s *Stream) Between(from, to rdb.StreamID, reverse bool) StreamIterator {
	i := StreamIterator{s: s, from: from, to: to, reverse: reverse}
	if reverse {
		i.node = s.nodeOf(to)
	} else {
		i.node = s.nodeOf(from)
	}
	if len(s.nodes) > 0 {
		i.enter()
	}
	return i
}

// enter prepares for reading the node i.node.
func (i *StreamIterator) enter() {
	n := &i.s.nodes[i.node]
	i.lp, i.head, i.at = n.lp, n.head(), 0
	i.border = i.head.firstElementAt
	if i.reverse {
		i.border = listpack.End(i.lp)
	}
}

// Next goes to the next entry. It returns false if there is none.
func (i *StreamIterator) Next() bool {
	if i.lp == nil {
		return false
	}
	for {
		if i.reverse {
			for i.border <= i.head.firstElementAt {
				i.node--
				if i.node < 0 {
					return false
				}
				i.enter()
			}
			i.border = i.before(i.border)
		} else {
			i.skipFields()
			for i.border >= listpack.End(i.lp) {
				i.node++
				if i.node >= len(i.s.nodes) {
					return false
				}
				i.enter()
			}
		}
		if flags := i.read(i.border); flags&entryDeleted != 0 {
			continue // do not compare its ID, since after XSETID a deleted entry can have a larger ID than the entries that follow it
		}
		before, beyond := i.ID.Compare(i.from) < 0, i.ID.Compare(i.to) > 0
		switch {
		case before && i.reverse, beyond && !i.reverse:
			i.lp = nil
			return false
		case !before && !beyond:
			return true
		}
	}
}

// before returns the position of the entry that ends at the given position.
func (i *StreamIterator) before(at int) int {
	at = listpack.Prev(i.lp, at)
	for elements, _ := integer(i.lp, at); elements > 0; elements-- {
		at = listpack.Prev(i.lp, at)
	}
	return at
}

// read decodes an entry's header (everything before its fields) and returns the
// flags.
func (i *StreamIterator) read(at int) (flags int64) {
	i.flagsAt = at
	flags, at = integer(i.lp, at)
	millis, at := integer(i.lp, at)
	seq, at := integer(i.lp, at)
	first := i.s.nodes[i.node].first
	i.ID = rdb.StreamID{Millis: first.Millis + uint64(millis), Seq: first.Seq + uint64(seq)}
	i.Fields, i.nameAt = i.head.names, i.head.namesAt
	if flags&entrySameFields == 0 {
		var fields int64
		fields, at = integer(i.lp, at)
		i.Fields, i.nameAt = int(fields), 0
	}
	i.at = at
	return flags
}

// skipFields sets i.border to the position after the current entry.
func (i *StreamIterator) skipFields() {
	if i.at == 0 { // there is no current entry
		return
	}
	elements := i.Fields + 1
	if i.nameAt == 0 {
		elements += i.Fields
	}
	for range elements {
		i.at = listpack.Next(i.lp, i.at)
	}
	i.border = i.at
}

// Field returns the name and the value of the entry's next field.
func (i *StreamIterator) Field() (name, value listpack.Value) {
	i.Fields--
	if i.nameAt > 0 {
		name, i.nameAt = listpack.Read(i.lp, i.nameAt)
	} else {
		name, i.at = listpack.Read(i.lp, i.at)
	}
	value, i.at = listpack.Read(i.lp, i.at)
	return name, value
}

// markDeleted marks the current entry as deleted. The caller must then call
// Stream.countDeleted.
func (i *StreamIterator) markDeleted() { i.lp[i.flagsAt] |= entryDeleted }

// EstimateBetween estimates the number of entries between two IDs.
func (s *Stream) EstimateBetween(from, to rdb.StreamID) int {
	nodes := s.nodeOf(to) - s.nodeOf(from) + 1
	if nodes <= 0 || len(s.nodes) == 0 {
		return 0
	}
	return min(s.Len(), nodes*(s.Len()/len(s.nodes)+1))
}
