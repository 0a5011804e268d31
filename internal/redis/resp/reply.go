package resp

import "bytes"

// Kind is the type of a reply: its first byte.
type Kind byte

// The kinds of reply.
const (
	Simple    Kind = '+'
	Error     Kind = '-'
	Int       Kind = ':'
	Bulk      Kind = '$'
	Array     Kind = '*'
	Null      Kind = '_'
	Bool      Kind = '#'
	Double    Kind = ','
	BigNumber Kind = '('
	BulkError Kind = '!'
	Verbatim  Kind = '='
	Map       Kind = '%'
	Set       Kind = '~'
	Attribute Kind = '|'
	Push      Kind = '>'
)

var isKind = [256]bool{
	Simple: true, Error: true, Int: true, Bulk: true, Array: true, Null: true, Bool: true, Double: true,
	BigNumber: true, BulkError: true, Verbatim: true, Map: true, Set: true, Attribute: true, Push: true,
}

// Reply is one whole reply. Its byte slices alias the caller's buffer.
type Reply struct {
	Kind Kind   // also Null for RESP2's null bulk string and null array
	Text []byte // text of a line or bulk string; nil for aggregates
	Len  int    // number of elements of an aggregate on the wire; a map has two for each pair
	Raw  []byte // the bytes of the reply, excluding any preceding attribute
}

// IsError reports whether the reply is an error.
func (r Reply) IsError() bool { return r.Kind == Error || r.Kind == BulkError }

// ReplyReader splits a server's bytes into replies. Each connection needs its
// own reader; the zero value is ready. The reader remembers how far it has read
// an incomplete aggregate.
type ReplyReader struct {
	at          int   // position up to which the incomplete reply was read; 0 at the start of a reply
	start       int   // start of the reply, after the attributes before it
	pending     int64 // number of elements to come, including the one at buf[at]
	need        int   // number of bytes that the buffer must hold before reading can continue
	first       Reply // head of the incomplete reply, once known
	known       bool  // whether first is set
	inAttribute bool  // whether pending counts elements of an attribute before the reply
}

// Next reads the reply at the start of buf, which the result aliases. size is
// the length of the reply in buf, or 0 while the reply is incomplete; the next
// call's buf must then begin with the same bytes. After an error, the connection
// cannot be read further.
func (d *ReplyReader) Next(buf []byte) (reply Reply, size int, err error) {
	if d.at == 0 {
		if kind, text, n, head := usualElement(buf); head > 0 {
			if size := skipUsual(buf, head, n); size > 0 {
				d.need = 0
				return Reply{Kind: kind, Text: text, Len: n, Raw: buf[:size]}, size, nil
			}
		}
		// This is a fast path for replies that consist of one complete element.
		reply, more, next, err := element(buf, 0)
		if err != nil {
			return Reply{}, 0, err
		}
		if next > 0 && next <= len(buf) && more == 0 && reply.Kind != Attribute {
			reply.Raw = buf[:next]
			d.need = 0
			return reply, next, nil
		}
		d.pending = 1
	}
	if len(buf) < d.need {
		return Reply{}, 0, nil
	}
	for d.pending > 0 {
		head, more, next, err := element(buf, d.at)
		if err != nil {
			return Reply{}, 0, err
		}
		if next == 0 || next > len(buf) {
			d.need = max(next, len(buf)+1)
			return Reply{}, 0, nil
		}
		d.at = next
		d.count(head, more)
		if d.pending > maxReplyLength {
			return Reply{}, 0, protocolErrorf("a reply has more than %d elements", int64(maxReplyLength))
		}
	}
	reply, size = d.first, d.at
	if reply.Text != nil { // the buffer may have moved since it was read
		reply, _, _, _ = element(buf, d.start)
	}
	reply.Raw = buf[d.start:size]
	*d = ReplyReader{}
	return reply, size, nil
}

// Bulk returns the size of a complete bulk string, by far the most frequent
// reply, at the start of buf. It returns 0 for anything else, which the caller
// must read with Next.
func (d *ReplyReader) Bulk(buf []byte) (size int) {
	if len(buf) == 0 || Kind(buf[0]) != Bulk {
		return 0
	}
	kind, _, _, size := usualElement(buf)
	if kind != Bulk {
		return 0
	}
	d.need = 0
	return size
}

// usualElement is the fast path for a complete, well-formed bulk string, null bulk string,
// or head of an array of n elements. For anything else, it returns zeros. The caller must
// then use element, which reads or rejects the input.
func usualElement(buf []byte) (kind Kind, text []byte, n, size int) {
	const null = "$-1\r\n"
	if len(buf) < len(null) || Kind(buf[0]) != Bulk && Kind(buf[0]) != Array {
		return 0, nil, 0, 0
	}
	length, at := 0, 1
	for at < 9 && at < len(buf) && buf[at] >= '0' && buf[at] <= '9' {
		length = length*10 + int(buf[at]-'0')
		at++
	}
	if at == 1 && string(buf[:len(null)]) == null {
		return Null, nil, 0, len(null)
	}
	if at == 1 || buf[1] == '0' && at > 2 || at+2 > len(buf) || string(buf[at:at+2]) != "\r\n" {
		return 0, nil, 0, 0
	}
	if Kind(buf[0]) == Array {
		return Array, nil, length, at + 2
	}
	end := at + 2 + length
	if end+2 > len(buf) || string(buf[end:end+2]) != "\r\n" {
		return 0, nil, 0, 0
	}
	return Bulk, buf[at+2 : end : end], 0, end + 2
}

// skipUsual returns the end of n bulk strings or nulls that begin at buf[at], or 0 if
// anything else stands there.
func skipUsual(buf []byte, at, n int) int {
	for range n {
		_, _, nested, size := usualElement(buf[at:])
		if size == 0 || nested > 0 {
			return 0
		}
		at += size
	}
	return at
}

// count updates d.pending after an element was read: the element is done, and
// the elements that it contains are still to come.
func (d *ReplyReader) count(head Reply, more int64) {
	switch {
	case head.Kind == Attribute && !d.known && !d.inAttribute:
		d.inAttribute, d.pending = true, more
	case head.Kind == Attribute:
		d.pending += more
	default:
		if !d.known && !d.inAttribute {
			d.first, d.known = head, true
		}
		d.pending += more - 1
	}
	if d.inAttribute && d.pending == 0 {
		d.inAttribute, d.pending, d.start = false, 1, d.at
	}
}

// Need returns the number of bytes that buf must hold before Next can read more
// of an incomplete reply, or 0 if that is unknown.
func (d *ReplyReader) Need() int { return d.need }

// element reads one element: the head of an aggregate, or a whole line or bulk
// string. more is the number of elements that it contains. next is the start of
// the following element. If the first line is incomplete, next is 0. If the
// text of a bulk string is incomplete, next is beyond the end of buf.
func element(buf []byte, at int) (head Reply, more int64, next int, err error) {
	if at >= len(buf) {
		return head, 0, 0, nil
	}
	head.Kind = Kind(buf[at])
	if !isKind[head.Kind] {
		return head, 0, 0, protocolErrorf("unknown reply type '%c'", printable(buf[at]))
	}
	window := buf[at:min(len(buf), at+MaxInline+1)]
	length := bytes.IndexByte(window, '\n')
	if length < 0 {
		if len(window) > MaxInline {
			return head, 0, 0, protocolErrorf("line of a reply is longer than %d bytes", MaxInline)
		}
		return head, 0, 0, nil
	}
	if length < 2 || buf[at+length-1] != '\r' {
		return head, 0, 0, protocolErrorf("line of a reply does not end in CR LF")
	}
	line := buf[at+1 : at+length-1]
	next = at + length + 1
	switch head.Kind {
	case Simple, Error, Int, Bool, Double, BigNumber:
		head.Text = line
		return head, 0, next, nil
	case Null:
		if len(line) > 0 {
			return head, 0, 0, protocolErrorf("null with text %.32q in a reply", line)
		}
		return head, 0, next, nil
	case Bulk, BulkError, Verbatim:
		n, ok := ParseInt(line)
		if !ok || n < -1 || n > MaxBulk {
			return head, 0, 0, protocolErrorf("invalid bulk length %.32q in a reply", line)
		}
		if n < 0 {
			head.Kind = Null
			return head, 0, next, nil
		}
		end := next + int(n)
		if end+2 <= len(buf) {
			if buf[end] != '\r' || buf[end+1] != '\n' {
				return head, 0, 0, protocolErrorf("bulk of %d bytes does not end in CR LF", n)
			}
			head.Text = buf[next:end:end]
		}
		return head, 0, end + 2, nil
	default: // an aggregate
		n, ok := ParseInt(line)
		if !ok || n < -1 || n > maxReplyLength {
			return head, 0, 0, protocolErrorf("invalid aggregate length %.32q in a reply", line)
		}
		if n < 0 {
			head.Kind = Null
			return head, 0, next, nil
		}
		if head.Kind == Map || head.Kind == Attribute {
			n *= 2
		}
		head.Len = int(n)
		return head, n, next, nil
	}
}
