package command

import "sync/atomic"

// ReplyAccount counts the replies that wait for clients which read slowly, and the buffers
// that the event loops keep for later requests and replies.
type ReplyAccount struct {
	waiting atomic.Int64 // the bytes themselves, which count for maxmemory
	heap    atomic.Int64 // the size of their buffers
	spare   atomic.Int64 // no less than the recent size of the spare buffers, which count for nothing
	dropped atomic.Int64 // the size of all buffers that have become garbage since the start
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
	a.heap.Add(-int64(heapBytes))
}

// AddSpares notes that the spare buffers have grown by bytes, which may be negative, and that
// buffers of droppedBytes have become garbage.
func (a *ReplyAccount) AddSpares(bytes int, droppedBytes int64) {
	a.dropped.Add(droppedBytes)
	a.spare.Add(int64(bytes))
}

// Waiting returns the bytes that wait.
func (a *ReplyAccount) Waiting() int64 { return a.waiting.Load() }
