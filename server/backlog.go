package server

import (
	"slotbench/internal/base/spare"
	"slotbench/server/internal/command"
)

// backlog holds the replies that a client's socket has not taken in their turn. They stay
// in the buffers in which they were made, unless those are far too large. So a late reader
// seldom causes a copy, and frees memory as it reads.
type backlog struct {
	blocks []replyBlock
	bytes  int // that wait in all blocks
}

type replyBlock struct {
	buffer []byte
	unsent []byte // the end of buffer
}

// next returns the oldest replies that have not been written.
func (c *conn) next() []byte {
	if c.backlog.bytes > 0 {
		return c.backlog.blocks[0].unsent
	}
	return c.out[c.sent:]
}

// maxWaitingOversize is how many times larger than its replies a buffer may be while they wait.
// The output limit counts only the replies, so it would not bound such buffers.
const maxWaitingOversize = 4

// shelve moves c.out to the backlog, unless it is small.
func (c *conn) shelve(account *command.ReplyAccount, spares *spare.Pool) {
	if c.closed {
		return
	}
	if cap(c.out) > max(keepBytes, maxWaitingOversize*len(c.out)) { // the loop has expected a longer reply
		fitted := append(spares.Grow(nil, len(c.out)), c.out...)
		spares.Put(c.out)
		c.out = fitted
	}
	if len(c.out) <= keepBytes {
		return
	}
	block := replyBlock{c.out, c.out[c.sent:]}
	c.backlog.blocks = append(c.backlog.blocks, block)
	c.backlog.bytes += len(block.unsent)
	account.Hold(len(block.unsent), cap(block.buffer))
	c.out, c.sent, c.peak = nil, 0, 0
}

// advance removes n bytes from the first block.
func (b *backlog) advance(n int, account *command.ReplyAccount, spares *spare.Pool) {
	first, freed := &b.blocks[0], 0
	first.unsent = first.unsent[n:]
	b.bytes -= n
	if len(first.unsent) == 0 {
		freed = cap(first.buffer)
		spares.Put(first.buffer)
		*first = replyBlock{}
		if len(b.blocks) == 1 {
			b.blocks = b.blocks[:0] // keeps the room for the next block
		} else {
			b.blocks = b.blocks[1:]
		}
	}
	account.Release(n, freed)
}

func (b *backlog) discard(account *command.ReplyAccount, spares *spare.Pool) {
	for b.bytes > 0 {
		b.advance(len(b.blocks[0].unsent), account, spares)
	}
}
