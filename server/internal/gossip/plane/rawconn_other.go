//go:build !linux

package plane

import "net"

// rawConn reads a connection with Go's ordinary calls. send writes nothing, so
// the link's second goroutine writes everything.
type rawConn struct{ conn net.Conn }

func newRawConn(conn net.Conn) *rawConn { return &rawConn{conn} }

func (p *rawConn) read(into []byte) (n int, err error) { return p.conn.Read(into) }

func (p *rawConn) send([]byte) (n int) { return 0 }
