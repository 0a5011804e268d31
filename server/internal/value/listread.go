package value

import (
	"bytes"

	"slotbench/internal/redis/listpack"
)

// At returns the element at index. It is valid until the list changes. ok is
// false if there is no such element.
func (l *List) At(index int) (v listpack.Value, ok bool) {
	if index < 0 || index >= l.Len() {
		return v, false
	}
	node, offset := l.seek(index)
	n := &l.nodes()[node]
	if n.plain {
		return listpack.Value{Text: n.text()}, true
	}
	v, _ = listpack.Read(n.text(), listpack.Seek(n.text(), offset))
	return v, true
}

// TextAtEnd returns the element at the head or the tail, which is valid until the
// list changes. The text of an integer is written to scratch. The list must not
// be empty.
func (l *List) TextAtEnd(head bool, scratch []byte) []byte {
	n := &l.room[l.to-1]
	if head {
		n = &l.room[l.from]
	}
	if n.plain {
		return n.text()
	}
	return listpack.TextAtEnd(n.text(), head, scratch)
}

// Range calls visit for some elements, until visit returns false. It begins at
// index, and moves towards the head or the tail. It visits up to count
// elements, all of which must exist. The text of an integer is written to scratch.
func (l *List) Range(index, count int, toHead bool, scratch []byte, visit func(text []byte) bool) {
	if count == 0 {
		return
	}
	step := 1
	if toHead {
		step = -1
	}
	node, offset := l.seek(index)
	for {
		n := &l.nodes()[node]
		have := 1
		if !n.plain {
			have = min(count, l.count(node)-offset)
			if toHead {
				have = min(count, offset+1)
			}
			if !RangePacked(n.text(), offset, have, toHead, scratch, visit) {
				return
			}
		} else if !visit(n.text()) {
			return
		}
		count -= have
		if count == 0 {
			return
		}
		node += step
		if toHead {
			offset = l.count(node) - 1
		} else {
			offset = 0
		}
	}
}

// RangePacked does the same as List.Range for a listpack. It returns false if
// visit has returned false.
func RangePacked(lp []byte, index, count int, toHead bool, scratch []byte, visit func(text []byte) bool) bool {
	prefetchElements(lp, index, count, toHead)
	at := listpack.Seek(lp, index)
	for range count {
		text, next := listpack.Text(lp, at, scratch)
		if !visit(text) {
			return false
		}
		at = next
		if toHead {
			at = listpack.Prev(lp, at)
			at = listpack.Prev(lp, at)
		}
	}
	return true
}

// Each calls visit for every element from head to tail until visit returns
// false. The string is valid only during the call of visit.
func (l *List) Each(visit func(text []byte) bool) {
	var scratch [32]byte
	l.Range(0, l.Len(), false, scratch[:], visit)
}

// Search calls visit with the index of each element that is equal to text, until
// visit returns false. It begins at the tail if toHead is true, and otherwise at
// the head. limit is the largest number of elements that it compares.
func (l *List) Search(text []byte, toHead bool, limit int, visit func(index int) bool) {
	needle, count := listpack.NewNeedle(text), l.to-l.from
	for i := 0; i < count && limit > 0; i++ {
		node := i
		if toHead {
			node = count - 1 - i
		}
		n := &l.nodes()[node]
		base, have := n.first-l.room[l.from].first, l.count(node)
		if n.plain {
			if bytes.Equal(n.text(), text) && !visit(base) {
				return
			}
		} else if !searchNode(n.text(), have, &needle, toHead, limit, func(index int) bool { return visit(base + index) }) {
			return
		}
		limit -= have
	}
}

// SearchPacked does the same as List.Search for a listpack.
func SearchPacked(lp, text []byte, toHead bool, limit int, visit func(index int) bool) {
	needle := listpack.NewNeedle(text)
	searchNode(lp, listpack.Len(lp), &needle, toHead, limit, visit)
}

// searchNode does the same as List.Search for a listpack of count elements. It
// returns false if visit has returned false.
func searchNode(lp []byte, count int, needle *listpack.Needle, toHead bool, limit int, visit func(index int) bool) bool {
	if toHead {
		at := listpack.End(lp)
		for index := count - 1; index >= max(0, count-limit); index-- {
			at = listpack.Prev(lp, at)
			if needle.Is(lp, at) && !visit(index) {
				return false
			}
		}
		return true
	}
	at := listpack.First
	for index := range min(count, limit) {
		if needle.Is(lp, at) && !visit(index) {
			return false
		}
		at = listpack.Next(lp, at)
	}
	return true
}
