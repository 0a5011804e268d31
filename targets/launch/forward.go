package launch

import (
	"errors"
	"io"
	"net"
	"strconv"
	"time"
)

// The limits of forwarding.
const (
	chunkBytes  = 64 << 10 // size of a read, and the largest amount of data that waits in each direction
	dialLimit   = 3 * time.Second
	acceptPause = 10 * time.Millisecond // wait after an error, for example if the process has no file descriptors left
)

// serve starts to accept connections, until the listener is closed. For each
// connection, a new goroutine calls handle and then closes the connection.
func (n *Network) serve(listener net.Listener, handle func(net.Conn)) {
	n.wait.Go(func() {
		for {
			conn, err := listener.Accept()
			switch {
			case errors.Is(err, net.ErrClosed):
				return
			case err != nil:
				time.Sleep(acceptPause)
			case n.keep(conn):
				n.wait.Go(func() {
					defer n.drop(conn)
					handle(conn)
				})
			}
		}
	})
}

// keep registers a connection or a listener, so that Close closes it. If the
// network is already closed, keep closes it at once and returns false.
func (n *Network) keep(conn io.Closer) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.open == nil {
		_ = conn.Close()
		return false
	}
	n.open[conn] = struct{}{}
	return true
}

// drop closes a registered connection or listener.
func (n *Network) drop(conn io.Closer) {
	n.mu.Lock()
	delete(n.open, conn)
	n.mu.Unlock()
	_ = conn.Close()
}

// forward passes data between an accepted connection and a server, until either
// side closes its connection. to is the server's proxy, and port the server's own
// port. During a partition, forward waits before it connects: a real client would
// send its packets again.
func (n *Network) forward(conn net.Conn, to *Proxy, port int) {
	from := n.owner(conn)
	if !n.await(from, to) {
		return
	}
	onward, err := net.DialTimeout("tcp", net.JoinHostPort(n.host, strconv.Itoa(port)), dialLimit)
	if err != nil || !n.keep(onward) {
		return
	}
	n.wait.Go(func() {
		n.carry(conn, onward, from, to)
		n.drop(conn)
	})
	n.carry(onward, conn, from, to)
	n.drop(onward)
}

// carry copies the data that arrives on one connection to the other, until the
// first one ends. During a partition between the servers a and b, it delays
// both the data and the end.
func (n *Network) carry(to, from net.Conn, a, b *Proxy) {
	buffer := make([]byte, chunkBytes)
	for {
		size, err := from.Read(buffer)
		if !n.await(a, b) {
			return
		}
		if size > 0 {
			if _, err := to.Write(buffer[:size]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// await waits until no partition separates two servers. It returns false if the
// network is closed.
func (n *Network) await(a, b *Proxy) bool {
	for {
		now := n.cut.Load()
		if now == nil || a == nil || now.side[a] == now.side[b] {
			return true
		}
		select {
		case <-now.over:
		case <-n.done:
			return false
		}
	}
}
