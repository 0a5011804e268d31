package command

import "sync/atomic"

// ReplyAccount counts the replies that wait for clients which read slowly.
type ReplyAccount struct {
	waiting atomic.Int64 // the bytes themselves, which count for maxmemory
	heap    atomic.Int64 // the size of their buffers
	dropped atomic.Int64 // the size of all buffers that were released since the start
}

// Replies returns the server's ReplyAccount.
func (d *Dispatcher) Replies() *ReplyAccount { return &d.maxmemory.replies }

// Hold adds bytes that wait in a buffer of heapBytes.
func (a *ReplyAccount) Hold(bytes, heapBytes int) {
	a.waiting.Add(int64(bytes))
	a.heap.Add(int64(heapBytes))
}

// Release undoes Hold, or a part of it.
func (a *ReplyAccount) Release(bytes, heapBytes int) {
	a.waiting.Add(-int64(bytes))
	a.dropped.Add(int64(heapBytes))
	a.heap.Add(-int64(heapBytes))
}

// Waiting returns the bytes that wait.
func (a *ReplyAccount) Waiting() int64 { return a.waiting.Load() }
