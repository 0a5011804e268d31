package unpack

import (
	"io"
	"sync/atomic"
	"time"
)

// prefetcher decompresses data in its own goroutine before the reader needs it,
// and measures how long the reader waits.
type prefetcher struct {
	full   chan []byte   // blocks of decompressed data, in order
	free   chan []byte   // blocks that can be filled again
	quit   chan struct{} // closed to stop the goroutine
	block  []byte        // the block that Read is currently consuming
	at     []byte        // the part of block that Read has not returned yet
	err    error         // why the data ended; valid once u.full is closed
	waited atomic.Int64  // nanoseconds that Read spent waiting for a block
	began  time.Time
}

// The size and number of the blocks that are decompressed in advance.
const (
	unpackBytes  = 1 << 20
	unpackBlocks = 4
)

func readAhead(in io.Reader) *prefetcher {
	u := &prefetcher{
		full: make(chan []byte, unpackBlocks), free: make(chan []byte, unpackBlocks),
		quit: make(chan struct{}), began: time.Now(),
	}
	for range unpackBlocks {
		u.free <- make([]byte, unpackBytes)
	}
	go u.run(in)
	return u
}

func (u *prefetcher) run(in io.Reader) {
	defer close(u.full)
	for {
		var block []byte
		select {
		case block = <-u.free:
		case <-u.quit:
			return
		}
		n, err := io.ReadAtLeast(in, block[:cap(block)], 1)
		if n > 0 {
			u.full <- block[:n]
		}
		if err != nil {
			u.err = err
			return
		}
	}
}

// Read reads decompressed data.
func (u *prefetcher) Read(p []byte) (int, error) {
	if len(u.at) == 0 {
		if u.block != nil {
			u.free <- u.block
			u.block = nil
		}
		began := time.Now()
		block, ok := <-u.full
		u.waited.Add(int64(time.Since(began)))
		if !ok {
			return 0, u.err
		}
		u.at, u.block = block, block
	}
	n := copy(p, u.at)
	u.at = u.at[n:]
	return n, nil
}

// waitShare returns the fraction of the elapsed time that the reader spent
// waiting.
func (u *prefetcher) waitShare() float64 {
	return float64(u.waited.Load()) / float64(max(time.Since(u.began), 1))
}

// close stops the goroutine and waits for it to exit.
func (u *prefetcher) close() {
	close(u.quit)
	for range u.full { // the data are not needed
	}
}
