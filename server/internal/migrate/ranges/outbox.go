package ranges

import (
	"net"
	"slices"
	"sync"
)

// These limits apply to data that wait to be sent.
const (
	// If more than copyAheadBytes bytes wait to be sent, the copy of keys waits
	// for the network.
	copyAheadBytes = 2 << 20
	// The outbox counts as drained if at most drainedBytes bytes wait to be
	// sent. Sending so little takes less than a millisecond.
	drainedBytes = 32 << 10
	// pieceBytes is the size of a piece of memory. It has space for a frame,
	// even if the last value exceeds frameBytes, or for many changes.
	pieceBytes = frameBytes + 32<<10
)

// outbox holds the data for the target, in the order of sending. Any goroutine
// may add data. One goroutine sends them.
type outbox struct {
	mu        sync.Mutex
	changed   sync.Cond // signals that data were added or sent, or that the outbox was closed
	pieces    [][]byte
	waiting   int64 // number of bytes that are not sent yet
	limit     int64 // if more bytes than this are waiting, the target is too slow
	exempt    int64 // size of the waiting values that are larger than a piece; they do not count towards limit
	full      bool
	closed    bool
	onDrained func() // called once, when at most drainedBytes bytes wait
	spare     [][]byte
}

func newOutbox(limit int64) *outbox {
	b := &outbox{limit: limit}
	b.changed.L = &b.mu
	return b
}

// buffer returns empty memory for a piece.
func (b *outbox) buffer() []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.fresh()
}

// fresh returns empty memory for a piece. The caller must hold b.mu.
func (b *outbox) fresh() []byte {
	if n := len(b.spare); n > 0 {
		p := b.spare[n-1]
		b.spare = b.spare[:n-1]
		return p
	}
	return make([]byte, 0, pieceBytes)
}

// addOwned adds the bytes p[skip:] without copying them. The memory of p
// belongs to the outbox from then on.
func (b *outbox) addOwned(p []byte, skip int) {
	b.mu.Lock()
	b.pieces = append(b.pieces, p[skip:])
	if len(p) > pieceBytes {
		b.exempt += int64(len(p))
	}
	b.added(len(p) - skip)
	b.mu.Unlock()
}

// add adds a copy of p.
func (b *outbox) add(p []byte) {
	b.mu.Lock()
	if n := len(b.pieces); n > 0 && len(b.pieces[n-1])+len(p) <= cap(b.pieces[n-1]) {
		b.pieces[n-1] = append(b.pieces[n-1], p...)
	} else {
		b.pieces = append(b.pieces, append(b.fresh(), p...))
	}
	b.added(len(p))
	b.mu.Unlock()
}

// added adds n to the number of waiting bytes, and wakes b.run. The caller must
// hold b.mu.
func (b *outbox) added(n int) {
	b.waiting += int64(n)
	if b.closed {
		b.pieces, b.waiting = nil, 0
	}
	b.full = b.full || (b.limit > 0 && b.waiting-b.exempt > b.limit)
	b.changed.Broadcast()
}

// awaitRoom waits until at most copyAheadBytes bytes wait to be sent. It
// returns false if the outbox is closed.
func (b *outbox) awaitRoom() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.waiting > copyAheadBytes && !b.closed {
		b.changed.Wait()
	}
	return !b.closed
}

// whenDrained registers a callback. The sending goroutine calls it once, as
// soon as at most drainedBytes bytes are waiting.
func (b *outbox) whenDrained(do func()) {
	b.mu.Lock()
	b.onDrained = do
	b.changed.Broadcast()
	b.mu.Unlock()
}

// size returns the number of waiting bytes. full reports whether this number
// has ever exceeded the limit.
func (b *outbox) size() (waiting int64, full bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.waiting, b.full
}

// close makes b.run and b.awaitRoom return.
func (b *outbox) close() {
	b.mu.Lock()
	b.closed, b.onDrained = true, nil
	b.changed.Broadcast()
	b.mu.Unlock()
}

// run sends the data until the outbox is closed or the connection fails.
func (b *outbox) run(to net.Conn) error {
	for {
		b.mu.Lock()
		for len(b.pieces) == 0 && !b.closed && b.onDrained == nil {
			b.changed.Wait()
		}
		var notify func()
		if b.waiting <= drainedBytes {
			notify, b.onDrained = b.onDrained, nil
		}
		pieces, closed := b.pieces, b.closed
		b.pieces = nil
		b.mu.Unlock()
		if closed && len(pieces) == 0 {
			return nil
		}
		if notify != nil {
			notify()
		}
		sending := net.Buffers(slices.Clone(pieces)) // WriteTo changes the slice, so give it a copy
		n, err := sending.WriteTo(to)
		b.mu.Lock()
		b.waiting -= n
		b.exempt = min(b.exempt, b.waiting)
		for _, p := range pieces {
			if cap(p) >= pieceBytes-frameRoom && cap(p) <= 2*pieceBytes && len(b.spare) < maxSpare {
				b.spare = append(b.spare, p[:0])
			}
		}
		b.changed.Broadcast()
		b.mu.Unlock()
		if err != nil {
			return err
		}
	}
}

// maxSpare is the largest number of sent pieces that are kept for reuse.
const maxSpare = 2 * copyAheadBytes / pieceBytes
