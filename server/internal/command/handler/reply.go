package handler

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
)

// MaxIntBytes is the maximum length of a 64-bit integer in decimal.
const MaxIntBytes = 20

// Many commands reply with these errors. The messages match Redis's.
const (
	ErrSyntax        = "ERR syntax error"
	ErrNotInt        = "ERR value is not an integer or out of range"
	ErrNotFloat      = "ERR value is not a valid float"
	ErrRange         = "ERR value is out of range"
	ErrNotPositive   = "ERR value is out of range, must be positive"
	errWrongType     = "WRONGTYPE Operation against a key holding the wrong kind of value"
	ErrNoKey         = "ERR no such key"
	ErrNumKeys       = "ERR numkeys should be greater than 0"
	ErrNegativeLimit = "ERR LIMIT can't be negative"
)

// OK writes the reply +OK.
func (c *Call) OK() { c.Out = append(c.Out, OKReply...) }

// OKReply is the reply +OK.
const OKReply = "+OK\r\n"

// Int writes an integer to the reply.
func (c *Call) Int(n int64) { c.Out = resp.AppendInt(c.Out, n) }

// If a bulk string is larger than largeReplyBytes and does not fit in the reply
// buffer, the size of the buffer is at least doubled. append would add only a
// quarter to a large buffer, and so would copy it more often.
const largeReplyBytes = 64 << 10

// Fits reports whether the reply may grow by n bytes. If not, it sets c.TooLong.
func (c *Call) Fits(n int) bool {
	length := len(c.Out) + n
	return length <= c.OutLimit && length+aroundBytes <= max(cap(c.Out), hugeReplyBytes) || c.makeRoom(length)
}

const (
	hugeReplyBytes = 4 << 20 // a longer reply asks the Host for its buffer
	aroundBytes    = 64      // room for what is written without a call of Fits, such as the head of a string
)

// makeRoom is the part of Fits for a reply that is too long, or needs a larger buffer.
func (c *Call) makeRoom(length int) (ok bool) {
	if length <= c.OutLimit && !c.TooLong {
		c.Out, ok = c.Host.GrowReply(c.Out, min(max(length, 2*len(c.Out)), c.OutLimit)+aroundBytes)
	}
	c.TooLong = !ok
	return ok
}

// Bulk writes a bulk string to the reply.
func (c *Call) Bulk(b []byte) {
	switch {
	case hasRoomForShort(c.Out, b) && len(c.Out) < c.OutLimit: // a call of Fits would slow long ranges by a sixth
		c.Out = appendShort(c.Out, b)
	case c.Fits(len(b)):
		c.Out = appendGrowing(c.Out, b)
	}
}

// Encoded writes values to the reply that are in the protocol's form already.
func (c *Call) Encoded(values []byte) {
	if c.Fits(len(values)) {
		c.Out = append(c.Out, values...)
	}
}

// bulkHeads holds the first line of each short bulk string as a little-endian
// word, whose last byte is the line's length. Formatting the lengths of mixed
// values would cost a mispredicted branch each.
var bulkHeads = func() (heads [1000]uint64) {
	for n := range heads {
		var head [8]byte
		head[7] = byte(copy(head[:], "$"+strconv.Itoa(n)+"\r\n"))
		heads[n] = binary.LittleEndian.Uint64(head[:])
	}
	return heads
}()

// AppendBulk appends a bulk string to out.
func AppendBulk(out, b []byte) []byte {
	if hasRoomForShort(out, b) {
		return appendShort(out, b)
	}
	return appendGrowing(out, b)
}

// hasRoomForShort reports whether appendShort may be called.
func hasRoomForShort(out, b []byte) bool {
	return len(b) < len(bulkHeads) && cap(out)-len(out) >= len(b)+len("$999\r\n\r\n")
}

// appendShort appends a bulk string that has a head in bulkHeads, and fits into out.
func appendShort(out, b []byte) []byte {
	room := out[len(out):cap(out)]
	head := bulkHeads[len(b)]
	binary.LittleEndian.PutUint64(room, head)
	from := int(head >> 56)
	to := from + len(b)
	room[to+1], room[to] = '\n', '\r'
	copy(room[from:to], b)
	return out[:len(out)+to+2]
}

// appendGrowing appends a bulk string that may not fit into out.
func appendGrowing(out, b []byte) []byte {
	if need := len(b) + resp.MaxBulkHead; need > largeReplyBytes && need > cap(out)-len(out) {
		out = slices.Grow(out, max(need, len(out)))
	}
	return resp.AppendBulk(out, b)
}

// BulkString writes a bulk string to the reply.
func (c *Call) BulkString(s string) {
	if c.Fits(len(s)) {
		c.Out = resp.AppendBulk(c.Out, s)
	}
}

// Simple writes a simple string to the reply. s must not contain a line break.
func (c *Call) Simple(s string) { c.Out = resp.AppendSimple(c.Out, s) }

// Null writes null to the reply, in the client's version of the protocol.
func (c *Call) Null() { c.Out = resp.AppendNull(c.Out, c.Host.Proto()) }

// NullArray writes the null array to the reply. In RESP3, this is the same as
// null.
func (c *Call) NullArray() { c.Out = resp.AppendNullArray(c.Out, c.Host.Proto()) }

// Array begins an array. The next n values that are written are its elements.
func (c *Call) Array(n int) { c.Out = resp.AppendArray(c.Out, n) }

// Map begins a map. The next 2*n values that are written are its alternating
// keys and values.
func (c *Call) Map(n int) { c.Out = resp.AppendMap(c.Out, c.Host.Proto(), n) }

// Set begins a set. The next n values that are written are its elements.
func (c *Call) Set(n int) { c.Out = resp.AppendSet(c.Out, c.Host.Proto(), n) }

// Double writes a floating-point number to the reply.
func (c *Call) Double(f float64) {
	if c.Fits(0) {
		c.Out = resp.AppendDouble(c.Out, c.Host.Proto(), f)
	}
}

// DoubleText writes a floating-point number that is already formatted.
func (c *Call) DoubleText(text []byte) {
	if !c.Fits(len(text)) {
		return
	}
	if c.Host.Proto() < 3 {
		c.Out = resp.AppendBulk(c.Out, text)
		return
	}
	c.Out = append(c.Out, ',')
	c.Out = append(c.Out, text...)
	c.Out = append(c.Out, '\r', '\n')
}

// Verbatim writes human-readable text to the reply. In RESP3, this is a verbatim
// string.
func (c *Call) Verbatim(s string) { c.Out = resp.AppendVerbatim(c.Out, c.Host.Proto(), s) }

// Error writes an error to the reply. The message begins with the error's code,
// as in "ERR no such key".
func (c *Call) Error(message string) {
	c.Failed = true
	c.ErrorText = message
	c.Out = resp.AppendError(c.Out, message)
}

// Errorf writes an error to the reply. The format begins with the error's code.
func (c *Call) Errorf(format string, args ...any) { c.Error(fmt.Sprintf(format, args...)) }

// WrongType writes the error for a key whose value has the wrong type.
func (c *Call) WrongType() { c.Error(errWrongType) }

// openHeadBytes is the length of the first line of an array with fewer than ten
// elements.
const openHeadBytes = len("*0\r\n")

// OpenArray begins an array whose length is not yet known. The caller must pass
// the result to CloseArray.
func (c *Call) OpenArray() (at int) {
	at = len(c.Out)
	c.Array(0)
	return at
}

// CloseArray sets the length of the array or map that begins at position `at`
// of the reply.
func (c *Call) CloseArray(at, n int) {
	if n < 10 {
		c.Out[at+1] = '0' + byte(n)
		return
	}
	var scratch [MaxIntBytes]byte
	digits := strconv.AppendInt(scratch[:0], int64(n), 10)
	c.Out = append(c.Out, digits[1:]...)
	copy(c.Out[at+openHeadBytes+len(digits)-1:], c.Out[at+openHeadBytes:])
	copy(c.Out[at+1:], digits)
	copy(c.Out[at+1+len(digits):], "\r\n")
}

// Fields replies with a map. The arguments are alternating names and values. A
// value can be a string, a number, a stream ID, or a function that writes the
// value.
func (c *Call) Fields(namesAndValues ...any) {
	c.Map(len(namesAndValues) / 2)
	for i := 0; i < len(namesAndValues); i += 2 {
		c.BulkString(namesAndValues[i].(string))
		c.ReplyWith(namesAndValues[i+1])
	}
}

// Row replies with an array of the given values. For their types, see Fields.
func (c *Call) Row(values ...any) {
	c.Array(len(values))
	c.ReplyWith(values...)
}

// ReplyWith writes several values to the reply. For their types, see Fields.
func (c *Call) ReplyWith(values ...any) {
	for _, v := range values {
		switch v := v.(type) {
		case string:
			c.BulkString(v)
		case int:
			c.Int(int64(v))
		case int64:
			c.Int(v)
		case float64:
			c.Double(v)
		case rdb.StreamID:
			c.StreamID(v)
		case func():
			v()
		default:
			panic(fmt.Sprintf("handler: unsupported type %T in a reply", v))
		}
	}
}

// BoolToInt returns 1 for true and 0 for false.
func BoolToInt(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

// OneOrZero replies with 1 for true and 0 for false.
func (c *Call) OneOrZero(yes bool) { c.Int(int64(BoolToInt(yes))) }

// StreamID writes an ID to the reply.
func (c *Call) StreamID(id rdb.StreamID) {
	var scratch [2*MaxIntBytes + 1]byte
	c.Bulk(id.Append(scratch[:0]))
}

// WithoutReply calls `look`, and removes what `look` has written to the reply.
// An error is not lost, since the command itself will later write it again.
func (c *Call) WithoutReply(look func()) {
	outAt := len(c.Out)
	failed := c.Failed
	text := c.ErrorText
	tooLong := c.TooLong
	look()
	c.Out = c.Out[:outAt]
	c.Failed = failed
	c.ErrorText = text
	c.TooLong = tooLong
}

// WrongCount replies with the error for a wrong number of arguments.
func (c *Call) WrongCount() { c.Errorf(WrongCountFormat, c.Host.CommandName()) }

// WrongCountFormat is that error, with a verb for the command's full name.
const WrongCountFormat = "ERR wrong number of arguments for '%s' command"

// WrongSubcommand replies with the error for a subcommand that does not exist
// or has the wrong number of arguments.
func (c *Call) WrongSubcommand() {
	c.Errorf("ERR unknown subcommand or wrong number of arguments for '%s'. Try %s HELP.",
		Excerpt(c.Args[1]), strings.ToUpper(string(c.Args[0])))
}
