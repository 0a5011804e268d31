package server

import "slotbench/internal/redis/resp"

// Copying a large value into its reply takes a fifth of a GET's time. But the store's bytes stay
// in place only while their slot is locked, and replies are written later, at the end of the
// round. So a fast-path GET offers a large value to the socket at once, under the lock, and copies
// only what the socket does not take. No reference to the store outlives the lock.

// bulkParts is a bulk string in three parts: its first line, the value, and the line end.
type bulkParts [3][]byte

// partsSender is a socket that needs no buffer of its own to send. The pipes of the portable
// engine do, so their replies are always copied.
type partsSender interface {
	// sendParts works like socket.send for the concatenation of the parts. When it
	// returns, it no longer uses their memory.
	sendParts(parts bulkParts) int
}

var lineEnd = []byte("\r\n")

// sendValue implements command.Client.SendValue.
func (l *loop) sendValue(c *conn, value, out []byte) (_ []byte, sentBytes int) {
	socket, ok := c.socket.(partsSender)
	earlierReplies := len(out) + c.backlog.bytes
	if !ok || earlierReplies > 0 || !l.maySendEarly(c, len(value)) {
		return out, 0
	}
	parts := bulkParts{resp.AppendBulkHead(l.bulkHead[:0], len(value)), value, lineEnd}
	offered, _ := parts.cut(writeBytesPerTurn)
	sentBytes = socket.sendParts(offered)
	if sentBytes <= 0 { // flush will close an ended connection; that may lock slots
		return out, 0
	}
	l.writes.Add(1)
	l.bytesOut.Add(int64(sentBytes))
	c.repliedBytes += sentBytes
	c.softSince = 0 // no reply was waiting
	l.touch(c)      // even if all is sent, since a connection changes loops in flushDirty

	_, rest := parts.cut(sentBytes)
	out = l.spares.Grow(out, len(rest[0])+len(rest[1])+len(rest[2]))
	for _, part := range rest {
		out = append(out, part...)
	}
	return out, sentBytes
}

// maySendEarly reports whether the reply to the running GET may leave before the end of the round.
func (l *loop) maySendEarly(c *conn, valueBytes int) bool {
	switch {
	case l.server.active.Load() > 1:
		// Writing holds the slot's lock several times longer than copying, so
		// the loops would queue for a hot key.
		return false
	case l.server.dispatcher.Lease != nil:
		// The lease may run out during the round, and cannot be checked under a slot's lock.
		return false
	case l.outputLimit(c).below(replyBytesPerTurn + int64(valueBytes) + resp.MaxBulkHead):
		// The replies of this turn may exceed the limit, and must then count in full.
		return false
	}
	return l.changesPassed()
}

// cut returns the first n bytes of the parts, and the others.
func (p bulkParts) cut(n int) (before, after bulkParts) {
	for i, part := range p {
		at := min(n, len(part))
		before[i], after[i] = part[:at], part[at:]
		n -= at
	}
	return before, after
}
