package receive

import (
	"context"
	"net"
	"time"

	"slotbench/targets/nodes"
)

// messageConn is a connection on which messages arrive.
type messageConn struct {
	*nodes.Conn
	arrivals *timedConn
}

// dial opens a connection and authenticates. Receivers.Close also closes this
// connection.
func (r *Receivers) dial(addr string) (*messageConn, error) {
	select {
	case r.dials <- struct{}{}:
		defer func() { <-r.dials }()
	case <-r.ctx.Done():
		return nil, context.Cause(r.ctx)
	}
	term := r.primaryContext()
	if r.access.Primary != nil {
		addr = r.access.Primary()
	}
	conn, err := nodes.Connect(r.ctx, r.access, addr)
	if err != nil {
		return nil, err
	}
	replies := &conn.Conn
	timed := &timedConn{Conn: replies.Conn}
	replies.Conn, replies.ReadBytes = timed, startBuffer
	conn.WriteLimit = writeLimit
	conn.Bind(term)
	return &messageConn{Conn: conn, arrivals: timed}, nil
}

// timedConn records the time at which the last bytes were read.
type timedConn struct {
	net.Conn
	readAt time.Time
}

func (c *timedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.readAt = time.Now()
	return n, err
}
