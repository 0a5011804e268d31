package keyset

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
)

// source divides an input into blocks of complete lines or records. Several
// workers may call next at the same time. Each worker has a buffer for the data
// of its block.
type source interface {
	// next returns the next block. If it returns no block, it returns an
	// error. At the end of the input, the error is io.EOF, possibly
	// together with the last block.
	next(ctx context.Context, buffer *[]byte) (block, error)
}

// block is a part of an input.
type block struct {
	number int64 // blocks are numbered from 0 without gaps, in the order of the input
	offset int64 // the offset of data in the input, after decompression
	data   []byte
	read   int64 // the number of bytes to add to the progress

	long  *longLine // if not nil, a line after data that is too long for memory
	lines int64     // the number of line ends that belong to that long line
}

// stream is an input that cannot be read in parallel, such as a pipe. The
// workers take turns in reading blocks from it.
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
		b = s.passOver(ctx, b, data)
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

// maxEmptyReads is the largest number of successive reads that may return
// neither data nor an error.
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

// passOver reads a line that is too long for memory in pieces. It stops at the
// first line end after the limit.
func (s *stream) passOver(ctx context.Context, b block, data []byte) block {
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
