package server

import (
	"cmp"
	"math"
)

// touch adds a connection to the list of connections with output.
func (l *loop) touch(c *conn) {
	if !c.dirty {
		c.dirty = true
		l.dirty = append(l.dirty, c)
	}
}

// answered schedules the output of a connection after a reply was appended. If
// too much output is pending, it closes the connection.
func (l *loop) answered(c *conn) {
	c.closing = c.closing || c.client.CloseAfterReply
	if c.pending() > 0 || c.closing {
		l.touch(c)
	}
	if c.pending() > keepBytes && c.tooSlow(l.outputLimit(c), l.nowMillis()) {
		l.dropSlow(c)
	}
}

// outputLimit returns the limit for the connection's class: replicas,
// subscribers or ordinary clients.
func (l *loop) outputLimit(c *conn) OutputLimit {
	if c.fed {
		limit := l.config.ReplicaOutput
		if limit.HardBytes > 0 { // a lower limit would be useless: a disconnected replica gets the whole backlog on its return
			limit.HardBytes = max(limit.HardBytes, l.config.Primary.BacklogBytes)
		}
		return limit
	}
	if l.server.dispatcher.Subscribed(&c.client) {
		return l.config.PubsubOutput
	}
	return l.config.Output
}

// maxReplyBytes is the longest reply to a client whose class has no hard limit.
const maxReplyBytes = 1 << 30

// replyLimit returns the length at which a single reply is given up, and its client closed. The
// check of answered would come too late: a short MGET can ask for more than the memory holds.
func (l *loop) replyLimit(c *conn) int {
	limit := int(min(cmp.Or(l.outputLimit(c).HardBytes, maxReplyBytes), math.MaxInt/2))
	if d := l.server.dispatcher; d.LongestValue() < DefaultMaxBulkBytes { // the process has little address space
		limit = min(limit, d.LongestValueReply())
	}
	return max(limit, keepBytes)
}

// dropForReply closes a client whose reply has grown past replyLimit.
func (l *loop) dropForReply(c *conn) {
	l.server.log.Warn("closing a client whose reply is too long for client-output-buffer-limit or ulimit -v", "addr", c.client.Addr, "limit", l.replyLimit(c))
	l.server.outputLimitHits.Add(1)
	l.close(c)
}

func (l *loop) dropSlow(c *conn) {
	l.server.log.Warn("closing a client beyond client-output-buffer-limit", "addr", c.client.Addr, "bytes", c.unsent())
	l.server.outputLimitHits.Add(1)
	l.close(c)
}

// flush writes a connection's output until the socket would block, or up to
// the limit of one turn.
func (l *loop) flush(c *conn) {
	if c.fed && c.pending() > 0 { // a reply is pending only if the replica sent a forbidden command
		l.server.log.Warn("closing a replica that sent a command which replicas must not send", "addr", c.client.Addr)
		l.close(c)
		return
	}
	if l.failure != nil || !l.storeImported(c) {
		return
	}
	c.guess.note(len(c.out), l.context.NowMillis)
	account := l.server.dispatcher.Replies()
	for written := 0; c.pending() > 0; {
		n := 0
		if next := c.next(); written < writeBytesPerTurn {
			n = l.send(c, next[:min(len(next), writeBytesPerTurn)])
		} else {
			l.touch(c)
		}
		if n <= 0 {
			c.shelve(account, &l.spares)
			return
		}
		l.writes.Add(1)
		c.written(n, account, &l.spares)
		written += n
	}
	switch {
	case c.closing:
		l.close(c)
	case c.fed:
		l.feed(c)
	default:
		l.wantWrite(c, false)
	}
}

// send writes as many bytes as the socket accepts, and returns their
// number. If the socket accepts none, the loop writes again when the socket is
// ready. If the connection has ended, send closes it and returns connEnded.
func (l *loop) send(c *conn, from []byte) (n int) {
	n = c.socket.send(from)
	switch n {
	case 0:
		l.wantWrite(c, true)
	case connEnded:
		l.close(c)
	default:
		l.bytesOut.Add(int64(n))
	}
	return n
}

// wantWrite sets whether the engine reports when the socket becomes writable.
func (l *loop) wantWrite(c *conn, want bool) {
	if c.writing != want {
		c.writing = want
		l.engine.change(c)
	}
}
