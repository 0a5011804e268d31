package ranges

import "sync"

// These limits apply to data that were received but are not stored yet.
const (
	fullInboxBytes = 4 << 20 // the event loop stops receiving when this many bytes are unread
	roomInboxBytes = 2 << 20 // the event loop resumes when at most this many bytes are unread
	chunkBytes     = 256 << 10
	// headBytes is the free space at the start of a chunk. If a command begins
	// in the previous chunk, its beginning is copied there.
	headBytes = 128 << 10
	// leastRoom is the minimum free space worth using at the end of a chunk.
	// With less, the inbox starts a new chunk.
	leastRoom   = 16 << 10
	spareChunks = (fullInboxBytes + chunkBytes) / chunkBytes
)

// inbox holds data received from the source. An event loop receives directly
// into the inbox's memory, and one goroutine reads the data in place.
type inbox struct {
	resume func() // makes the event loop receive data again, or close the connection

	mu      sync.Mutex
	more    sync.Cond
	chunks  []*chunk // the first one is being read, and the last one is being filled
	held    int      // unread bytes
	stopped bool     // the event loop has stopped receiving until resume is called
	ended   bool     // no more bytes will come
	spare   []*chunk
}

// chunk is a piece of the received data.
type chunk struct {
	bytes  []byte // the first headBytes bytes are free for the beginning of a command
	filled int    // end of the received bytes, guarded by the inbox's lock
	read   int    // end of the bytes that inbox.next has returned
	begin  int    // start of the data, including the beginning of a command from the previous chunk
}

func newInbox(resume func()) *inbox {
	b := &inbox{resume: resume}
	b.more.L = &b.mu
	return b
}

// room returns memory for the next received bytes. Only the event loop may call
// it. After receiving, the event loop must call b.filled.
func (b *inbox) room() []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := len(b.chunks)
	if n == 0 || len(b.chunks[n-1].bytes)-b.chunks[n-1].filled < leastRoom {
		b.chunks = append(b.chunks, b.fresh())
		n++
	}
	last := b.chunks[n-1]
	return last.bytes[last.filled:]
}

// fresh returns an empty chunk. The caller must hold b.mu.
func (b *inbox) fresh() *chunk {
	var c *chunk
	if n := len(b.spare); n > 0 {
		c, b.spare = b.spare[n-1], b.spare[:n-1]
	} else {
		c = &chunk{bytes: make([]byte, headBytes+chunkBytes)}
	}
	c.filled, c.read, c.begin = headBytes, headBytes, headBytes
	return c
}

// filled records that n bytes were received into the buffer that b.room
// returned. It returns false if the event loop should stop receiving until
// resume is called.
func (b *inbox) filled(n int) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ended { // the chunk may have been released
		return true
	}
	b.chunks[len(b.chunks)-1].filled += n
	b.held += n
	b.more.Signal()
	b.stopped = b.held >= fullInboxBytes
	return !b.stopped
}

// next waits for new bytes, and returns them appended to rest. ok is false if
// no more bytes will come. The result is valid until the next call.
//
// rest is the end of the last result: a part of a command that was not complete
// yet. need is the size of the whole command, or 0 if it is unknown. Knowing
// the size lets b.next allocate the memory for a large command in one step.
func (b *inbox) next(rest []byte, need int) (p []byte, ok bool) {
	b.mu.Lock()
	for !b.ended && b.empty() {
		b.more.Wait()
	}
	if b.empty() {
		b.mu.Unlock()
		return nil, false
	}
	c := b.chunks[0]
	var done *chunk
	if c.read == c.filled {
		done, c = c, b.chunks[1]
		b.chunks = b.chunks[1:]
	}
	from, to := c.read, c.filled
	c.read = to
	b.held -= to - from
	wake := b.stopped && b.held <= roomInboxBytes
	if wake {
		b.stopped = false
	}
	b.mu.Unlock()
	if wake {
		b.resume()
	}
	if done != nil && len(rest) <= headBytes {
		c.begin = from - copy(c.bytes[from-len(rest):], rest)
	}
	if begin := from - len(rest); begin >= c.begin {
		p = c.bytes[begin:to:to]
	} else { // a large value does not fit into the chunk, so it gets its own memory
		if cap(rest) < need {
			rest = append(make([]byte, 0, need+chunkBytes), rest...)
		}
		p = append(rest, c.bytes[from:to]...)
	}
	if done != nil {
		b.free(done)
	}
	return p, true
}

// empty reports whether b.next has returned all received bytes. The caller must
// hold b.mu.
func (b *inbox) empty() bool {
	return len(b.chunks) == 0 || len(b.chunks) == 1 && b.chunks[0].read == b.chunks[0].filled
}

// free keeps a chunk for reuse.
func (b *inbox) free(c *chunk) {
	b.mu.Lock()
	if len(b.spare) < spareChunks {
		b.spare = append(b.spare, c)
	}
	b.mu.Unlock()
}

// end records that no more bytes will come.
func (b *inbox) end() {
	b.mu.Lock()
	b.ended = true
	b.more.Broadcast()
	b.mu.Unlock()
}

// abandon drops all data, and makes the event loop close the connection.
func (b *inbox) abandon() {
	b.mu.Lock()
	b.chunks, b.spare, b.ended = nil, nil, true
	b.mu.Unlock()
	b.resume()
}
