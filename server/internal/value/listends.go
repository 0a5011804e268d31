package value

import "slotbench/internal/redis/listpack"

// PushHead adds strings at the head, one after the other. So the last string
// becomes the first element.
func (l *List) PushHead(texts ...[]byte) { l.push(texts, true) }

// PushTail adds strings at the tail.
func (l *List) PushTail(texts ...[]byte) { l.push(texts, false) }

// push adds strings at one end, one after the other.
func (l *List) push(texts [][]byte, toHead bool) {
	l.noteGrowth(texts...)
	for i := range texts {
		node := 0
		if !toHead {
			node = l.to - l.from - 1
		}
		if l.from == l.to || !l.fits(node, texts[i]) {
			if !toHead {
				node++
			}
			l.start(node, texts[i], toHead)
		}
		if n := &l.nodes()[node]; !n.plain {
			l.put(n, texts[i:i+1], toHead)
		}
		if toHead {
			l.nodes()[node].first--
		} else {
			l.end++
		}
	}
}

// start inserts a new node for a string at the given index. If the new node is
// plain, start stores the string in it; otherwise, the caller must do so.
func (l *List) start(node int, text []byte, toHead bool) {
	n := l.open(node)
	n.plain = l.plain(text)
	if !n.plain {
		l.begin(n, text, toHead)
		return
	}
	n.chunk = l.alloc(len(text))
	n.to = copy(n.chunk, text)
}

// put adds a string at one end of a node's listpack.
func (l *List) put(n *listNode, text [][]byte, atHead bool) {
	need, before := listpack.BytesOf(text), n.bytes()
	l.reserve(n, need, atHead)
	if atHead {
		n.from -= need
		listpack.PutFirstInRoom(n.text(), before, text)
	} else {
		n.to += need
		listpack.PutLast(n.text(), before, text)
	}
}

// PopHead removes the first element. It returns false if the list is empty.
func (l *List) PopHead() bool {
	if l.from == l.to {
		return false
	}
	if n := &l.room[l.from]; l.count(0) == 1 {
		l.close(0, 1)
	} else {
		l.cutHead(n, listpack.Next(n.text(), listpack.First), 1)
	}
	l.noteShrinking()
	return true
}

// PopTail removes the last element. It returns false if the list is empty.
func (l *List) PopTail() bool {
	if l.from == l.to {
		return false
	}
	last := l.to - l.from - 1
	if n := &l.nodes()[last]; n.plain || l.count(last) == 1 {
		l.close(last, last+1)
	} else {
		l.cutTail(n, listpack.Prev(n.text(), listpack.End(n.text())), 1)
	}
	l.end--
	l.noteShrinking()
	return true
}

// cutHead removes the first count elements of a node. They end at the given
// byte offset.
func (l *List) cutHead(n *listNode, offset, count int) {
	n.from = n.to - len(listpack.CutFirst(n.text(), offset, count))
	n.first += count
}

// cutTail removes the last count elements of a node. They begin at the given
// byte offset.
func (l *List) cutTail(n *listNode, offset, count int) {
	n.to = n.from + len(listpack.CutLast(n.text(), offset, count))
}

// Trim removes all elements whose index is not in the range [from, to). The
// arguments must satisfy 0 <= from < to <= Len.
func (l *List) Trim(from, to int) {
	end := l.nodes()[0].first + to
	last, offset := l.seek(to - 1)
	if n, cut := &l.nodes()[last], l.count(last)-offset-1; cut > 0 {
		l.cutTail(n, listpack.Seek(n.text(), offset+1), cut)
	}
	l.close(last+1, l.to-l.from)
	l.end = end
	first, offset := l.seek(from)
	if n := &l.nodes()[first]; offset > 0 {
		l.cutHead(n, listpack.Seek(n.text(), offset), offset)
	}
	l.close(0, first)
	for _, node := range []int{0, l.to - l.from - 1} {
		l.fit(&l.nodes()[node])
	}
	l.noteShrinking()
}
