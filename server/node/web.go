package node

import (
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"
)

// These limits apply to HTTP clients.
const (
	webHeaderBytes     = 16 << 10
	webRequestPatience = 10 * time.Second
	webAnswerPatience  = 30 * time.Second
	webIdlePatience    = time.Minute
)

// serveWeb serves HTTP clients on the same port as Redis clients, until the
// node ends. It returns at once.
func (n *Node) serveWeb(handler http.Handler) {
	s := &http.Server{
		Handler: handler, MaxHeaderBytes: webHeaderBytes, ReadTimeout: webRequestPatience, WriteTimeout: webAnswerPatience,
		IdleTimeout: webIdlePatience, ErrorLog: slog.NewLogLogger(n.config.Log.Handler(), slog.LevelDebug),
	}
	conns := &webListener{conns: make(chan net.Conn), closed: make(chan struct{})}
	n.server.OnHTTP(conns.add)
	n.closers = append(n.closers, s)
	go func() { _ = s.Serve(conns) }() // returns when s is closed
}

// webListener is a net.Listener. Its connections were accepted on the node's
// client port, and then recognised as HTTP.
type webListener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

// add passes a connection to Accept, and returns at once.
func (l *webListener) add(c net.Conn) {
	go func() {
		select {
		case l.conns <- c:
		case <-l.closed:
			_ = c.Close() // an error does no harm, since nobody uses the connection
		}
	}()
}

// Accept returns the next connection.
func (l *webListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close makes Accept return an error.
func (l *webListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

// Addr returns an empty address, since the listener has no port of its own.
func (l *webListener) Addr() net.Addr { return &net.TCPAddr{} }
