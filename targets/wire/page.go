package wire

import "slotbench/internal/base/spare"

// page is a piece of memory that holds the bytes of successive requests. It is
// reused when all of these requests have ended.
type page struct {
	bytes []byte // the used part; the capacity is the size of the page
	held  int    // number of requests whose bytes are in this page
}

// pages holds the pages of a worker.
type pages struct {
	current *page
	idle    []*page // without memory, which is in spares
	spares  *spare.Pool
	// longest is the length of the longest request since the current page was
	// started. prevLongest is the same for the previous page. The next page
	// has room for several requests of this length, so that few requests need
	// their own memory.
	longest, prevLongest int
}

const (
	pageBytes  = 16 << 10
	pageFrames = 4 // a new page has room for at least this many requests of the longest recent size
)

// room returns the slice to which the caller must append the next request. It
// has room for the longest recent request. If the new one is longer, append
// allocates separate memory for it.
func (r *pages) room() []byte {
	c := r.current
	if c == nil || cap(c.bytes)-len(c.bytes) < max(r.longest, r.prevLongest) {
		c = r.begin()
	}
	return c.bytes[len(c.bytes):]
}

// begin starts another page. It reuses the current page if no request is in it
// any more, or takes an unused or a new one.
func (r *pages) begin() *page {
	need := max(pageBytes, pageFrames*max(r.longest, r.prevLongest))
	r.prevLongest, r.longest = r.longest, 0
	if r.current != nil && r.current.held == 0 {
		r.keep(r.current)
	}
	if last := len(r.idle) - 1; last >= 0 {
		r.current, r.idle = r.idle[last], r.idle[:last]
	} else {
		r.current = &page{}
	}
	r.current.bytes = r.spares.Grow(nil, need)
	return r.current
}

// hold returns the page that contains a request's bytes. The caller has
// appended them to the result of r.room. hold returns nil if they have separate
// memory.
func (r *pages) hold(frame []byte) *page {
	r.longest = max(r.longest, len(frame))
	c := r.current
	if used := len(c.bytes); len(frame) > 0 && len(frame) <= cap(c.bytes)-used && &c.bytes[:used+1][used] == &frame[0] {
		c.bytes = c.bytes[:used+len(frame)]
		c.held++
		return c
	}
	return nil
}

// drop records that a request in page c has ended.
func (r *pages) drop(c *page) {
	if c == nil {
		return
	}
	c.held--
	if c.held == 0 && c != r.current {
		r.keep(c)
	}
}

func (r *pages) keep(c *page) {
	r.spares.Put(c.bytes)
	c.bytes = nil
	r.idle = append(r.idle, c)
}
