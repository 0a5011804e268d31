package rdb

import (
	"encoding/binary"
	"strconv"

	"slotbench/internal/redis/listpack"
)

// packing is a function that passes the elements of a packed value to v and
// returns their number. It checks the value completely. It may already have
// passed some elements to v when it finds an error.
type packing func(w *window, p []byte, v Visitor) (elements int)

// maxIntegerBytes is the maximum length of a 64-bit integer in decimal.
const maxIntegerBytes = 20

// packed returns a function that reads a string with packed elements. The each
// parameter is the number of strings per element, such as 2 for a hash.
func packed(read packing, each int) func(*window, Visitor) {
	return func(w *window, v Visitor) {
		if p := w.string(); w.err == nil && read(w, p, v)%each != 0 {
			w.fail(ErrFormat)
		}
	}
}

// packedScored returns a function that reads a string with packed members and
// scores.
func packedScored(read packing) func(*window, Visitor) {
	return func(w *window, v Visitor) {
		packed(read, 2)(w, &groupVisitor{Visitor: v, window: w, last: 1, do: func(text []byte) { w.score(v, w.parseDouble(text)) }})
	}
}

// packedExpiring returns a function that reads a string with packed fields,
// values and expiry times. headBytes is the number of bytes before the string.
func packedExpiring(headBytes int) func(*window, Visitor) {
	return func(w *window, v Visitor) {
		w.bytes(headBytes)
		packed(listpacked, 3)(w, &groupVisitor{Visitor: v, window: w, last: 2, do: func(text []byte) {
			at, err := strconv.ParseInt(string(text), 10, 64)
			switch {
			case err != nil:
				w.fail(ErrFormat)
			case at != 0:
				w.expires(v, at)
			}
		}})
	}
}

// groupVisitor is a Visitor that divides the strings into groups, such as a
// member and its score. It passes the last string of each group to the do
// callback, and the others to the embedded Visitor.
type groupVisitor struct {
	Visitor
	window   *window
	at, last int
	do       func(text []byte)
}

// Text handles the next string of a group.
func (t *groupVisitor) Text(text []byte) {
	if t.at < t.last {
		t.at++
		t.Visitor.Text(text)
		return
	}
	t.at = 0
	if t.window.err == nil {
		t.do(text)
	}
}

// listpacked reads the elements of a listpack.
func listpacked(w *window, p []byte, v Visitor) (elements int) {
	if listpack.Validate(p) != nil {
		w.fail(ErrFormat)
		return 0
	}
	for at := listpack.First; at < listpack.End(p); elements++ {
		var e listpack.Value
		e, at = listpack.Read(p, at)
		v.Text(e.Bytes(w.number[:]))
	}
	return elements
}

// An intset holds the width of a member in bytes and the number of members, each
// in 4 bytes, followed by the members in ascending order. All are little-endian.
const intsetHeadBytes = 8

func intset(w *window, p []byte, v Visitor) (elements int) {
	if len(p) < intsetHeadBytes {
		w.fail(ErrFormat)
		return 0
	}
	width, n := binary.LittleEndian.Uint32(p), uint64(binary.LittleEndian.Uint32(p[4:]))
	members := p[intsetHeadBytes:]
	if width != 2 && width != 4 && width != 8 || n*uint64(width) != uint64(len(members)) {
		w.fail(ErrFormat)
		return 0
	}
	for before := int64(0); len(members) > 0; elements++ {
		member := littleEndian(members[:width])
		if elements > 0 && member <= before {
			w.fail(ErrFormat)
			return elements
		}
		v.Text(strconv.AppendInt(w.number[:0], member, 10))
		before, members = member, members[width:]
	}
	return elements
}

// littleEndian decodes a signed little-endian integer of up to 8 bytes.
func littleEndian(p []byte) int64 {
	u := uint64(0)
	for i, b := range p {
		u |= uint64(b) << (8 * i)
	}
	unused := 64 - 8*len(p)
	return int64(u<<unused) >> unused
}

// ziplists reads a list that consists of ziplists.
func ziplists(w *window, v Visitor) {
	for n := w.elements(1); n > 0 && w.err == nil; n-- {
		packed(ziplist, 1)(w, v)
	}
}

// The kinds of nodes in TypeListNodes.
const (
	nodePlain  = 1 // a single element
	nodePacked = 2 // a listpack
)

func nodes(w *window, v Visitor) {
	for n := w.elements(2); n > 0 && w.err == nil; n-- {
		switch w.count() {
		case nodePacked:
			packed(listpacked, 1)(w, v)
		case nodePlain:
			if text := w.string(); w.err == nil {
				v.Text(text)
			}
		default:
			w.fail(ErrFormat)
		}
	}
}
