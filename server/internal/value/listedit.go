package value

import (
	"bytes"
	"math"

	"slotbench/internal/redis/listpack"
)

// Set replaces the element at index. The element must exist.
func (l *List) Set(index int, text []byte) {
	l.noteGrowth(text)
	node, offset := l.seek(index)
	n := &l.nodes()[node]
	switch {
	case n.plain && l.plain(text):
		l.bytes -= int64(len(n.chunk))
		n.chunk = l.alloc(len(text))
		n.from, n.to = 0, copy(n.chunk, text)
	case !n.plain && !l.plain(text) && (!l.split || n.bytes()+len(text) <= 2*l.full()):
		l.splice(n, offset, 1, text) // as in Redis, the node may then exceed its limit
	default:
		l.Insert(index, true, text)
		l.removeAt(index)
	}
	l.noteShrinking()
}

// splice edits a node at the given offset: it removes as many elements as the
// cut argument says, and inserts the given strings in their place.
func (l *List) splice(n *listNode, offset, cut int, texts ...[]byte) {
	at := listpack.End(n.text())
	if offset < n.elements() {
		at = listpack.Seek(n.text(), offset)
	}
	edit := listpack.Splice(n.text(), at, cut, texts...)
	grow, before := edit.Grow(), n.bytes()
	if grow > 0 {
		l.reserve(n, grow, false)
	}
	edit.Apply(n.chunk[n.from:n.to+max(0, grow)], before)
	n.to += grow
}

// removeAt removes the element at index.
func (l *List) removeAt(index int) {
	node, offset := l.seek(index)
	if l.count(node) == 1 {
		l.close(node, node+1)
	} else {
		l.splice(&l.nodes()[node], offset, 1)
		node++
	}
	l.shift(node, -1)
}

// shift adds delta to the numbers of all elements in a node and in the nodes
// after it. If fewer nodes come before this node, shift subtracts delta from
// their numbers instead. This has the same effect, since only the differences
// between numbers matter.
func (l *List) shift(node, delta int) {
	nodes := l.nodes()
	if node < len(nodes)/2 {
		for i := range nodes[:node] {
			nodes[i].first -= delta
		}
		return
	}
	for i := range nodes[node:] {
		nodes[node+i].first += delta
	}
	l.end += delta
}

// Insert inserts a string next to an existing element: behind it if the argument
// after is true, and otherwise before it.
func (l *List) Insert(index int, after bool, text []byte) {
	l.noteGrowth(text)
	node, offset := l.seek(index)
	if after {
		offset++
	}
	// From here on, the string belongs before the element at offset, or at the end
	// of the node if there is no such element.
	switch count := l.count(node); {
	case l.fits(node, text):
		l.splice(&l.nodes()[node], offset, 0, text)
	case offset == count && l.fits(node+1, text):
		node++
		l.splice(&l.nodes()[node], 0, 0, text)
	case offset == 0 && l.fits(node-1, text):
		node--
		l.splice(&l.nodes()[node], l.count(node), 0, text)
	case offset == 0:
		l.insertNode(node, text)
	case offset == count:
		node++
		l.insertNode(node, text)
	default:
		l.divide(node, offset)
		l.insertBetween(node, after, text)
		return
	}
	l.shift(node+1, 1)
}

// insertNode inserts a new node before an existing one. The new node contains a
// single string.
func (l *List) insertNode(node int, text []byte) {
	l.start(node, text, false)
	if n := &l.nodes()[node]; !n.plain {
		l.put(n, [][]byte{text}, false)
	}
}

// insertBetween inserts a string once l.divide has split a full node. The node
// argument is the index of the first half. The string becomes the last element of
// this half or, if inSecondHalf is true, the first element of the other
// half. Finally, insertBetween merges neighbouring nodes that fit into one, as
// Redis does.
func (l *List) insertBetween(node int, inSecondHalf bool, text []byte) {
	if l.plain(text) {
		l.insertNode(node+1, text)
		l.shift(node+2, 1)
		return
	}
	into := node
	if inSecondHalf {
		into = node + 1
	}
	l.put(&l.nodes()[into], [][]byte{text}, inSecondHalf)
	l.shift(into+1, 1)
	center := node + 1 - (into - node) // the half that does not contain the new string
	l.join(center + 1)
	if l.join(center - 2) {
		center--
	}
	if l.join(center - 1) {
		center--
	}
	l.join(center)
}

// divide splits a node. The element at offset becomes the first one in the
// second node.
func (l *List) divide(node, offset int) {
	count := l.count(node)
	right := l.open(node + 1)
	left := &l.nodes()[node]
	at := listpack.Seek(left.text(), offset)
	right.chunk = l.alloc(left.bytes())
	whole := right.chunk[:copy(right.chunk, left.text())]
	right.to = len(whole)
	right.from = len(whole) - len(listpack.CutFirst(whole, at, offset))
	right.first = left.first + offset
	l.cutTail(left, at, count-offset)
}

// join merges a node with the next one if both fit into one node. It reports
// whether it has merged them.
func (l *List) join(node int) bool {
	if node < 0 || node+1 >= l.to-l.from {
		return false
	}
	left, right := &l.nodes()[node], &l.nodes()[node+1]
	need := right.bytes() - listpack.EmptyBytes
	if left.plain || right.plain || l.fill.Exceeded(left.bytes()+need, l.count(node)+l.count(node+1)) {
		return false
	}
	before := left.bytes()
	l.reserve(left, need, false)
	left.to += need
	listpack.Join(left.text(), before, right.text())
	l.close(node+1, node+2)
	return true
}

// Remove removes elements that are equal to text, and returns how many it
// removed. If count is positive, it removes no more than count elements,
// beginning at the head. If count is negative, it removes no more than -count
// elements, beginning at the tail. If count is 0, it removes all.
func (l *List) Remove(text []byte, count int) (removed int) {
	skip, most := 0, count
	switch {
	case count == 0 || count == math.MinInt:
		most = math.MaxInt
	case count < 0:
		most = -count
		l.Search(text, false, math.MaxInt, func(int) bool { skip++; return true })
		skip = max(0, skip-most)
	}
	needle, nodes := listpack.NewNeedle(text), l.nodes()
	kept := 0
	for i := range nodes {
		n := &nodes[i]
		n.first -= removed
		found := 0
		if removed < most {
			found = n.matches(&needle, text)
		}
		passed := min(skip, found)
		skip -= passed
		if found > passed {
			cut := min(found-passed, most-removed)
			removed += cut
			if cut == n.elements() {
				l.release(n.chunk)
				continue
			}
			n.to = n.from + len(needle.Remove(n.text(), passed, cut))
			l.fit(n)
		}
		nodes[kept], kept = nodes[i], kept+1
	}
	clear(nodes[kept:])
	l.to, l.end = l.from+kept, l.end-removed
	l.tidy()
	if removed > 0 {
		l.noteShrinking()
	}
	return removed
}

// matches returns the number of elements in a node that are equal to text.
func (n *listNode) matches(needle *listpack.Needle, text []byte) int {
	switch {
	case !n.plain:
		return needle.Count(n.text())
	case bytes.Equal(n.text(), text):
		return 1
	}
	return 0
}
