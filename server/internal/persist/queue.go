package persist

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"sync"

	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// queue holds slots that are encoded, but not yet written to the snapshot. Any
// goroutine that has locked a slot may add it. A single goroutine writes them.
type queue struct {
	mu     sync.Mutex
	pieces []piece // in order; the pieces of a slot follow each other
	limit  int64   // upper bound for q.held
	held   int64   // bytes of pieces in memory
	free   []rdb.Chunk
	spool  spool
	err    error // error that ended the snapshot; afterwards, nothing is added
	closed bool
}

// piece is a part of an encoded slot. It is either in memory or in the spool,
// which is a temporary file.
type piece struct {
	chunk   rdb.Chunk
	spooled extent
}

const (
	maxFreeChunks = 8                 // number of chunks that are kept for reuse
	maxFreeBytes  = 2 * rdb.FullBytes // largest chunk that is kept
	scanStep      = 1 << 20           // number of keys in one step of a scan
	chunkBytes    = 64 << 10          // capacity of a new chunk
	longBytes     = 4                 // size of an element of rdb.Chunk.Long
)

// sizeOf returns the size of a chunk's data and marks, in bytes.
func sizeOf(c rdb.Chunk) int64 { return int64(len(c.Data) + longBytes*len(c.Long)) }

// add encodes a slot, which the caller has locked, and returns the number of
// its keys. If the server evicts keys by LRU or LFU, add also encodes each
// key's idle time or access frequency.
func (q *queue) add(t store.Table, by store.Criterion, nowMillis int64) (keys int) {
	chunk, ok := q.fresh()
	if !ok {
		return 0
	}
	var pieces []piece
	e := rdb.Encoder{Chunk: chunk, Notes: true}
	e.Full = func() {
		pieces = append(pieces, q.keep(e.Chunk))
		e.Chunk, _ = q.fresh()
	}
	for position, more := uint64(0), true; more; more = position != 0 {
		position = t.Scan(position, scanStep, func(key []byte, held store.Entry) {
			switch by {
			case store.ByUse:
				usedAtMillis, _ := t.UsedAtMillis(key)
				e.Idle(uint64(max(0, nowMillis-usedAtMillis) / 1000))
			case store.ByFrequency:
				counter, _ := t.Frequency(key)
				e.Frequency(uint8(counter))
			}
			e.Key(value.TypeOf(held), key, held.ExpireAtMillis)
			value.Encode(&e, held)
			keys++
		})
	}
	pieces = append(pieces, q.keep(e.Chunk))
	q.mu.Lock()
	q.pieces = append(q.pieces, pieces...)
	q.mu.Unlock()
	return keys
}

// fresh returns an empty chunk. ok is false if the snapshot has ended.
func (q *queue) fresh() (c rdb.Chunk, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if n := len(q.free); n > 0 {
		c, q.free = q.free[n-1], q.free[:n-1]
		return c, true
	}
	return rdb.Chunk{Data: make([]byte, 0, chunkBytes)}, !q.closed && q.err == nil
}

// keep stores a chunk in memory or, if there is no room, in the spool.
func (q *queue) keep(c rdb.Chunk) piece {
	size := sizeOf(c)
	q.mu.Lock()
	if q.held+size <= q.limit || q.err != nil || q.closed {
		q.held += size
		q.mu.Unlock()
		return piece{chunk: c}
	}
	q.mu.Unlock()
	at, err := q.spool.write(c)
	if err != nil {
		q.fail(err)
	}
	q.release(c)
	return piece{spooled: at}
}

func (q *queue) fail(err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.err = cmp.Or(q.err, err)
}

// release keeps the memory of a written chunk for reuse.
func (q *queue) release(c rdb.Chunk) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.free) < maxFreeChunks && cap(c.Data) <= maxFreeBytes && !q.closed {
		q.free = append(q.free, rdb.Chunk{Data: c.Data[:0], Long: c.Long[:0]})
	}
}

// drain writes all chunks of the queue to the snapshot.
func (q *queue) drain(out *rdb.Writer) error {
	for {
		q.mu.Lock()
		pieces, err := q.pieces, q.err
		q.pieces = nil
		q.mu.Unlock()
		if err != nil || len(pieces) == 0 {
			return err
		}
		for _, p := range pieces {
			if err := q.write(out, p); err != nil {
				return err
			}
		}
	}
}

// write writes a piece to the snapshot, and releases its memory.
func (q *queue) write(out *rdb.Writer, p piece) error {
	c := p.chunk
	if p.spooled.size > 0 {
		var err error
		if c, err = q.spool.read(p.spooled); err != nil {
			return err
		}
	}
	err := out.Chunk(c)
	q.mu.Lock()
	q.held -= sizeOf(p.chunk) // 0 for a piece in the spool
	q.mu.Unlock()
	q.release(c)
	return err
}

// close frees the memory and removes the temporary file. Nothing can be added
// afterwards.
func (q *queue) close() {
	q.mu.Lock()
	q.closed, q.pieces, q.free = true, nil, nil
	q.mu.Unlock()
	q.spool.close()
}

// spool is a temporary file for chunks that do not fit in memory. The file's
// name is deleted at once, so the system frees the file even if the process
// crashes.
type spool struct {
	dir string

	mu     sync.Mutex
	file   *os.File // nil: the file does not exist yet
	end    int64
	closed bool
}

// extent is the position of a chunk in the spool. The file holds the chunk's
// marks (rdb.Chunk.Long, four bytes each), followed by the chunk's data. The
// zero value means that there is no chunk.
type extent struct {
	at, size int64
	marks    int
}

// write adds a chunk to the file and returns its position.
func (s *spool) write(c rdb.Chunk) (extent, error) {
	e := extent{size: sizeOf(c), marks: len(c.Long)}
	file, err := s.reserve(&e)
	if err != nil {
		return extent{}, fmt.Errorf("no temporary file for the snapshot: %w", err)
	}
	marks := make([]byte, 0, longBytes*len(c.Long))
	for _, at := range c.Long {
		marks = binary.LittleEndian.AppendUint32(marks, at)
	}
	_, err = file.WriteAt(marks, e.at)
	if err == nil {
		_, err = file.WriteAt(c.Data, e.at+int64(len(marks)))
	}
	if err != nil {
		return extent{}, fmt.Errorf("the snapshot's temporary file in %s: %w", file.Name(), err)
	}
	return e, nil
}

// reserve sets an extent's position to the end of the file, and returns the
// file. The first call creates the file.
func (s *spool) reserve(e *extent) (*os.File, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, errors.New("the snapshot has ended")
	}
	if s.file == nil {
		file, err := os.CreateTemp(s.dir, "temp-spool-*.rdb")
		if err != nil {
			return nil, err
		}
		s.file = file
		if err := os.Remove(file.Name()); err != nil {
			return nil, err
		}
	}
	e.at = s.end
	s.end += e.size
	return s.file, nil
}

// read returns the chunk at an extent.
func (s *spool) read(e extent) (rdb.Chunk, error) {
	p := make([]byte, e.size)
	if _, err := s.file.ReadAt(p, e.at); err != nil {
		return rdb.Chunk{}, fmt.Errorf("the snapshot's temporary file: %w", err)
	}
	c := rdb.Chunk{Data: p[longBytes*e.marks:], Long: make([]uint32, e.marks)}
	for i := range c.Long {
		c.Long[i] = binary.LittleEndian.Uint32(p[longBytes*i:])
	}
	return c, nil
}

func (s *spool) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	if s.file != nil {
		_ = s.file.Close() // the system then frees the file
	}
}
