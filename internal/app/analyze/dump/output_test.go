package dump

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"slotbench/internal/keys/keyset"
)

// fill adds enough keys to reuse every buffer, and returns their CSV.
func fill(o *Output) string {
	var want bytes.Buffer
	_ = WriteHeader(&want, "csv")
	rows := NewRowWriter("csv", nil, false)
	k := &keyset.Key{Text: bytes.Repeat([]byte("k"), 100), HasBytes: true}
	for ; want.Len() < 3*outputBuffers*bufferBytes; k.Bytes++ {
		o.Add(k)
		rows.Write(&want, k)
	}
	return want.String()
}

func TestOutputKeepsTheOrder(t *testing.T) {
	var got bytes.Buffer
	o := NewOutput(&got, NewRowWriter("csv", nil, false), func(err error) { t.Error(err) })
	want := fill(o)
	if err := o.Close(); err != nil || got.String() != want {
		t.Errorf("the rows differ: got %d bytes, want %d; error %v", got.Len(), len(want), err)
	}
}

func TestOutputReportsAClosedPipeOnce(t *testing.T) {
	r, w := io.Pipe()
	r.Close()
	failures := 0
	o := NewOutput(w, NewRowWriter("csv", nil, false), func(error) { failures++ })
	fill(o)
	if err := o.Close(); !errors.Is(err, io.ErrClosedPipe) || failures != 1 {
		t.Errorf("error %v, reported %d times", err, failures)
	}
}
