package rdb

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
)

// windowBytes is the largest size of the buffer for a stream.
const windowBytes = 1 << 20

// readBytes limits one read, so that its bytes are still in the processor's cache when
// they are parsed and summed.
const readBytes = 128 << 10

// maxEmptyReads limits how many consecutive reads may return neither data
// nor an error.
const maxEmptyReads = 100

// errEnds is returned if a file ends too early.
var errEnds = errors.New("the file ends early")

// window reads a file or a single value from start to end. The input is either
// entirely in memory, or a stream that the window buffers piece by piece. After
// an error, all reads return zeros.
type window struct {
	buf  []byte
	at   int   // position in buf
	base int64 // position of buf in the file
	in   io.Reader
	err  error

	decoded []byte // the last string that had to be decoded
	long    []byte // the last bytes that did not fit into buf

	number [maxIntegerBytes]byte // the text of the last integer in a packed value

	summing bool
	sum     uint64 // checksum of the stream before buf

	recording bool
	limit     int    // recording stops beyond this length
	from      int    // start of the recorded bytes in buf
	recorded  []byte // recorded bytes before buf
}

// dropLargeBuffers frees the memory that a huge value has needed.
func (w *window) dropLargeBuffers() {
	if cap(w.long)+cap(w.decoded) > 4*windowBytes {
		w.long, w.decoded = nil, nil
	}
}

// recordUpTo starts to keep the bytes that are read, and gives up once it has copied more than limit bytes.
func (w *window) recordUpTo(limit int) {
	w.recording = true
	w.limit = limit
	w.from = w.at
	w.recorded = w.recorded[:0]
}

// take ends recording, and returns the bytes, or nil if there were too many. They are
// valid until the next read.
func (w *window) take() []byte {
	if !w.recording {
		return nil
	}
	w.recording = false
	if len(w.recorded) == 0 {
		return w.buf[w.from:w.at:w.at]
	}
	w.recorded = append(w.recorded, w.buf[w.from:w.at]...)
	return w.recorded
}

// offset returns the current position in the file.
func (w *window) offset() int64 { return w.base + int64(w.at) }

// fail sets the error, unless there is one already.
func (w *window) fail(err error) {
	if w.err == nil {
		w.err = err
		w.buf = w.buf[:w.at] // so that no more data are returned
		w.in = nil
	}
}

// fill makes n bytes available, and returns false if the file has fewer. n must
// not exceed windowBytes.
func (w *window) fill(n int) bool {
	for empty := 0; len(w.buf)-w.at < n; {
		if w.in == nil || w.err != nil {
			return false
		}
		w.slide(n)
		held := len(w.buf)
		got, err := w.in.Read(w.buf[held:min(cap(w.buf), held+readBytes)])
		w.buf = w.buf[:held+got]
		empty++
		if got > 0 {
			empty = 0
		}
		switch {
		case errors.Is(err, io.EOF):
			w.in = nil
		case err != nil:
			w.fail(err)
		case empty == maxEmptyReads:
			w.fail(io.ErrNoProgress)
		}
	}
	return true
}

// slide removes the bytes before the current position from the buffer, and makes room for n bytes. The
// buffer begins small, since a backup may have hundreds of files, and most need no more.
func (w *window) slide(n int) {
	size := readBytes
	if n > readBytes/2 {
		size = windowBytes
	}
	if cap(w.buf) < size {
		w.buf = append(make([]byte, 0, size), w.buf...)
	}
	if w.at == 0 {
		return
	}
	if w.summing {
		w.sum = CRC64(w.sum, w.buf[:w.at])
	}
	if w.recording {
		w.recorded, w.from = append(w.recorded, w.buf[w.from:w.at]...), 0
		w.recording = len(w.recorded) <= w.limit
	}
	w.base += int64(w.at)
	w.buf = w.buf[:copy(w.buf, w.buf[w.at:])]
	w.at = 0
}

// checksum returns the checksum of all bytes before the current position.
func (w *window) checksum() uint64 { return CRC64(w.sum, w.buf[:w.at]) }

// bytes returns the next n bytes, or nil if the file has fewer. For a stream, n
// must not exceed windowBytes. The result is valid until the next read.
func (w *window) bytes(n int) []byte {
	if len(w.buf)-w.at < n && !w.fill(n) {
		w.fail(errEnds)
		return nil
	}
	p := w.buf[w.at : w.at+n : w.at+n]
	w.at += n
	return p
}

// hasAt reports whether text begins offset bytes after the current position. It
// does not change the position.
func (w *window) hasAt(offset int, text string) bool {
	n := offset + len(text)
	return (len(w.buf)-w.at >= n || w.fill(n)) && string(w.buf[w.at+offset:w.at+n]) == text
}

func (w *window) byte() byte {
	if w.at >= len(w.buf) && !w.fill(1) {
		w.fail(errEnds)
		return 0
	}
	b := w.buf[w.at]
	w.at++
	return b
}

// skip skips n bytes.
func (w *window) skip(n uint64) {
	for {
		held := uint64(len(w.buf) - w.at)
		if n <= held {
			w.at += int(n)
			return
		}
		n -= held
		w.at = len(w.buf)
		if !w.fill(1) {
			w.fail(errEnds)
			return
		}
	}
}

// head skips n bytes, and returns as many of the leading bytes as fit into dst.
func (w *window) head(dst []byte, n uint64) []byte {
	first := min(n, uint64(len(dst)))
	p := dst[:copy(dst, w.bytes(int(first)))]
	w.skip(n - first)
	return p
}

// length reads a length. If an encoded string begins here instead, length
// returns its encoding.
func (w *window) length() (n uint64, encoding byte) {
	switch head := w.byte(); {
	case head < length14:
		return uint64(head), 0
	case head < length32:
		return uint64(head&0x3F)<<8 | uint64(w.byte()), 0
	case head == length32:
		if p := w.bytes(4); p != nil {
			return uint64(binary.BigEndian.Uint32(p)), 0
		}
	case head == length64:
		if p := w.bytes(8); p != nil {
			return binary.BigEndian.Uint64(p), 0
		}
	case head >= encoded && head <= encodedLZF:
		return 0, head
	default:
		w.fail(errors.New("invalid length encoding"))
	}
	return 0, 0
}

// count reads a length. An encoded string is an error.
func (w *window) count() uint64 {
	n, encoding := w.length()
	if encoding != 0 {
		w.fail(errors.New("an encoded string where a length should be"))
	}
	return n
}

// maxElements is the largest number of elements that a value may claim. It is
// small enough that multiplying it by a small number does not overflow.
const maxElements = math.MaxInt / 64

// elements reads the number of elements that follow. elementBytes is the
// smallest size of an element.
func (w *window) elements(elementBytes int) int {
	n := w.count()
	switch {
	case n > maxElements:
		w.fail(ErrFormat)
	case w.in == nil && n > uint64((len(w.buf)-w.at)/elementBytes):
		w.fail(errEnds)
	default:
		return int(n)
	}
	return 0
}

// integer reads a string that is encoded as an integer of 1, 2 or 4 bytes.
func (w *window) integer(encoding byte) int64 {
	return littleEndian(w.bytes(1 << (encoding - encodedInt8)))
}

// lzf reads the two lengths before a compressed string.
func (w *window) lzf() (compressed, length uint64) {
	compressed, length = w.count(), w.count()
	if w.err == nil && (compressed == 0 || length/maxLZFGrowth > compressed) {
		w.fail(errors.New("a compressed string with an impossible declared length"))
	}
	return compressed, length
}

// skipString skips a string and returns the length of its text.
func (w *window) skipString() uint64 {
	n, encoding := w.length()
	switch encoding {
	case 0:
		w.skip(n)
		return n
	case encodedLZF:
		compressed, length := w.lzf()
		w.skip(compressed)
		return length
	}
	return digits(w.integer(encoding))
}

// digits returns the length of an integer's text.
func digits(n int64) uint64 {
	var scratch [maxIntegerBytes]byte
	return uint64(len(strconv.AppendInt(scratch[:0], n, 10)))
}

// counts skips n lengths.
func (w *window) counts(n int) {
	for ; n > 0; n-- {
		w.count()
	}
}

// blobHeadBytes is the number of bytes to read at the start of a packed value.
// This is enough for every header.
const blobHeadBytes = 12

// blob skips a string with a packed value, and returns the start of the value
// and its length.
func (w *window) blob(dst *[blobHeadBytes]byte) (head []byte, length uint64) {
	n, encoding := w.length()
	switch encoding {
	case 0:
		return w.head(dst[:], n), n
	case encodedLZF:
		compressed, length := w.lzf()
		// The compressed header always fits into this buffer.
		var packed [2*blobHeadBytes + 4]byte
		head, _ = appendLZF(dst[:0], w.head(packed[:], compressed), blobHeadBytes) // an error is expected, because only the head is decompressed
		return head, length
	}
	w.integer(encoding)
	w.fail(errors.New("an integer where a packed value should be"))
	return nil, 0
}

// errLongString is the error for a string longer than MaxString.
var errLongString = fmt.Errorf("a string longer than %d bytes", MaxString)

// string reads a string. It is valid until the next read.
func (w *window) string() []byte {
	n, encoding := w.length()
	switch {
	case encoding == 0 && n <= windowBytes:
		return w.bytes(int(n))
	case encoding == 0:
		return w.many(n)
	case encoding == encodedLZF:
		w.decompress()
	default:
		w.decoded = strconv.AppendInt(w.decoded[:0], w.integer(encoding), 10)
	}
	if w.err != nil {
		return nil
	}
	return w.decoded
}

// decompress reads an LZF-compressed string into w.decoded.
func (w *window) decompress() {
	compressed, length := w.lzf()
	if length > MaxString {
		w.fail(errLongString)
	}
	packed := w.many(compressed)
	if w.err != nil {
		return
	}
	var err error
	if w.decoded, err = appendLZF(w.decoded[:0], packed, int(length)); err != nil {
		w.fail(errors.New("a compressed string that is damaged"))
	}
}

// many is like bytes, but n may exceed windowBytes. It allocates memory only
// for data that the file actually contains.
func (w *window) many(n uint64) []byte {
	switch {
	case n > MaxString:
		w.fail(errLongString)
		return nil
	case n <= windowBytes || w.in == nil:
		return w.bytes(int(n))
	}
	w.long = w.long[:0]
	for n > 0 && w.err == nil {
		part := min(n, windowBytes)
		w.long = append(w.long, w.bytes(int(part))...)
		n -= part
	}
	return w.long
}

// fixed32 reads an unsigned little-endian number of four bytes.
func (w *window) fixed32() uint64 {
	if p := w.bytes(4); p != nil {
		return uint64(binary.LittleEndian.Uint32(p))
	}
	return 0
}

// fixed64 reads a little-endian number of eight bytes: a timestamp, a checksum,
// or the bits of a score.
func (w *window) fixed64() int64 {
	if p := w.bytes(8); p != nil {
		return int64(binary.LittleEndian.Uint64(p))
	}
	return 0
}
