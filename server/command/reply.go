package command

import (
	"fmt"
	"slices"
	"strconv"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
)

// Many commands reply with these errors. The messages match Redis's.
const (
	errSyntax        = "ERR syntax error"
	errNotInt        = "ERR value is not an integer or out of range"
	errNotFloat      = "ERR value is not a valid float"
	errRange         = "ERR value is out of range"
	errNotPositive   = "ERR value is out of range, must be positive"
	errWrongType     = "WRONGTYPE Operation against a key holding the wrong kind of value"
	errNoKey         = "ERR no such key"
	errNumKeys       = "ERR numkeys should be greater than 0"
	errNegativeLimit = "ERR LIMIT can't be negative"
)

// OK writes the reply +OK.
func (c *Context) OK() { c.Out = append(c.Out, okReply...) }

const okReply = "+OK\r\n"

// Int writes an integer to the reply.
func (c *Context) Int(n int64) { c.Out = resp.AppendInt(c.Out, n) }

// If a bulk string is larger than largeReplyBytes and does not fit in the reply
// buffer, the size of the buffer is at least doubled. append would add only a
// quarter to a large buffer, and so would copy it more often.
const largeReplyBytes = 64 << 10

// Bulk writes a bulk string to the reply.
func (c *Context) Bulk(b []byte) { c.Out = appendBulk(c.Out, b) }

func appendBulk(out, b []byte) []byte {
	if need := len(b) + resp.MaxBulkHead; need > largeReplyBytes && need > cap(out)-len(out) {
		out = slices.Grow(out, max(need, len(out)))
	}
	return resp.AppendBulk(out, b)
}

// BulkString writes a bulk string to the reply.
func (c *Context) BulkString(s string) { c.Out = resp.AppendBulk(c.Out, s) }

// Simple writes a simple string to the reply. s must not contain a line break.
func (c *Context) Simple(s string) { c.Out = resp.AppendSimple(c.Out, s) }

// Null writes null to the reply, in the client's version of the protocol.
func (c *Context) Null() { c.Out = resp.AppendNull(c.Out, c.Client.Proto) }

// NullArray writes the null array to the reply. In RESP3, this is the same as
// null.
func (c *Context) NullArray() { c.Out = resp.AppendNullArray(c.Out, c.Client.Proto) }

// Array begins an array. The next n values that are written are its elements.
func (c *Context) Array(n int) { c.Out = resp.AppendArray(c.Out, n) }

// Map begins a map. The next 2*n values that are written are its alternating
// keys and values.
func (c *Context) Map(n int) { c.Out = resp.AppendMap(c.Out, c.Client.Proto, n) }

// Set begins a set. The next n values that are written are its elements.
func (c *Context) Set(n int) { c.Out = resp.AppendSet(c.Out, c.Client.Proto, n) }

// Double writes a floating-point number to the reply.
func (c *Context) Double(f float64) { c.Out = resp.AppendDouble(c.Out, c.Client.Proto, f) }

// doubleText writes a floating-point number that is already formatted.
func (c *Context) doubleText(text []byte) {
	if c.Client.Proto < 3 {
		c.Out = resp.AppendBulk(c.Out, text)
		return
	}
	c.Out = append(c.Out, ',')
	c.Out = append(c.Out, text...)
	c.Out = append(c.Out, '\r', '\n')
}

// Verbatim writes human-readable text to the reply. In RESP3, this is a verbatim
// string.
func (c *Context) Verbatim(s string) { c.Out = resp.AppendVerbatim(c.Out, c.Client.Proto, s) }

// Error writes an error to the reply. The message begins with the error's code,
// as in "ERR no such key".
func (c *Context) Error(message string) {
	c.failed, c.errorText = true, message
	c.Out = resp.AppendError(c.Out, message)
}

// Errorf writes an error to the reply. The format begins with the error's code.
func (c *Context) Errorf(format string, args ...any) { c.Error(fmt.Sprintf(format, args...)) }

// WrongType writes the error for a key whose value has the wrong type.
func (c *Context) WrongType() { c.Error(errWrongType) }

// bulkStrings replies with an array or a set of bulk strings. begin is c.Array or
// c.Set.
func (c *Context) bulkStrings(begin func(n int), texts []string) {
	begin(len(texts))
	for _, text := range texts {
		c.BulkString(text)
	}
}

// simpleStrings is like bulkStrings, but writes simple strings.
func (c *Context) simpleStrings(begin func(n int), texts []string) {
	begin(len(texts))
	for _, text := range texts {
		c.Simple(text)
	}
}

// openHeadBytes is the length of the first line of an array with fewer than ten
// elements.
const openHeadBytes = len("*0\r\n")

// openArray begins an array whose length is not yet known. The caller must pass
// the result to closeArray.
func (c *Context) openArray() (at int) {
	at = len(c.Out)
	c.Array(0)
	return at
}

// closeArray sets the length of the array or map that begins at position `at`
// of the reply.
func (c *Context) closeArray(at, n int) {
	if n < 10 {
		c.Out[at+1] = '0' + byte(n)
		return
	}
	var scratch [maxIntBytes]byte
	digits := strconv.AppendInt(scratch[:0], int64(n), 10)
	c.Out = append(c.Out, digits[1:]...)
	copy(c.Out[at+openHeadBytes+len(digits)-1:], c.Out[at+openHeadBytes:])
	copy(c.Out[at+1:], digits)
	copy(c.Out[at+1+len(digits):], "\r\n")
}

// Fields replies with a map. The arguments are alternating names and values. A
// value can be a string, a number, a stream ID, or a function that writes the
// value.
func (c *Context) Fields(namesAndValues ...any) {
	c.Map(len(namesAndValues) / 2)
	for i := 0; i < len(namesAndValues); i += 2 {
		c.BulkString(namesAndValues[i].(string))
		c.replyWith(namesAndValues[i+1])
	}
}

// row replies with an array of the given values. For their types, see Fields.
func (c *Context) row(values ...any) {
	c.Array(len(values))
	c.replyWith(values...)
}

// replyWith writes several values to the reply. For their types, see Fields.
func (c *Context) replyWith(values ...any) {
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
			c.streamID(v)
		case func():
			v()
		default:
			panic(fmt.Sprintf("command: unsupported type %T in a reply", v))
		}
	}
}

// wrongCount replies with the error for a wrong number of arguments.
func (c *Context) wrongCount(cmd *Command) {
	c.Errorf("ERR wrong number of arguments for '%s' command", cmd.full)
}

// boolToInt returns 1 for true and 0 for false.
func boolToInt(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

// oneOrZero replies with 1 for true and 0 for false.
func (c *Context) oneOrZero(yes bool) { c.Int(int64(boolToInt(yes))) }
