package resp

import "iter"

// Elements iterates over the parts of one complete reply in wire order. An
// aggregate's head comes before its elements. The zero value has no parts.
type Elements struct {
	raw     []byte
	at      int
	pending int64
}

// ElementsOf returns the parts of a whole reply, such as Reply.Raw.
func ElementsOf(raw []byte) Elements { return Elements{raw, 0, 1} }

// Next returns the next part, whose Text aliases the reply. It reports false at
// the end of the reply and where the bytes are malformed.
func (e *Elements) Next() (part Reply, ok bool) {
	if e.pending <= 0 {
		return Reply{}, false
	}
	rest := e.raw[e.at:]
	if kind, text, n, size := usualElement(rest); size > 0 {
		e.pending += int64(n) - 1
		e.at += size
		return Reply{Kind: kind, Text: text, Len: n, Raw: rest[:size]}, true
	}
	part, more, next, err := element(e.raw, e.at)
	if err != nil || next == 0 || next > len(e.raw) {
		e.pending = 0
		return Reply{}, false
	}
	e.pending += more - 1
	if part.Kind == Attribute { // an attribute precedes the element that it describes
		e.pending++
	}
	part.Raw = e.raw[e.at:next]
	e.at = next
	return part, true
}

// Skip passes over the next part with all its elements.
func (e *Elements) Skip() {
	for left := 1; left > 0; left-- {
		part, ok := e.Next()
		if !ok {
			return
		}
		left += part.Len
	}
}

// List returns the elements of an array of strings and numbers. The argument is
// a complete reply, such as Reply.Raw.
func List(raw []byte) iter.Seq[Reply] {
	return func(yield func(Reply) bool) {
		parts := ElementsOf(raw)
		parts.Next() // the head of the array
		for part, ok := parts.Next(); ok && yield(part); {
			part, ok = parts.Next()
		}
	}
}
