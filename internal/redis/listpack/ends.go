package listpack

import (
	"bytes"
	"encoding/binary"
)

// The functions in this file change a list in place, at its ends or in a single
// pass. Changes at the end do not move the other elements.

// count returns the element count stored in the header.
func count(lp []byte) uint16 { return binary.LittleEndian.Uint16(lp[4:]) }

// plus returns the header's element count after n elements are added.
func plus(before uint16, n int) uint16 {
	if before == manyElements {
		return before
	}
	return uint16(min(int(before)+n, manyElements))
}

// BytesOf returns the number of bytes that texts occupy when encoded as elements.
func BytesOf(texts [][]byte) int {
	n := 0
	for _, text := range texts {
		n += ElementBytes(text)
	}
	return n
}

// PutLast appends texts to the list in lp[:before]. lp must be longer than the
// list by BytesOf(texts).
func PutLast(lp []byte, before int, texts [][]byte) {
	into := lp[:before-1]
	for _, text := range texts {
		into = appendElement(into, text)
	}
	lp[len(lp)-1] = end
	setHeader(lp, plus(count(lp), len(texts)))
}

// PutFirst inserts texts at the front of the list in lp[:before], one after the
// other, so that the last text becomes the first element. lp must be longer than
// the list by BytesOf(texts).
func PutFirst(lp []byte, before int, texts [][]byte) {
	copy(lp[First+len(lp)-before:], lp[First:before])
	fillFront(lp, count(lp), texts)
}

// PutFirstInRoom does the same as PutFirst for a list at the end of lp, in
// lp[len(lp)-before:]. It writes into the free bytes before the list, so it
// need not move the elements.
func PutFirstInRoom(lp []byte, before int, texts [][]byte) {
	fillFront(lp, count(lp[len(lp)-before:]), texts)
}

// fillFront writes the header and then the texts in reverse order.
func fillFront(lp []byte, elements uint16, texts [][]byte) {
	into := lp[:First]
	for i := len(texts) - 1; i >= 0; i-- {
		into = appendElement(into, texts[i])
	}
	setHeader(lp, plus(elements, len(texts)))
}

// CutLast returns the list without its last n elements, which begin at position
// at.
func CutLast(lp []byte, at, n int) []byte {
	elements := plus(count(lp), -n)
	lp = lp[:at+1]
	lp[at] = end
	setHeader(lp, elements)
	return lp
}

// CutFirst returns the list without its first n elements, which end at position
// at. It moves the header and not the elements.
func CutFirst(lp []byte, at, n int) []byte {
	elements := plus(count(lp), -n)
	lp = lp[at-First:]
	setHeader(lp, elements)
	return lp
}

// Needle is a string to search for. The searched lists must be canonical.
type Needle struct {
	head      [9]byte // the element's bytes before the text
	headBytes int
	body      []byte
}

// NewNeedle returns a Needle for text, which must not change while the Needle
// is used.
func NewNeedle(text []byte) (n Needle) {
	head := appendHead(n.head[:0], text)
	n.headBytes = len(head)
	if !isIntHead(head[0]) {
		n.body = text
	}
	return n
}

// Is reports whether the element at a position equals the needle.
func (n *Needle) Is(lp []byte, at int) bool {
	if lp[at] != n.head[0] {
		return false
	}
	rest := lp[at:]
	return bytes.HasPrefix(rest, n.head[:n.headBytes]) && bytes.HasPrefix(rest[n.headBytes:], n.body)
}

// Count returns the number of elements that equal the needle.
func (n *Needle) Count(lp []byte) (found int) {
	for at := First; at < End(lp); at = Next(lp, at) {
		if n.Is(lp, at) {
			found++
		}
	}
	return found
}

// Remove removes up to limit elements that equal the needle, and returns the
// list. It leaves the first skip matches in place.
func (n *Needle) Remove(lp []byte, skip, limit int) []byte {
	elements, removed := count(lp), 0
	to, from := First, First // lp[from:at] must still be moved to lp[to:]
	for at := First; at < End(lp); {
		next := Next(lp, at)
		switch {
		case removed == limit || !n.Is(lp, at):
		case skip > 0:
			skip--
		default:
			to += copy(lp[to:], lp[from:at])
			from = next
			removed++
		}
		at = next
	}
	to += copy(lp[to:], lp[from:])
	lp = lp[:to]
	setHeader(lp, plus(elements, -removed))
	return lp
}

// Join appends the elements of other to the list in lp[:before]. lp must
// be longer than that list by len(other) - EmptyBytes.
func Join(lp []byte, before int, other []byte) {
	elements := plus(count(lp), Len(other))
	copy(lp[before-1:], other[First:])
	setHeader(lp, elements)
}

// TextAtEnd returns the first or the last element of a list that is not empty.
// The text of an integer is written to scratch.
func TextAtEnd(lp []byte, first bool, scratch []byte) []byte {
	at := First
	if !first {
		at = Prev(lp, End(lp))
	}
	text, _ := Text(lp, at, scratch)
	return text
}
