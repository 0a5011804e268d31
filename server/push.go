package server

import (
	"slices"
	"sync"
	"sync/atomic"

	"slotbench/server/internal/command"
)

// inbox holds the messages for a client that are not replies, until its loop
// appends them to the output. Any goroutine may use it.
type inbox struct {
	bytes      atomic.Int64 // size of the messages that are not in the output yet
	overflowed atomic.Bool  // too many messages were pushed

	mu     sync.Mutex
	frames [][]byte
}

// take removes all messages. The caller subtracts their size from b.bytes.
func (b *inbox) take() [][]byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	frames := b.frames
	b.frames = nil
	return frames
}

// push sends a client a message that is not a reply. Any goroutine may call it.
// Messages that the connection's loop has not received yet count towards the
// output limit for subscribers. So they cannot fill the memory while the loop
// is busy.
func (s *Server) push(c *conn, frame []byte) {
	b := &c.inbox
	size := int64(len(frame))
	limit := s.config.Load().PubsubOutput.HardBytes
	b.mu.Lock()
	defer b.mu.Unlock()
	if limit > 0 && b.bytes.Load() > limit {
		if !b.overflowed.Swap(true) {
			announce(c)
		}
		return
	}
	b.bytes.Add(size)
	b.frames = append(b.frames, frame)
	if len(b.frames) == 1 {
		announce(c)
	}
}

// announce makes a connection's loop empty the inbox.
func announce(c *conn) {
	home := c.home.Load()
	home.post(func() { home.deliverPushes(c) })
}

// deliverPushes runs on the connection's loop, and appends the messages of the inbox
// to the output.
func (l *loop) deliverPushes(c *conn) {
	b := &c.inbox
	if c.home.Load() != l || b.bytes.Load() == 0 && !b.overflowed.Load() {
		return // a command has emptied the inbox, and the connection may have moved since
	}
	l.lendOutput(c)
	for _, frame := range b.take() {
		b.bytes.Add(-int64(len(frame)))
		if c.closed || c.closing {
			continue
		}
		c.out = command.AppendPushed(c.out, c.client.Proto, frame)
		if c.pending() > replyBytesPerTurn && !c.writing {
			l.passChanges()
			l.flush(c) // write now, so that a client that reads is not mistaken for a slow one
		}
		if !c.closed {
			l.answered(c)
		}
	}
	if b.overflowed.Load() && !c.closed && !c.closing {
		l.dropSlow(c)
	}
}

// insertMessages puts the messages of the inbox at c.out[at], which is where a
// command's reply begins. proto is the version of the protocol before that
// command.
func (l *loop) insertMessages(c *conn, at, proto int) {
	c.client.MessagesFirst = false
	var messages []byte
	for _, frame := range c.inbox.take() {
		c.inbox.bytes.Add(-int64(len(frame)))
		messages = command.AppendPushed(messages, proto, frame)
	}
	if len(messages) > 0 {
		l.context.SeeAll() // a message may tell of any change
		c.out = slices.Insert(c.out, at, messages...)
		l.touch(c)
	}
}
