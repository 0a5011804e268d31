package memoryfit

import (
	"sync/atomic"
	"time"
)

// ReadEvery is how often a writer reads a node's memory, since others write too.
const ReadEvery = 100 * time.Millisecond

// What no writer takes.
const (
	spareShare = 0.01      // of a node's maxmemory
	spareBytes = 128 << 10 // for the buffers of connections
)

const endless = 1 << 62

// Spendable returns the bytes that a writer may add to the node. An unknown limit does
// not bound them: the writer must have asked for consent, and stop at evictions.
func (r Room) Spendable() float64 { return r.AtMost(spareShare) - spareBytes }

// Budget is what a writer may send to one node before it must read the node's memory
// again. Every write is charged with the most that it could take, so writes get smaller
// as the node fills. A Budget is empty until Renew, and safe for concurrent use.
type Budget struct {
	Growth int64 // the most bytes of memory that one byte can become
	left   atomic.Int64
}

// Renew sets the budget by a new reading, less some bytes that are promised otherwise.
func (b *Budget) Renew(r Room, promised float64) {
	b.left.Store(int64(min(r.Spendable()-promised, endless)))
}

// Fitting returns how many of the first writes with the given sizes surely fit.
func (b *Budget) Fitting(sizes []int64) int {
	left := b.left.Load()
	for i, size := range sizes {
		if left -= b.Growth * size; left < 0 {
			return i
		}
	}
	return len(sizes)
}

// Spend charges a write, and reports whether it surely fits.
func (b *Budget) Spend(size int64) bool { return b.left.Add(-b.Growth*size) >= 0 }
