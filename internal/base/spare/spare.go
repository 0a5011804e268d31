// Package spare keeps byte buffers between their uses, so that long requests and replies
// make no garbage. Unlike a sync.Pool, a [Pool] has a limit, knows its size, and chooses a
// buffer by its capacity. It takes no lock: each event loop has its own.
package spare

import "slices"

const (
	// leastBytes is the capacity of the smallest buffer that a Pool makes or keeps.
	leastBytes = 1 << 10
	// maxBuffers limits the number of buffers in a Pool, and so the time of a search.
	maxBuffers = 1024
	// maxOversize is how many times larger than needed a buffer may be. A stalled connection
	// holds its buffer for long, and must not hold a huge one for a short message.
	maxOversize = 2
)

// Pool holds buffers that nobody uses. They are not cleared, so a user must read only the
// bytes that it has written.
type Pool struct {
	// LimitBytes limits the total capacity of the buffers. With 0, the Pool keeps none.
	LimitBytes int

	buffers      [][]byte // in the order in which they were put
	stale        int      // number of leading buffers that were put before the last Trim
	bytes        int
	droppedBytes int64
}

// Bytes returns the total capacity of the buffers.
func (p *Pool) Bytes() int { return p.bytes }

// DroppedBytes returns the total capacity of all buffers that the Pool has left to the
// garbage collector.
func (p *Pool) DroppedBytes() int64 { return p.droppedBytes }

// Put adds a buffer, to which the caller must keep no reference. If the Pool is full, it
// drops the buffers that have been unused for longest.
func (p *Pool) Put(buffer []byte) {
	if cap(buffer) < leastBytes || cap(buffer) > p.LimitBytes {
		p.droppedBytes += int64(cap(buffer))
		return
	}
	for p.bytes+cap(buffer) > p.LimitBytes || len(p.buffers) == maxBuffers {
		p.dropOldest()
	}
	p.buffers = append(p.buffers, buffer[:0])
	p.bytes += cap(buffer)
}

// Grow returns a buffer with the same contents, and a capacity of at least size. If that
// is another buffer, the old one goes to the Pool.
func (p *Pool) Grow(buffer []byte, size int) []byte {
	if size <= cap(buffer) {
		return buffer
	}
	size = max(size, leastBytes)
	grown := p.take(size, maxOversize*size)
	if grown == nil {
		grown = make([]byte, 0, (size+leastBytes-1)/leastBytes*leastBytes) // also fits a slightly longer message
	}
	grown = append(grown, buffer...)
	p.Put(buffer)
	return grown
}

// TakeNear returns an empty buffer for a message whose size is only a guess. If no buffer
// suits that size, it returns a smaller one with a capacity of at least least, or else nil.
// It never allocates.
func (p *Pool) TakeNear(guess, least int) []byte {
	guess = max(guess, least)
	if buffer := p.take(guess, maxOversize*guess); buffer != nil {
		return buffer
	}
	return p.take(least, guess)
}

// Trim drops the buffers that have not been used since the last Trim.
func (p *Pool) Trim() {
	for p.stale > 0 {
		p.dropOldest()
	}
	p.stale = len(p.buffers)
}

// take removes a buffer whose capacity is in a range, or returns nil. It prefers the latest,
// which may still be in the processor's cache.
func (p *Pool) take(least, most int) []byte {
	for i, buffer := range slices.Backward(p.buffers) {
		if least <= cap(buffer) && cap(buffer) <= most {
			return p.remove(i)
		}
	}
	return nil
}

func (p *Pool) dropOldest() { p.droppedBytes += int64(cap(p.remove(0))) }

func (p *Pool) remove(i int) []byte {
	buffer := p.buffers[i]
	p.buffers = slices.Delete(p.buffers, i, i+1)
	p.bytes -= cap(buffer)
	if i < p.stale {
		p.stale--
	}
	return buffer
}
