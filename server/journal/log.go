// Package journal keeps the latest changes of a node's data in memory: write
// commands in the Redis protocol, in the order in which they took effect. There
// is a reader for each replica, and one for the append-only file. Each reads at
// its own speed.
//
// A Log is a chain of blocks. Append fills the last block and adds new ones:
//
//	block ---> block ---> block ---> block
//	             ^          ^          ^
//	             |          a Reader   Append writes here
//	             the backlog begins: replicas that were away continue from here
//
// Written bytes never change, so a Reader needs no lock. A block before the
// backlog stays in memory only while a slow Reader still needs it.
//
// The package does not parse the commands, opens no file or socket, and starts
// no goroutine.
package journal

import (
	"math"
	"sync"
	"sync/atomic"
)

// blockBytes is the size of a block.
const blockBytes = 64 << 10

// Log is a stream of bytes. The backlog, its latest part, can be read again.
// Offsets count from the beginning of the replication history, like Redis's
// master_repl_offset.
type Log struct {
	end atomic.Int64 // offset after the last byte

	mu    sync.Mutex
	first *block // the first block that contains a part of the backlog
	last  *block
	keep  int64 // size of the backlog
}

// block is a part of a log. The bytes in data[:filled] never change, so readers
// need no lock.
type block struct {
	start  int64 // offset of data[0]
	data   []byte
	filled atomic.Int64
	next   atomic.Pointer[block] // set when the block is full
}

func newBlock(start int64) *block { return &block{start: start, data: make([]byte, blockBytes)} }

// New returns an empty log. The parameter end is the offset of its first byte,
// and keep is the size of the backlog.
func New(end, keep int64) *Log {
	l := &Log{keep: keep}
	l.Reset(end)
	return l
}

// End returns the offset after the last byte. It takes no lock.
func (l *Log) End() int64 { return l.end.Load() }

// Append adds a copy of changes, and returns the log's new end. The changes
// must consist of complete commands. A transaction must be appended in a single
// call, from MULTI to EXEC.
func (l *Log) Append(changes []byte) (end int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	end = l.end.Load() + int64(len(changes))
	for len(changes) > 0 {
		filled := l.last.filled.Load()
		n := copy(l.last.data[filled:], changes)
		changes = changes[n:]
		l.last.filled.Store(filled + int64(n))
		if filled+int64(n) == blockBytes {
			next := newBlock(l.last.start + blockBytes)
			l.last.next.Store(next)
			l.last = next
		}
	}
	l.end.Store(end)
	l.trim()
	return end
}

// trim removes the blocks before the backlog from the log. The caller must hold
// l.mu.
func (l *Log) trim() {
	for next := l.first.next.Load(); next != nil && l.end.Load()-next.start >= l.keep; next = l.first.next.Load() {
		l.first = next
	}
}

// Keep sets the size of the backlog, in bytes.
func (l *Log) Keep(bytes int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keep = bytes
	l.trim()
}

// Start returns the offset at which the backlog begins.
func (l *Log) Start() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.start()
}

// start is like Start. The caller must hold l.mu. The first block may contain
// some bytes before the backlog, which do not count.
func (l *Log) start() int64 { return max(l.first.start, l.end.Load()-l.keep) }

// Reset empties the log. Its next byte will have the given offset. Existing
// readers get no more bytes.
func (l *Log) Reset(end int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.first = newBlock(end)
	l.last = l.first
	l.end.Store(end)
}

// ReadFrom returns a Reader that begins at offset. It returns false if the
// offset is before the backlog or after the end of the log.
func (l *Log) ReadFrom(offset int64) (*Reader, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if offset < l.start() || offset > l.end.Load() {
		return nil, false
	}
	at := l.first
	for offset >= at.start+blockBytes {
		at = at.next.Load()
	}
	return &Reader{at: at, taken: offset - at.start}, true
}

// ReadOn returns a Reader that begins at the current end of the log.
func (l *Log) ReadOn() *Reader {
	l.mu.Lock()
	defer l.mu.Unlock()
	return &Reader{at: l.last, taken: l.last.filled.Load()}
}

// Reader reads a Log. As long as a Reader exists, the bytes that it has not
// read stay in memory, even those before the backlog. So the owner must discard
// a Reader that is too slow. Only one goroutine may use a Reader at a time.
type Reader struct {
	at    *block
	taken int64 // index of the next byte in at.data
}

// Offset returns the offset of the next byte to be read.
func (r *Reader) Offset() int64 { return r.at.start + r.taken }

// Next returns the next bytes, or none if all bytes have been read. The
// returned bytes never change. They may end in the middle of a command. Then
// the next call returns the rest.
func (r *Reader) Next() []byte { return r.NextUntil(math.MaxInt64) }

// NextUntil is like Next, but returns only bytes before the given offset. If
// end is a result of Log.End, all commands before it are complete.
func (r *Reader) NextUntil(end int64) []byte {
	if r.taken == blockBytes {
		next := r.at.next.Load()
		if next == nil { // Append has filled the block, and will add the next one at once
			return nil
		}
		r.at, r.taken = next, 0
	}
	until := max(r.taken, min(r.at.filled.Load(), end-r.at.start))
	p := r.at.data[r.taken:until:until]
	r.taken = until
	return p
}
