package value

import (
	"slices"
	"unsafe"

	"slotbench/internal/redis/listpack"
)

// listNode is a part of a List. It contains a listpack or, if plain is true, a
// single long string.
type listNode struct {
	chunk []byte
	from  int // chunk[from:to] contains the listpack or the string
	to    int
	first int // number of the first element; see List
	plain bool
}

const listNodeBytes = int64(unsafe.Sizeof(listNode{}))

func (n *listNode) text() []byte { return n.chunk[n.from:n.to:n.to] }
func (n *listNode) bytes() int   { return n.to - n.from }

// elements returns the number of elements in the node. It reads the number from
// the listpack.
func (n *listNode) elements() int {
	if n.plain {
		return 1
	}
	return listpack.Len(n.text())
}

// alloc allocates at least n bytes for a node. Go's allocator rounds the size
// up, and alloc makes the whole memory usable.
func (l *List) alloc(n int) []byte {
	chunk := slices.Grow([]byte(nil), n)
	chunk = chunk[:cap(chunk)]
	l.bytes += int64(len(chunk))
	return chunk
}

// full returns the largest size of a node.
func (l *List) full() int {
	bytes, _ := l.fill.limits()
	return bytes
}

// release frees the memory of a node. A list with several nodes keeps the
// memory for the next node. This helps if the list is used as a queue, since
// nodes are then added at one end and removed at the other.
func (l *List) release(chunk []byte) {
	l.bytes -= int64(len(chunk))
	if l.spare == nil && len(chunk) == l.full() && l.to-l.from > 2 {
		l.spare = chunk
		l.bytes += int64(len(chunk))
	}
}

// minRoom is the smallest length of List.room if the list has two or more nodes.
const minRoom = 4

// open inserts a node without a buffer at the given index, which may be one
// past the last node. Only the number of its first element is set.
func (l *List) open(at int) *listNode {
	number := l.end
	if at < l.to-l.from {
		number = l.nodes()[at].first
	}
	toHead := l.to > l.from && at <= (l.to-l.from)/2 && at < l.to-l.from
	if toHead && l.from == 0 || !toHead && l.to == len(l.room) {
		l.spread()
	}
	if toHead {
		copy(l.room[l.from-1:], l.room[l.from:l.from+at])
		l.from--
	} else {
		copy(l.room[l.from+at+1:], l.room[l.from+at:l.to])
		l.to++
	}
	n := &l.room[l.from+at]
	*n = listNode{first: number}
	return n
}

// spread moves the nodes to the middle of l.room. It first grows l.room unless
// more than half of it is free.
func (l *List) spread() {
	count, size := l.to-l.from, len(l.room)
	switch {
	case count == 0:
		size = max(1, size)
	case 2*count >= size:
		size = max(minRoom, 2*count)
	}
	l.resize(size)
}

// resize changes the length of l.room to size, and moves the nodes to the middle.
func (l *List) resize(size int) {
	room, count := l.room, l.to-l.from
	if size != len(room) {
		room = make([]listNode, size)
		l.bytes += int64(size-len(l.room)) * listNodeBytes
	}
	from := 0
	if count > 0 {
		from = (size - count) / 2
	}
	copy(room[from:], l.nodes())
	clear(room[:from])
	clear(room[from+count:])
	l.room, l.from, l.to = room, from, from+count
}

// close removes the nodes whose index is in the range [from, to).
func (l *List) close(from, to int) {
	nodes := l.nodes()
	for i := from; i < to; i++ {
		l.release(nodes[i].chunk)
	}
	if from < len(nodes)-to { // move the nodes at the shorter end
		copy(nodes[to-from:], nodes[:from])
		clear(nodes[:to-from])
		l.from += to - from
	} else {
		copy(nodes[from:], nodes[to:])
		clear(nodes[len(nodes)-(to-from):])
		l.to -= to - from
	}
	l.tidy()
}

// tidy shrinks l.room if there are only a few nodes.
func (l *List) tidy() {
	count := l.to - l.from
	if count <= 1 && l.spare != nil {
		l.bytes -= int64(len(l.spare))
		l.spare = nil
	}
	if len(l.room) > 2*minRoom && count < len(l.room)/8 {
		l.resize(max(minRoom, len(l.room)/4))
	}
}

// adopt copies a listpack into a new node, with free memory on both sides.
func (l *List) adopt(n *listNode, lp []byte) {
	n.chunk = l.alloc(len(lp) + len(lp)/2)
	n.from = (len(n.chunk) - len(lp)) / 2
	n.to = n.from + copy(n.chunk[n.from:], lp)
	l.end += listpack.Len(lp)
}

// begin gives a new node a buffer that holds an empty listpack. There is space
// for the string, and usually for further elements, at the end that toHead
// selects.
func (l *List) begin(n *listNode, text []byte, toHead bool) {
	need := listpack.EmptyBytes + listpack.ElementBytes(text)
	switch full := l.full(); {
	case l.spare != nil && need <= full:
		n.chunk, l.spare = l.spare, nil
	case need <= full/2:
		n.chunk = l.alloc(full)
	default: // a second string of this length would not fit
		n.chunk = l.alloc(need)
	}
	if toHead {
		n.from = len(n.chunk) - listpack.EmptyBytes
	}
	n.to = n.from + len(listpack.AppendNew(n.chunk[n.from:n.from]))
}

// reserve ensures that the given number of bytes is free next to a node's
// listpack: before it if atHead is true, and otherwise after it.
func (l *List) reserve(n *listNode, need int, atHead bool) {
	if atHead && n.from >= need || !atHead && n.to+need <= len(n.chunk) {
		return
	}
	used := n.bytes()
	chunk := n.chunk
	if free := len(chunk) - used; free < need || free < len(chunk)/4 && len(chunk) < l.full() {
		size := used + need + (used+need)/2
		if used+need <= l.full() {
			size = min(size, l.full())
		}
		chunk = l.alloc(size)
		l.bytes -= int64(len(n.chunk))
	}
	left := len(chunk) - used - need
	from := left / 4 // most of the free memory should be at the end where elements are being added
	if atHead {
		from = need + left - left/4
	}
	copy(chunk[from:], n.text())
	n.chunk, n.from, n.to = chunk, from, from+used
}

// fit moves a node to a smaller buffer if it uses less than a quarter of its
// current one.
func (l *List) fit(n *listNode) {
	if used := n.bytes(); used < len(n.chunk)/4 {
		chunk := l.alloc(used)
		l.bytes -= int64(len(n.chunk))
		n.chunk, n.from, n.to = chunk, 0, copy(chunk, n.text())
	}
}
