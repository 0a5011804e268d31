package value

import (
	"unsafe"

	"slotbench/internal/redis/listpack"
	"slotbench/internal/redis/rdb"
)

// streamNode holds consecutive entries of a stream in a listpack. The format is
// the same as in Redis:
//
//	entries | deleted entries | number of names | name … | 0 | entry …
//
// The names are the field names of the first entry. An entry with exactly these
// fields stores only the values (first layout below). Any other entry also
// stores its field names (second layout):
//
//	flags | ID - first (2 numbers) | value …                    | n
//	flags | ID - first | number of fields | field | value | …   | n
//
// The trailing n counts the entry's other elements, so that entries can be read
// backwards.
type streamNode struct {
	first rdb.StreamID
	lp    []byte
}

const streamNodeBytes = int64(unsafe.Sizeof(streamNode{}))

// These flags are the first element of an entry.
const (
	entryDeleted    = 1 << iota
	entrySameFields // the entry uses the node's shared field names
)

// nodeHead holds the numbers at the beginning of a node, and the positions of
// its parts.
type nodeHead struct {
	live, deleted  int
	names          int
	namesAt        int
	firstElementAt int // position of the first entry
}

// integer returns the integer at a position of a listpack, and the position
// after it.
func integer(lp []byte, at int) (n int64, next int) {
	v, next := listpack.Read(lp, at)
	return v.Int, next
}

func (n *streamNode) head() (h nodeHead) {
	live, at := integer(n.lp, listpack.First)
	deleted, at := integer(n.lp, at)
	names, at := integer(n.lp, at)
	h = nodeHead{live: int(live), deleted: int(deleted), names: int(names), namesAt: at}
	for range h.names {
		at = listpack.Next(n.lp, at)
	}
	h.firstElementAt = listpack.Next(n.lp, at)
	return h
}

// full reports whether an entry with this length must go to a new node.
func (n *streamNode) full(textBytes int, l *Limits) bool {
	limit := l.StreamNodeBytes
	if limit <= 0 || limit > maxStreamNodeBytes {
		limit = maxStreamNodeBytes
	}
	if len(n.lp)+textBytes >= limit {
		return true
	}
	if l.StreamNodeEntries <= 0 {
		return false
	}
	live, at := integer(n.lp, listpack.First)
	deleted, _ := integer(n.lp, at)
	return int(live+deleted) >= l.StreamNodeEntries
}

// add appends an entry to the listpack lp, and returns the new listpack. lp
// must have the content of n.lp, but may have more free memory.
func (n *streamNode) add(lp []byte, id rdb.StreamID, pairs [][]byte) []byte {
	live, _ := integer(lp, listpack.First)
	lp = listpack.PutInt(lp, listpack.First, live+1)
	deletedAt := listpack.Next(lp, listpack.First)
	names, at := integer(lp, listpack.Next(lp, deletedAt))
	same := int(names) == len(pairs)/2
	for i := 0; same && i < len(pairs); i += 2 {
		same = listpack.Is(lp, at, pairs[i])
		at = listpack.Next(lp, at)
	}
	entry := listpack.Extend(lp)
	elements := int64(3)
	if same {
		entry.Int(entrySameFields)
	} else {
		entry.Int(0)
	}
	entry.Int(int64(id.Millis - n.first.Millis))
	entry.Int(int64(id.Seq - n.first.Seq))
	if same {
		for i := 1; i < len(pairs); i += 2 {
			entry.Text(pairs[i])
		}
		elements += int64(len(pairs) / 2)
	} else {
		entry.Int(int64(len(pairs) / 2))
		for _, text := range pairs {
			entry.Text(text)
		}
		elements += 1 + int64(len(pairs))
	}
	entry.Int(elements)
	return entry.Close()
}

// check validates a node written by another program. The IDs of live entries
// must ascend and satisfy ID > after. check returns the ID of the last entry,
// and the number of entries that are not deleted.
func (n *streamNode) check(after rdb.StreamID) (last rdb.StreamID, live int, ok bool) {
	if listpack.Validate(n.lp) != nil {
		return last, 0, false
	}
	r := elementReader{lp: n.lp, at: listpack.First}
	live, deleted, names := r.count(), r.count(), r.count()
	r.skip(names)
	if r.integer() != 0 {
		return last, 0, false
	}
	last = after
	found := [2]int{} // counts of live and deleted entries
	for !r.bad && r.at < listpack.End(n.lp) {
		before := r.read
		flags := r.integer()
		id := rdb.StreamID{Millis: n.first.Millis + uint64(r.integer()), Seq: n.first.Seq + uint64(r.integer())}
		if flags&entrySameFields != 0 {
			r.skip(names)
		} else {
			r.skip(2 * r.count())
		}
		elements := r.read - before
		if r.integer() != int64(elements) || flags&^(entryDeleted|entrySameFields) != 0 {
			return last, 0, false
		}
		found[flags&entryDeleted]++
		if flags&entryDeleted != 0 {
			continue
		}
		if id.Compare(last) <= 0 || id.Compare(n.first) < 0 {
			return last, 0, false
		}
		last = id
	}
	return last, live, !r.bad && found == [2]int{live, deleted}
}

// elementReader reads the elements of a listpack that might not be a valid
// node. It sets r.bad if an element is missing or has the wrong type.
type elementReader struct {
	lp   []byte
	at   int
	read int // number of elements that were read
	bad  bool
}

func (r *elementReader) integer() int64 {
	if r.at >= listpack.End(r.lp) {
		r.bad = true
		return 0
	}
	v, next := listpack.Read(r.lp, r.at)
	r.bad = r.bad || !v.IsInt
	r.at = next
	r.read++
	return v.Int
}

// count reads an element that must be a number of elements or entries.
func (r *elementReader) count() int {
	n := r.integer()
	if n < 0 || n > int64(len(r.lp)) {
		r.bad = true
		return 0
	}
	return int(n)
}

func (r *elementReader) skip(elements int) {
	for ; elements > 0 && !r.bad; elements-- {
		if r.at >= listpack.End(r.lp) {
			r.bad = true
			return
		}
		r.at = listpack.Next(r.lp, r.at)
		r.read++
	}
}
