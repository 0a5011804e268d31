package resp

import (
	"errors"
	"strconv"
)

// Value is a reply as a tree that aliases no buffer. It is easier to use than
// Reply, but slower; set-up code and tests use it.
type Value struct {
	Kind  Kind
	Text  string  // the text, without the "txt:" of a verbatim string; "" for aggregates
	Elems []Value // elements of an aggregate; in a map, keys and values alternate
}

// Decode parses one whole reply, such as Reply.Raw. It leaves out attributes.
func Decode(raw []byte) (Value, error) {
	v, at, err := decode(raw, 0, 0)
	if err == nil && at != len(raw) {
		err = protocolErrorf("%d bytes after a reply", len(raw)-at)
	}
	return v, err
}

func decode(raw []byte, at, depth int) (Value, int, error) {
	if depth > MaxDepth {
		return Value{}, 0, protocolErrorf("a reply is nested deeper than %d", MaxDepth)
	}
	head, more, next, err := element(raw, at)
	if err != nil {
		return Value{}, 0, err
	}
	if next == 0 || next > len(raw) {
		return Value{}, 0, protocolErrorf("a reply ends early")
	}
	v := Value{Kind: head.Kind, Text: string(head.Text)}
	if v.Kind == Verbatim && len(v.Text) >= 4 {
		v.Text = v.Text[4:]
	}
	for range more {
		elem, after, err := decode(raw, next, depth+1)
		if err != nil {
			return Value{}, 0, err
		}
		v.Elems, next = append(v.Elems, elem), after
	}
	if v.Kind == Attribute {
		return decode(raw, next, depth+1)
	}
	return v, next, nil
}

// Int returns the value as an integer. It reports false if v.Text is not an
// integer.
func (v Value) Int() (int64, bool) {
	n, err := strconv.ParseInt(v.Text, 10, 64)
	return n, err == nil
}

// Field returns the value of a key in a map. In RESP2, the map is an array of
// alternating keys and values.
func (v Value) Field(name string) (Value, bool) {
	for i := 0; i+1 < len(v.Elems); i += 2 {
		if v.Elems[i].Text == name {
			return v.Elems[i+1], true
		}
	}
	return Value{}, false
}

// Err returns the reply as an error, or nil if it is not an error.
func (v Value) Err() error {
	if v.Kind == Error || v.Kind == BulkError {
		return errors.New(v.Text)
	}
	return nil
}
