package server

import "slotbench/server/command"

// backlog holds the replies that a client's socket has not taken in their turn. They stay
// in the buffers in which they were made, so a late reader causes no copies, and frees memory
// as it reads.
type backlog struct {
	blocks []replyBlock
	bytes  int // that wait in all blocks
}

type replyBlock struct {
	unsent    []byte
	heapBytes int
}

// next returns the oldest replies that have not been written.
func (c *conn) next() []byte {
	if c.backlog.bytes > 0 {
		return c.backlog.blocks[0].unsent
	}
	return c.out[c.sent:]
}

// shelve moves c.out to the backlog, unless it is small.
func (c *conn) shelve(account *command.ReplyAccount) {
	if len(c.out) <= keepBytes || c.closed {
		return
	}
	block := replyBlock{c.out[c.sent:], cap(c.out)}
	c.backlog.blocks = append(c.backlog.blocks, block)
	c.backlog.bytes += len(block.unsent)
	account.Hold(len(block.unsent), block.heapBytes)
	c.out, c.sent, c.peak = nil, 0, 0
}

// advance removes n bytes from the first block.
func (b *backlog) advance(n int, account *command.ReplyAccount) {
	first, freed := &b.blocks[0], 0
	first.unsent = first.unsent[n:]
	b.bytes -= n
	if len(first.unsent) == 0 {
		freed = first.heapBytes
		*first = replyBlock{}
		b.blocks = b.blocks[1:]
	}
	account.Release(n, freed)
}

func (b *backlog) discard(account *command.ReplyAccount) {
	for b.bytes > 0 {
		b.advance(len(b.blocks[0].unsent), account)
	}
}
