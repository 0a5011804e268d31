package value

import (
	"math"
	"sort"
	"unsafe"

	"slotbench/internal/redis/listpack"
)

// List is a list that is too large to be packed. It consists of nodes, each of
// which is a listpack with free memory around it. So a push or a pop at either
// end usually does not move any other element.
//
//	room:  | free | node | node | … | node | free |
//	node:  | free | header, elements, end | free |
//
// Each element has a number, and the numbers increase by 1 from head to tail.
// They do not change when elements are added or removed at the ends. The first
// number may be negative. Each node stores the number of its first element, so
// that a binary search finds the node that holds an index.
//
// The division into nodes follows Redis's quicklist wherever clients can
// observe it through OBJECT ENCODING.
type List struct {
	fill  ListFill
	asked ListFill // value last passed to SetFill; while l.split is true, l.fill keeps the earlier value
	split bool     // the list outgrew one node, and has not shrunk to half a node since
	// plainBytes is the length at which a string gets a plain node, which
	// contains no other element. 0 means that only strings that are too long for
	// other nodes get a plain node.
	plainBytes int

	room  []listNode
	from  int // room[from:to] contains the nodes; the rest is free
	to    int
	end   int    // number of the last element, plus 1
	spare []byte // free memory for the next node; nil: there is none
	bytes int64  // total size of l.room, l.spare and the nodes' buffers
}

// listBytes is the size of a List without its nodes.
const listBytes = int64(unsafe.Sizeof(List{}))

// ListFill limits the size of a node, as the parameter list-max-listpack-size
// does. A positive value is a number of elements. The values -1 to -5 stand for
// 4 to 64 KiB.
type ListFill int

const (
	minFillBytes = 4 << 10 // limit for the value -1
	maxFill      = -5
	// safeNodeBytes is the largest size of a node if ListFill limits the number
	// of elements.
	safeNodeBytes = 8 << 10
	// estimatedHeadBytes is the approximate number of bytes that an element
	// needs in addition to its content.
	estimatedHeadBytes = 8
)

// limits returns the largest size of a node, and its largest number of
// elements.
func (f ListFill) limits() (bytes, elements int) {
	if f >= 0 {
		return safeNodeBytes, max(1, int(f))
	}
	return minFillBytes << min(-f-1, -maxFill-1), math.MaxInt
}

// Exceeded reports whether a node with this size and this number of elements
// would be too large.
func (f ListFill) Exceeded(bytes, elements int) bool {
	maxBytes, maxElements := f.limits()
	return bytes > maxBytes || elements > maxElements
}

// NewList returns a List without elements.
func NewList(fill ListFill) *List { return &List{fill: fill, asked: fill} }

// SetFill sets the limit for nodes. While the list has several nodes, its
// current limit stays in effect.
func (l *List) SetFill(fill ListFill) {
	l.asked = fill
	if !l.split {
		l.fill = fill
	}
}

// SetPlainBytes sets the length at which an added string gets a node of its own.
// 0 means that only a string that is too long for other nodes gets one.
func (l *List) SetPlainBytes(bytes int) { l.plainBytes = bytes }

// NewListFrom returns a List with the elements of a listpack, which it copies.
func NewListFrom(fill ListFill, lp []byte) *List {
	l := NewList(fill)
	if listpack.Len(lp) > 0 {
		l.adopt(l.open(0), lp)
	}
	return l
}

// Len returns the number of elements.
func (l *List) Len() int {
	if l.from == l.to {
		return 0
	}
	return l.end - l.room[l.from].first
}

// Bytes returns the size of the list's memory.
func (l *List) Bytes() int64 { return listBytes + l.bytes }

// Nodes returns the number of nodes.
func (l *List) Nodes() int { return l.to - l.from }

// Split reports whether Redis 7.2 would store the list as a quicklist instead
// of a listpack.
func (l *List) Split() bool { return l.split }

// Packed returns the list as a single listpack. ok is false if Redis 7.2 would
// store the list as a quicklist. The listpack is valid until the list changes.
func (l *List) Packed() (lp []byte, ok bool) {
	if l.split || l.to-l.from != 1 {
		return nil, false
	}
	return l.room[l.from].text(), true
}

// nodes returns the nodes from head to tail.
func (l *List) nodes() []listNode { return l.room[l.from:l.to] }

// count returns the number of elements in a node.
func (l *List) count(node int) int {
	nodes := l.nodes()
	if node+1 == len(nodes) {
		return l.end - nodes[node].first
	}
	return nodes[node+1].first - nodes[node].first
}

// seek returns the node that contains the element at index. It also returns the
// element's offset within that node. The element must exist.
func (l *List) seek(index int) (node, offset int) {
	nodes := l.nodes()
	number := nodes[0].first + index
	switch { // first check the ends, which are used most often
	case len(nodes) == 1 || number < nodes[1].first:
		return 0, index
	case number >= nodes[len(nodes)-1].first:
		node = len(nodes) - 1
	default:
		node = sort.Search(len(nodes), func(i int) bool { return nodes[i].first > number }) - 1
	}
	return node, number - nodes[node].first
}

// noteGrowth must be called before strings are added. It sets l.split if the list
// will then be too long for one node, as Redis 7.2 does.
func (l *List) noteGrowth(texts ...[]byte) {
	if l.split {
		return
	}
	bytes, elements := listpack.EmptyBytes, l.Len()+len(texts)
	if l.from != l.to {
		bytes = l.room[l.from].bytes()
	}
	for _, text := range texts {
		bytes += len(text)
		l.split = l.split || l.isLong(text)
	}
	l.split = l.split || l.asked.Exceeded(bytes, elements)
}

// noteShrinking must be called after elements were removed. It clears l.split
// if the list has shrunk to half a node or less.
func (l *List) noteShrinking() {
	if !l.split || l.to-l.from != 1 || l.room[l.from].plain {
		return
	}
	bytes, elements := l.asked.limits()
	if l.asked >= 0 { // in this case, Redis does not check the size
		bytes = math.MaxInt
	}
	if l.room[l.from].bytes() <= bytes/2 && l.Len() <= elements/2 {
		l.split, l.fill = false, l.asked
	}
}

// plain reports whether a string needs a plain node, which contains nothing else.
func (l *List) plain(text []byte) bool {
	bytes, _ := l.fill.limits()
	return l.split && len(text) > bytes || l.isLong(text)
}

// isLong reports whether a string needs a plain node because of plainBytes.
func (l *List) isLong(text []byte) bool { return l.plainBytes > 0 && len(text) >= l.plainBytes }

// fits reports whether a string may be added to an existing node.
func (l *List) fits(node int, text []byte) bool {
	if !l.split {
		return true
	}
	if node < 0 || node >= l.to-l.from || l.plain(text) {
		return false
	}
	n := &l.nodes()[node]
	return !n.plain && !l.fill.Exceeded(n.bytes()+len(text)+estimatedHeadBytes, l.count(node)+1)
}

// Clone returns a copy.
func (l *List) Clone() *List {
	c := &List{fill: l.fill, asked: l.asked, split: l.split, plainBytes: l.plainBytes, end: l.end, to: l.to - l.from}
	c.room = make([]listNode, c.to)
	c.bytes = int64(c.to) * listNodeBytes
	for i, n := range l.nodes() {
		chunk := c.alloc(n.bytes())
		copy(chunk, n.text())
		c.room[i] = listNode{chunk: chunk, to: n.bytes(), first: n.first, plain: n.plain}
	}
	return c
}
