package resp

import (
	"strings"
	"testing"
)

// checkShape compares Alike with Next at every offset of stream, using the shape
// of the reply raw.
func checkShape(t *testing.T, raw string, stream []byte) {
	t.Helper()
	shape := ShapeOf([]byte(raw))
	for at := range stream {
		var reader, plain ReplyReader
		size := reader.Alike(&shape, stream[at:])
		if size == 0 {
			continue
		}
		reply, want, err := plain.Next(stream[at:])
		if err != nil || size != want || (reply.Kind == Null) != (raw[0] == '_' || strings.HasPrefix(raw, "$-")) || reply.IsError() || reply.Len > 0 {
			t.Fatalf("the shape of %q matches %d bytes of %q, but Next returns %+v, %d bytes, %v", raw, size, stream[at:], reply, want, err)
		}
	}
}

func TestShapes(t *testing.T) {
	long := "$1000\r\n" + strings.Repeat("v", 1000) + "\r\n"
	for raw, same := range map[string]bool{
		"+OK\r\n": true, ":12\r\n": true, "$1\r\nv\r\n": true, "$0\r\n\r\n": true, "$-1\r\n": true, "_\r\n": true, long: true,
		"-ERR\r\n": false, "*0\r\n": false, "+QUEUED\r\n": false, "#t\r\n": false, "%1\r\n+a\r\n:1\r\n": false, "": false, "+OK": false,
	} {
		shape := ShapeOf([]byte(raw))
		var reader ReplyReader
		want := 0
		if same {
			want = len(raw)
		}
		if got := reader.Alike(&shape, []byte(raw+"+FOLLOWS\r\n")); got != want {
			t.Errorf("%.20q: Alike with the reply's own shape = %d, want %d", raw, got, want)
		}
		if got := reader.Alike(&shape, []byte(raw)[:max(0, len(raw)-1)]); got != 0 {
			t.Errorf("%.20q: Alike matched although the last byte is missing", raw)
		}
		checkShape(t, raw, []byte("$1\r\nvv\r\n+OK \r\n+OK\r\n$-1\r\n$-10\r\n$1\r\nv\r\n$10\r\n0123456789\r\n:12\r\n:123\r\n"+long))
	}
}

func TestCountOfAShape(t *testing.T) {
	const value = "$3\r\nabc\r\n"
	three := strings.Repeat(value, 3)
	shape := ShapeOf([]byte(value))
	for _, test := range []struct {
		stream      string
		limit, want int
	}{
		{three, 9, 3},
		{three, 2, 2},
		{three, 0, 0},
		{three[:len(three)-1], 9, 2},
		{value + "$4\r\nabcd\r\n" + value, 9, 1},
		{value + "$3\r\nabcd\n" + value, 9, 1},
		{value + "$3\r\nabc\rd" + value, 9, 1},
		{"-ERR no\r\n" + three, 9, 0},
	} {
		if got := shape.Count([]byte(test.stream), test.limit); got != test.want {
			t.Errorf("%q with limit %d: counted %d, want %d", test.stream, test.limit, got, test.want)
		}
	}
	if got := new(Shape).Count([]byte(three), 9); got != 0 {
		t.Errorf("the zero shape counted %d replies, want none", got)
	}
}
