package endpoint

import (
	"crypto/tls"
	"net"
	"sync/atomic"
	"syscall"
)

// After an ordinary close, the kernel keeps sending what the server has not acknowledged, for
// minutes and beyond the end of the program. A command that timed out while a link was down would
// then run after its rollback. A reset discards it.
//
// A socket is set to reset as soon as it is open, which also covers a program that is killed. One
// that awaits no reply is still closed in order, because tunnels and proxies take a reset for an error.

// ResetOnClose sets whether closing a TCP connection, with or without TLS, resets it. It reports
// whether conn is such a connection, and open.
func ResetOnClose(conn net.Conn, reset bool) bool {
	if secure, is := conn.(*tls.Conn); is {
		conn = secure.NetConn()
	}
	lingerSeconds := -1
	if reset {
		lingerSeconds = 0
	}
	tcp, is := conn.(*net.TCPConn)
	return is && tcp.SetLinger(lingerSeconds) == nil
}

// ResetIfUnanswered takes the results of a dial. The connection that it returns is reset when it
// is closed, unless it is unused or its last use was a read that succeeded.
func ResetIfUnanswered(conn net.Conn, err error) (net.Conn, error) {
	if err != nil || !ResetOnClose(conn, true) {
		return conn, err
	}
	resetting := &resettingConn{Conn: conn}
	if socket, is := conn.(syscall.Conn); is { // go-redis peeks at it to find closed connections
		return struct {
			*resettingConn
			syscall.Conn
		}{resetting, socket}, nil
	}
	return resetting, nil
}

type resettingConn struct {
	net.Conn
	unanswered atomic.Bool
}

// Write implements net.Conn.
func (c *resettingConn) Write(p []byte) (int, error) {
	c.unanswered.Store(true)
	defer c.unanswered.Store(true) // another goroutine may read an earlier reply meanwhile
	return c.Conn.Write(p)
}

// Read implements net.Conn.
func (c *resettingConn) Read(p []byte) (int, error) {
	c.unanswered.Store(true) // the last read may have brought only a part of the replies
	n, err := c.Conn.Read(p)
	c.unanswered.Store(err != nil)
	return n, err
}

// Close implements net.Conn.
func (c *resettingConn) Close() error {
	ResetOnClose(c.Conn, c.unanswered.Load())
	return c.Conn.Close()
}

// NetConn lets go-redis find the socket below TLS.
func (c *resettingConn) NetConn() net.Conn { return c.Conn }
