package keyset

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
)

// source divides an input into blocks of complete lines or records. Several
// workers may call next at the same time. Each worker has a buffer for the data
// of its block.
type source interface {
	// next returns the next block, or an error if there is none. At the end of
	// the input, the error is io.EOF, possibly together with the last block.
	next(ctx context.Context, buffer *[]byte) (block, error)
}

// block is a part of an input.
type block struct {
	number int64 // blocks are numbered from 0 without gaps, in the order of the input
	offset int64 // the offset of data in the input, after decompression
	data   []byte
	read   int64 // the number of bytes to add to the progress

	long  *longLine // if not nil, a line that follows data and is too long to hold in memory
	lines int64     // the number of line terminators that belong to that long line
}

// stream is an input that cannot be read in parallel, such as a pipe. The
// workers take turns reading blocks from it.
type stream struct {
	reader    io.Reader
	separator byte
	literal   bool
	csv       *columns
	chunk     int // the number of bytes to read at a time
	limit     int // the length of the longest line to hold in memory

	mu     sync.Mutex
	number int64
	offset int64  // the offset of the next block
	carry  []byte // the data after the last complete line, which begins the next block
	err    error  // the error that ended the stream, such as io.EOF
}

func (s *stream) next(ctx context.Context, buffer *[]byte) (block, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return block{}, io.EOF // an earlier call has already returned the error itself
	}
	if cap(*buffer) < s.chunk+s.limit {
		*buffer = make([]byte, s.chunk+s.limit)
	}
	data := append((*buffer)[:0], s.carry...)
	s.carry = s.carry[:0]
	end := 0
	for end == 0 && s.err == nil && len(data) < s.chunk+s.limit {
		data = s.fill(ctx, data, max(s.chunk, len(data)+s.chunk/4+1))
		end = s.wholeLines(data)
	}
	b := block{number: s.number, offset: s.offset}
	switch {
	case errors.Is(s.err, io.EOF):
		end = len(data)
	case end == 0 && s.err == nil:
		b = s.readLongLine(ctx, b, data)
		return b, s.err
	}
	if end == 0 {
		return block{}, s.err
	}
	b.data = data[:end:end]
	s.carry = append(s.carry, data[end:]...)
	s.number++
	s.offset += int64(end)
	return b, s.err
}

// maxEmptyReads is the number of consecutive reads that may return neither data nor an
// error.
const maxEmptyReads = 100

// fill reads until data has the given length, or the input ends. It may read
// more, up to the size of the buffer.
func (s *stream) fill(ctx context.Context, data []byte, length int) []byte {
	length = min(length, s.chunk+s.limit)
	for empty := 0; len(data) < length && s.err == nil; {
		var n int
		n, s.err = s.reader.Read(data[len(data) : s.chunk+s.limit])
		data = data[:len(data)+n]
		if s.err == nil {
			s.err = ctx.Err()
		}
		empty++
		if n > 0 {
			empty = 0
		} else if empty == maxEmptyReads && s.err == nil {
			s.err = io.ErrNoProgress
		}
	}
	return data
}

// wholeLines returns the length of the complete lines or records at the
// beginning of data.
func (s *stream) wholeLines(data []byte) int {
	last := bytes.LastIndexByte(data, s.separator) + 1
	if s.csv == nil || s.csv.literal || bytes.IndexByte(data[:last], '"') < 0 {
		return last
	}
	whole := 0
	for {
		length, ended := s.csv.recordEnd(data[whole:])
		if !ended {
			return whole
		}
		whole += length
	}
}

// readLongLine reads, piece by piece, a line that is too long to hold in
// memory. It stops at the first separator after s.limit bytes.
func (s *stream) readLongLine(ctx context.Context, b block, data []byte) block {
	b.long = &longLine{literal: s.literal}
	from := s.limit
	for {
		if length := bytes.IndexByte(data[from:], s.separator); length >= 0 {
			end := from + length + 1
			b.long.add(data[:end-1])
			b.lines += int64(bytes.Count(data[:end], []byte{s.separator}))
			s.carry = append(s.carry, data[end:]...)
			s.offset += int64(end)
			break
		}
		b.long.add(data)
		b.lines += int64(bytes.Count(data, []byte{s.separator}))
		s.offset += int64(len(data))
		if s.err != nil {
			b.lines++ // the input ends within the line, which still counts as one
			break
		}
		data, from = s.fill(ctx, data[:0], 1), 0
	}
	s.number++
	return b
}

// chunked is a file that several workers read in parallel, in chunks. A line
// belongs to the chunk in which it begins. Reading is faster here than mapping
// the file into memory: the buffer stays in the processor's cache, and the
// system does not need to provide new pages.
type chunked struct {
	file      io.ReaderAt
	size      int // the size of the file when it was opened
	skip      int // the number of bytes before the first line
	separator byte
	literal   bool
	chunk     int
	limit     int          // how far to read past a chunk to find the end of its last line; longLine reads lines that end later
	at        atomic.Int64 // the number of the next chunk
}

// aheadBytes is the number of extra bytes that are read with each chunk to find the end
// of its last line. If the line is longer, chunked.next reads again.
const aheadBytes = 4 << 10

var errShrank = errors.New("the file shrank while it was read")

// next reads the next chunk, and returns the lines that begin in it.
func (c *chunked) next(ctx context.Context, buffer *[]byte) (block, error) {
	if err := ctx.Err(); err != nil {
		return block{}, err
	}
	number := c.at.Add(1) - 1
	start := c.skip + int(number)*c.chunk
	if start >= c.size {
		return block{}, io.EOF
	}
	stop := min(start+c.chunk, c.size)
	b := block{number: number, read: int64(stop - start)}
	base := start
	if number > 0 {
		base-- // the byte before the chunk shows whether the chunk starts a new line
	}
	data, err := c.fill(buffer, 0, base, min(stop+aheadBytes, c.size))
	if err != nil {
		return block{}, err
	}
	whole := stop - base
	from, to := whole, whole
	if number == 0 {
		from = 0
	} else if length := bytes.IndexByte(data[:whole-1], c.separator); length >= 0 {
		from = length + 1
	}
	if from < whole {
		near := min(c.size, stop+c.limit)
		length := bytes.IndexByte(data[whole-1:min(len(data), near-base)], c.separator)
		if length < 0 && near > base+len(data) {
			if data, err = c.fill(buffer, len(data), base, near); err != nil {
				return block{}, err
			}
			length = bytes.IndexByte(data[whole-1:], c.separator)
		}
		switch {
		case length >= 0:
			to = whole + length
		case near == c.size: // the last line of the file is unterminated
			to = near - base
		default:
			to = from + bytes.LastIndexByte(data[from:whole], c.separator) + 1
			if b.long, err = c.longLine(ctx, base+to); err != nil {
				return block{}, err
			}
			b.lines = 1
		}
	}
	b.offset, b.data = int64(base+from), data[from:to:to]
	return b, nil
}

// fill reads the file from base to end into the buffer, and returns those
// bytes. heldBytes is how many of them the buffer already contains.
func (c *chunked) fill(buffer *[]byte, heldBytes, base, end int) ([]byte, error) {
	if cap(*buffer) < end-base {
		larger := make([]byte, max(end-base, 1+c.chunk+aheadBytes))
		copy(larger, (*buffer)[:heldBytes])
		*buffer = larger
	}
	data := (*buffer)[:end-base]
	n, err := c.file.ReadAt(data[heldBytes:], int64(base+heldBytes))
	switch {
	case n == len(data)-heldBytes:
		return data, nil
	case errors.Is(err, io.EOF):
		return nil, errShrank
	}
	return nil, err
}

// longLine reads the line that begins at an offset. It does not hold the whole
// line in memory.
func (c *chunked) longLine(ctx context.Context, at int) (*longLine, error) {
	l := &longLine{literal: c.literal}
	var buffer []byte
	for at < c.size {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		piece, err := c.fill(&buffer, 0, at, min(at+c.chunk, c.size))
		if err != nil {
			return nil, err
		}
		if end := bytes.IndexByte(piece, c.separator); end >= 0 {
			l.add(piece[:end])
			break
		}
		l.add(piece)
		at += len(piece)
	}
	return l, nil
}
