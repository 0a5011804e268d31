package server

import (
	"time"

	"slotbench/server/internal/command"
)

// park makes a connection wait until its command has run on another goroutine,
// or can be run again. It keeps args, which must be a copy.
//
// The engine continues to report the connection's input until some arrives. Few
// clients send more before they get the reply, and the system calls that stop
// and restart the reports would cost more than a short command.
func (l *loop) park(c *conn, args [][]byte, size int) {
	c.parked, c.parkedArgs, c.parkedBytes = true, args, size
	l.updateParkedInterest(c)
}

// updateParkedInterest must be called when a connection is parked. It tells the
// engine which signals the connection now waits for, unless the engine is still
// reporting all input.
func (l *loop) updateParkedInterest(c *conn) {
	if c.unreported {
		l.engine.change(c)
	}
}

// block parks a connection whose command waits for keys.
func (l *loop) block(c *conn) {
	c.parked = true
	l.updateParkedInterest(c)
	w := c.client.Waiter
	if w.TimeoutMillis > 0 {
		c.timer = time.AfterFunc(min(time.Duration(w.TimeoutMillis), maxTimerMillis)*time.Millisecond, func() { w.TimeOut() })
	}
}

// maxTimerMillis is the longest timeout, a hundred years. In nanoseconds, it
// still fits into 64 bits.
const maxTimerMillis = 100 * 365 * 24 * 60 * 60 * 1000

// unblock ends the wait of a blocked command, and sends its reply.
func (l *loop) unblock(c *conn, reply []byte) {
	if c.timer != nil {
		c.timer.Stop()
		c.timer = nil
	}
	l.server.dispatcher.EndWait(&c.client)
	if !l.unpark(c) {
		return
	}
	if c.client.SkipReply() {
		reply = nil
	}
	c.out = append(c.out, reply...)
	l.answered(c)
}

// unpark resumes a parked connection. It returns false if the connection has
// been closed.
func (l *loop) unpark(c *conn) bool {
	c.parked = false
	if c.closed {
		return false
	}
	if c.unreported {
		c.unreported = false
		l.engine.change(c)
	}
	l.again(c)
	return true
}

// endPostponement stops counting a client as blocked by a pause or a migration.
func (l *loop) endPostponement(c *conn) {
	if c.client.Postponed {
		c.client.Postponed, c.client.Paused = false, false
		l.server.waiting.Add(-1)
	}
}

// resume runs a parked command again.
func (l *loop) resume(c *conn) {
	if c.client.Intake != nil {
		l.resumeIntake(c)
		return
	}
	l.endPostponement(c)
	args, size := c.parkedArgs, c.parkedBytes
	c.parkedArgs = nil
	if l.unpark(c) {
		p := l.server.dispatcher.Prepare(args)
		l.mark()
		l.command(c, p, args, size, nil)
		l.context.Check()
	}
}

// housekeep disconnects clients that were idle or too slow for too long, and
// releases unused spares and the buffers of idle clients. It also lets the
// engine do its periodic work.
func (l *loop) housekeep(nowMillis int64) {
	l.engine.tidy()
	timeout := int64(l.config.TimeoutSeconds) * 1000
	l.trimSpares()
	l.noHousekeeping = l.spares.Bytes() == 0
	sizes := new(bufferSizes)
	defer l.buffers.Store(sizes)
	for _, c := range l.conns {
		if c == nil {
			continue
		}
		sizes.add(c)
		c.cost /= 2
		idle := nowMillis - c.client.ActiveMillis
		if timeout > 0 || idle <= idleKeepMillis || c.pending() > 0 || c.fed {
			l.noHousekeeping = false
		}
		switch {
		case (c.pending() > 0 || c.fed) && c.tooSlow(l.outputLimit(c), nowMillis):
			l.dropSlow(c)
		case timeout > 0 && idle > timeout && !c.parked && !c.fed:
			l.server.log.Debug("closing an idle client", "addr", c.client.Addr)
			l.close(c)
		case idle > idleKeepMillis:
			if len(c.in) == 0 {
				c.in = nil
			}
			if c.pending() == 0 {
				c.out, c.sent = nil, 0
			}
			c.socket.rest()
		}
	}
}

// visit calls the given function for every connection, and closes those for
// which it returns true.
func (l *loop) visit(see func(*command.Client) (kill bool)) {
	for _, c := range l.conns {
		if c == nil {
			continue
		}
		c.measure()
		if see(&c.client) {
			l.close(c)
		}
	}
}

// stop makes l.serve return. From then on, l.post refuses tasks.
func (l *loop) stop() {
	l.stopped = true
	l.mu.Lock()
	l.ended = true
	l.mu.Unlock()
}

// leave writes the remaining replies, as far as the sockets accept them, and
// closes all connections.
func (l *loop) leave() {
	for _, c := range l.conns {
		if c != nil {
			for l.flush(c); c.dirty; l.flush(c) { // ignore the per-turn limit, since no other clients are served
				c.dirty = false
			}
			l.close(c)
		}
	}
}
