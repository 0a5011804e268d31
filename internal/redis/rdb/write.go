package rdb

import (
	"encoding/binary"
	"fmt"
	"io"
	"strconv"
)

// Format holds the options of a file. The comments give their names in
// redis.conf.
type Format struct {
	Compression bool // rdbcompression: compress long strings
	Checksum    bool // rdbchecksum: write a checksum instead of eight zero bytes
}

// Writer writes a file of version Version to a stream:
//
//	Begin, Aux …, Database, Chunk …, End
//
// Output is buffered: up to outBytes may stay in memory until a later call.
// After an error, nothing more is written, and all methods return the error.
type Writer struct {
	out        io.Writer
	format     Format
	buf        []byte
	sum        uint64
	written    int64
	err        error
	compressor compressor
}

// outBytes is the size of the Writer's buffer.
const outBytes = 256 << 10

// NewWriter returns a Writer that writes to out.
func NewWriter(out io.Writer, f Format) *Writer {
	return &Writer{out: out, format: f, buf: make([]byte, 0, outBytes)}
}

// Written returns the number of bytes written.
func (w *Writer) Written() int64 { return w.written }

// Begin writes the start of the file.
func (w *Writer) Begin() error {
	w.buf = fmt.Appendf(w.buf, "REDIS%04d", Version)
	return w.flushFull()
}

// Aux writes an auxiliary field, which holds metadata about the file.
func (w *Writer) Aux(name, value string) error {
	w.buf = append(w.buf, opAux)
	w.buf = AppendString(w.buf, []byte(name))
	w.buf = AppendString(w.buf, []byte(value))
	return w.flushFull()
}

// AuxInt is like Aux but takes an integer value.
func (w *Writer) AuxInt(name string, value int64) error {
	return w.Aux(name, strconv.FormatInt(value, 10))
}

// Database begins the keys of a database. The two key counts are allocation
// hints for the reader and need not be exact.
func (w *Writer) Database(db int, keys, expiring uint64) error {
	w.buf = AppendLength(append(w.buf, opSelectDB), uint64(db))
	w.buf = AppendLength(append(w.buf, opResizeDB), keys)
	w.buf = AppendLength(w.buf, expiring)
	return w.flushFull()
}

// Chunk writes a part of the keys. The Chunks of one value must be written in
// order, without others between them.
func (w *Writer) Chunk(c Chunk) error {
	data := c.Data
	if w.format.Compression {
		from := 0
		for _, at := range c.Long {
			n, head := ReadLength(data[at:])
			text := data[int(at)+head : int(at)+head+int(n)]
			w.plain(data[from:at])
			w.long(data[at:int(at)+head], text)
			from = int(at) + head + len(text)
		}
		data = data[from:]
	}
	w.plain(data)
	return w.err
}

// saved is the smallest number of bytes that compression must save.
const saved = 4

// long writes a string in compressed form if that is shorter.
func (w *Writer) long(head, text []byte) {
	start := len(w.buf)
	// The compressed length is not known yet. Leave room for it, and move the
	// data afterwards.
	const room = 1 + 9 + 9
	packed, ok := w.compressor.append(append(w.buf, make([]byte, room)...), text, len(text)-saved)
	if !ok {
		w.buf = packed[:start]
		w.plain(head)
		w.plain(text)
		return
	}
	body := packed[start+room:]
	packed = AppendLength(append(packed[:start], encodedLZF), uint64(len(body)))
	packed = AppendLength(packed, uint64(len(text)))
	w.buf = append(packed, body...)
	_ = w.flushFull()
}

// plain writes bytes unchanged. It does not copy large amounts to the buffer.
func (w *Writer) plain(p []byte) {
	if len(p) < outBytes/4 {
		w.buf = append(w.buf, p...)
		_ = w.flushFull()
		return
	}
	w.flush()
	w.write(p)
}

func (w *Writer) flushFull() error {
	if len(w.buf) >= outBytes/2 {
		w.flush()
	}
	return w.err
}

func (w *Writer) flush() {
	w.write(w.buf)
	w.buf = w.buf[:0]
	if cap(w.buf) > 4*outBytes { // the buffer has grown for a long compressed string
		w.buf = make([]byte, 0, outBytes)
	}
}

func (w *Writer) write(p []byte) {
	if w.err != nil || len(p) == 0 {
		return
	}
	if w.format.Checksum {
		w.sum = CRC64(w.sum, p)
	}
	n, err := w.out.Write(p)
	w.written += int64(n)
	w.err = err
}

// End writes the end of the file.
func (w *Writer) End() error {
	w.buf = append(w.buf, opEOF)
	w.flush()
	w.format.Checksum = false
	w.buf = binary.LittleEndian.AppendUint64(w.buf, w.sum)
	w.flush()
	return w.err
}
