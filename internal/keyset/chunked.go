package keyset

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync/atomic"
)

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
	limit     int          // the largest number of bytes to read after a chunk to find the end of its last line; a line that ends later is read by longLine
	at        atomic.Int64 // the number of the next chunk
}

// aheadBytes is the number of bytes that are read together with a chunk, to
// find the end of its last line. If the line is longer, next reads again.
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
		base-- // the byte before the chunk shows whether a line begins with the chunk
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
		case near == c.size: // the last line of the file has no end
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

// fill reads the part of the file from base to end into the buffer, and returns
// it. The buffer already contains the first bytes of that part; held is their
// number.
func (c *chunked) fill(buffer *[]byte, held, base, end int) ([]byte, error) {
	if cap(*buffer) < end-base {
		larger := make([]byte, max(end-base, 1+c.chunk+aheadBytes))
		copy(larger, (*buffer)[:held])
		*buffer = larger
	}
	data := (*buffer)[:end-base]
	n, err := c.file.ReadAt(data[held:], int64(base+held))
	switch {
	case n == len(data)-held:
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
