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
// Append takes no lock either, except to add a block. One atomic addition to the
// log's end reserves a place, and fixes the order. The bytes are copied
// afterwards, by many goroutines at once. So the last bytes before the end may
// still be missing, and a Reader waits for them; see lanes.
//
// The package does not parse the commands, opens no file or socket, and starts
// no goroutine.
package journal

import (
	"math"
	"runtime"
	"sync"
	"sync/atomic"
)

// blockBytes is the size of a block.
const blockBytes = 64 << 10

// Log is a stream of bytes. The backlog, its latest part, can be read again.
// Offsets count from the beginning of the replication history, like Redis's
// master_repl_offset.
type Log struct {
	current atomic.Pointer[history]
	keep    atomic.Int64 // size of the backlog
}

// history is the content of a Log from one Reset to the next.
type history struct {
	last  atomic.Pointer[block] // never begins after end
	lanes lanes

	end atomic.Int64 // offset after the last reserved byte
	_   [cacheLineBytes]byte

	mu    sync.Mutex // held while blocks are added or removed
	first *block     // a block that begins before the backlog, or with it
}

// block is a part of a log.
type block struct {
	start int64 // offset of data[0]
	data  []byte
	next  atomic.Pointer[block]
}

// heapBlocks is the number of blocks of all logs that the garbage collector has
// not freed yet.
var heapBlocks atomic.Int64

func newBlock(start int64) *block {
	b := &block{start: start, data: make([]byte, blockBytes)}
	heapBlocks.Add(1)
	runtime.AddCleanup(b, func(n *atomic.Int64) { n.Add(-1) }, &heapBlocks)
	return b
}

func (b *block) end() int64 { return b.start + blockBytes }

// New returns an empty log. The parameter end is the offset of its first byte,
// and keep is the size of the backlog.
func New(end, keep int64) *Log {
	l := new(Log)
	l.keep.Store(keep)
	l.Reset(end)
	return l
}

// End returns the offset after the last byte. It lies between two calls of
// Append, and a Reader gets all bytes before it. End takes no lock.
func (l *Log) End() int64 { return l.current.Load().end.Load() }

// Append adds a copy of changes, and returns the offset after them. The changes
// must consist of complete commands. A transaction must be appended in a single
// call, from MULTI to EXEC.
func (l *Log) Append(changes []byte) (end int64) { return l.AppendIn(0, changes) }

// AppendIn works like Append. Goroutines that append often are faster if each
// has a lane of its own, which is any number from 0 up.
func (l *Log) AppendIn(lane int, changes []byte) (end int64) {
	h := l.current.Load()
	entered := h.lanes.enter(lane)
	b := h.last.Load() // before the reservation, so that b does not begin after it
	end = h.end.Add(int64(len(changes)))
	for len(changes) > 0 {
		at := end - int64(len(changes))
		for at >= b.end() {
			b = h.after(b, l.keep.Load())
		}
		changes = changes[copy(b.data[at-b.start:], changes):]
	}
	entered.leave()
	return end
}

// after returns the block that follows b, and adds it if necessary. A byte of
// it must be reserved.
func (h *history) after(b *block, keep int64) *block {
	if next := b.next.Load(); next != nil {
		return next
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if b.next.Load() == nil {
		next := newBlock(b.end())
		b.next.Store(next)
		h.last.Store(next)
		h.trim(keep)
	}
	return b.next.Load()
}

// trim removes the blocks before the backlog. The caller must hold h.mu.
func (h *history) trim(keep int64) {
	for next := h.first.next.Load(); next != nil && h.end.Load()-next.start >= keep; next = h.first.next.Load() {
		h.first = next
	}
}

// Keep sets the size of the backlog, in bytes.
func (l *Log) Keep(bytes int64) {
	l.keep.Store(bytes)
	h := l.current.Load()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.trim(bytes)
}

// Start returns the offset at which the backlog begins.
func (l *Log) Start() int64 {
	_, start := l.current.Load().backlog(l.keep.Load())
	return start
}

// backlog returns the first block, and the offset at which the backlog begins.
// The block may contain some bytes before that, which do not count.
func (h *history) backlog(keep int64) (first *block, start int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.first, max(h.first.start, h.end.Load()-keep)
}

// Surplus returns the size of all blocks in the process's heap that are outside of
// this log's backlog. They wait for a slow Reader, or for the garbage collector.
func (l *Log) Surplus() int64 {
	h := l.current.Load()
	first, _ := h.backlog(l.keep.Load())
	return max(0, heapBlocks.Load()*blockBytes-(h.last.Load().end()-first.start))
}

// Reset empties the log. Its next byte will have the given offset. Existing
// readers get no more bytes.
func (l *Log) Reset(end int64) {
	h := &history{first: newBlock(end)}
	h.last.Store(h.first)
	h.end.Store(end)
	l.current.Store(h)
}

// ReadFrom returns a Reader that begins at offset. It returns false if the
// offset is before the backlog or after the end of the log.
func (l *Log) ReadFrom(offset int64) (*Reader, bool) {
	h := l.current.Load()
	first, start := h.backlog(l.keep.Load())
	if offset < start || offset > h.end.Load() {
		return nil, false
	}
	return &Reader{history: h, at: first, offset: offset, copied: offset}, true
}

// ReadOn returns a Reader that begins at the current end of the log.
func (l *Log) ReadOn() *Reader {
	h := l.current.Load()
	last := h.last.Load() // before the end is read, so that last does not begin after it
	end := h.end.Load()
	return &Reader{history: h, at: last, offset: end, copied: end}
}

// Feeds reports whether a Reader still gets the log's new bytes. After Reset, it
// does not.
func (l *Log) Feeds(r *Reader) bool { return r.history == l.current.Load() }

// Reader reads a Log. As long as a Reader exists, the bytes that it has not
// read stay in memory, even those before the backlog. So the owner must discard
// a Reader that is too slow. Only one goroutine may use a Reader at a time.
type Reader struct {
	history *history
	at      *block // does not begin after offset
	offset  int64  // of the next byte
	copied  int64  // the bytes from offset up to here are known to be in their blocks
}

// Offset returns the offset of the next byte to be read.
func (r *Reader) Offset() int64 { return r.offset }

// Next returns the next bytes, or none if all bytes have been read. The
// returned bytes never change. They may end in the middle of a command. Then
// the next call returns the rest.
func (r *Reader) Next() []byte { return r.NextUntil(math.MaxInt64) }

// NextUntil is like Next, but returns only bytes before the given offset. If
// end is a result of Log.End, all commands before it are complete.
func (r *Reader) NextUntil(end int64) []byte {
	if r.offset >= end {
		return nil
	}
	if r.offset == r.copied {
		reserved := r.history.end.Load()
		if reserved == r.offset {
			return nil
		}
		r.history.lanes.await()
		r.copied = reserved
	}
	for r.offset >= r.at.end() {
		r.at = r.at.next.Load()
	}
	from := r.offset - r.at.start
	r.offset = min(end, r.copied, r.at.end())
	until := r.offset - r.at.start
	return r.at.data[from:until:until]
}
