package dump

import (
	"bytes"
	"io"

	"slotbench/internal/keys/keyset"
)

// An Output has outputBuffers buffers, and writes one when it holds bufferBytes.
const (
	outputBuffers = 4
	bufferBytes   = 128 << 10
)

// Output formats keys in the goroutine that adds them, which costs less than copying
// them for another. It writes in the background, so that reading goes on meanwhile.
// One goroutine at a time may use it.
type Output struct {
	rows       *RowWriter
	text       *bytes.Buffer // whole rows that are not yet sent
	full, free chan *bytes.Buffer
	written    chan error
}

// NewOutput returns an Output that writes whole rows to w. If that fails, it calls failed,
// so that reading can stop, and discards the rest. The caller must close it.
func NewOutput(w io.Writer, rows *RowWriter, failed func(error)) *Output {
	o := &Output{
		rows:    rows,
		full:    make(chan *bytes.Buffer, outputBuffers),
		free:    make(chan *bytes.Buffer, outputBuffers),
		written: make(chan error, 1),
	}
	for range outputBuffers {
		o.free <- new(bytes.Buffer)
	}
	go func() { o.written <- o.write(w, failed) }()
	return o
}

// Add adds the row of a key, after the header if it is the first.
func (o *Output) Add(k *keyset.Key) {
	if !o.Begun() {
		o.text = <-o.free
		_ = WriteHeader(o.text, o.rows.format) // writing to a buffer never fails
	}
	o.rows.Write(o.text, k)
	if o.text.Len() >= bufferBytes {
		o.full <- o.text
		o.text = <-o.free
	}
}

// Begun reports whether a key was added.
func (o *Output) Begun() bool { return o.text != nil }

func (o *Output) write(w io.Writer, failed func(error)) (err error) {
	for text := range o.full {
		if err == nil {
			if _, err = w.Write(text.Bytes()); err != nil {
				failed(err)
			}
		}
		text.Reset()
		o.free <- text
	}
	return err
}

// Close waits until all rows are written.
func (o *Output) Close() error {
	if o.Begun() {
		o.full <- o.text
	}
	close(o.full)
	return <-o.written
}
