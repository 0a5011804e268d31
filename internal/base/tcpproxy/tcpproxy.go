// Package tcpproxy forwards TCP connections and injects network faults: it
// delays data, freezes it, cuts connections, and redirects them to another
// server. Hooks let a caller read or rewrite the data of each connection.
//
// Tests, the long trials and the partitions of loadgen all use this proxy. The
// package knows no protocol, and does not import testing.
package tcpproxy

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

// The limits of forwarding.
const (
	chunkBytes  = 64 << 10 // size of a read
	dialTimeout = 3 * time.Second
	acceptPause = 10 * time.Millisecond // after a failed Accept, for example for lack of file descriptors
)

// Options configures a Proxy. The zero value forwards all data at once.
type Options struct {
	// Delay is the time that data takes in each direction. As in a network, more data is
	// sent while some is under way.
	Delay time.Duration
	// OnConnect is called on the goroutine of each new connection, before the proxy
	// dials the target. It may block until ctx ends, and may set the hooks of conn.
	// If it returns false, the proxy closes the connection.
	OnConnect func(ctx context.Context, conn *Conn) bool
}

// Conn describes one connection through the proxy. Its hooks are optional.
type Conn struct {
	Client   net.Addr // the source address of the connection
	Requests Relay    // passes the client's data to the server
	Replies  Relay    // passes the server's data to the client
	// Hold is called after each read in either direction. While it blocks, neither
	// the data nor a close is passed on. It must return when ctx ends.
	Hold func(ctx context.Context)
}

// Relay passes on the data of one direction. When it returns, the connection
// ends. ctx ends when the other direction has ended, or the connection is cut.
type Relay func(ctx context.Context, to io.Writer, from io.Reader)

// Proxy forwards the connections of one listener to a target. Its methods may be
// called from several goroutines.
type Proxy struct {
	listener net.Listener
	options  Options
	running  sync.WaitGroup

	mu       sync.Mutex // guards the fields below
	target   string
	sessions map[*session]struct{}
	refusing bool
	thawed   chan struct{} // closed by Thaw; nil unless the proxy is frozen
}

// session is the two sockets of a forwarded connection.
type session struct {
	client net.Conn
	server net.Conn // nil until it is dialled; guarded by Proxy.mu
	cancel context.CancelFunc
}

// Listen starts a proxy for target on a free port of 127.0.0.1.
func Listen(target string, options Options) (*Proxy, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	return Serve(listener, target, options), nil
}

// Serve starts a proxy for target on listener. Close closes the listener.
func Serve(listener net.Listener, target string, options Options) *Proxy {
	p := &Proxy{listener: listener, options: options, target: target, sessions: map[*session]struct{}{}}
	p.running.Go(p.accept)
	return p
}

// Addr returns the address at which the proxy listens.
func (p *Proxy) Addr() string { return p.listener.Addr().String() }

// Cut closes all connections. Data in transit is lost. Clients may connect again.
func (p *Proxy) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut()
}

// Refuse cuts all connections, and from now on closes each new one at once. The
// proxy keeps listening, so that no other program can take its port.
func (p *Proxy) Refuse() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refusing = true
	p.cut()
}

// SetTarget forwards new connections to another server. Established connections
// are unaffected.
func (p *Proxy) SetTarget(target string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.target = target
}

// Freeze holds back all data until Thaw. As in a network that loses packets,
// connections stay open, and neither side learns that the other has closed.
func (p *Proxy) Freeze() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.thawed == nil {
		p.thawed = make(chan struct{})
	}
}

// Thaw passes on the data that Freeze has held back.
func (p *Proxy) Thaw() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.thawed != nil {
		close(p.thawed)
		p.thawed = nil
	}
}

// Close closes the listener and all connections, and waits until every hook has
// returned. It may be called more than once.
func (p *Proxy) Close() {
	_ = p.listener.Close()
	p.Refuse()
	p.running.Wait()
}

// cut closes all connections. The caller holds p.mu.
func (p *Proxy) cut() {
	for s := range p.sessions {
		s.close()
	}
}

func (s *session) close() {
	s.cancel()
	_ = s.client.Close() // either side may have ended already
	if s.server != nil {
		_ = s.server.Close()
	}
}

func (p *Proxy) accept() {
	for {
		client, err := p.listener.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			time.Sleep(acceptPause)
		default:
			p.running.Go(func() { p.forward(client) })
		}
	}
}

// forward serves a client until both directions have ended.
func (p *Proxy) forward(client net.Conn) {
	ctx, cancel := context.WithCancel(context.Background())
	s := &session{client: client, cancel: cancel}
	defer p.remove(s)
	target, admitted := p.add(s)
	if !admitted {
		return
	}
	conn := Conn{Client: client.RemoteAddr(), Requests: copyData, Replies: copyData}
	if p.options.OnConnect != nil && !p.options.OnConnect(ctx, &conn) {
		return
	}
	server, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	p.mu.Lock()
	s.server = server
	p.mu.Unlock()

	// A direction that ends closes only its destination, so that the other one can
	// still deliver what it has read.
	pass := func(relay Relay, to net.Conn, from io.Reader) {
		if p.options.Delay > 0 {
			line := newDelayLine(p.options.Delay)
			defer line.close()
			socket := from
			p.running.Go(func() { line.fill(socket) })
			from = readerFunc(func(buf []byte) (int, error) { return line.read(ctx, buf) })
		}
		relay(ctx, to, readerFunc(func(buf []byte) (int, error) {
			n, err := from.Read(buf)
			p.hold(ctx, conn.Hold)
			return n, err
		}))
		_ = to.Close()
		cancel()
	}
	var requests sync.WaitGroup
	requests.Go(func() { pass(conn.Requests, server, client) })
	pass(conn.Replies, client, server)
	requests.Wait()
}

// add registers a session and returns its target, unless the proxy refuses it.
func (p *Proxy) add(s *session) (target string, admitted bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.refusing {
		return "", false
	}
	p.sessions[s] = struct{}{}
	return p.target, true
}

func (p *Proxy) remove(s *session) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.sessions, s)
	s.close()
}

// hold waits for a thaw and the connection's hook, or until ctx ends.
func (p *Proxy) hold(ctx context.Context, hook func(context.Context)) {
	p.mu.Lock()
	thawed := p.thawed
	p.mu.Unlock()
	if thawed != nil {
		select {
		case <-thawed:
		case <-ctx.Done():
		}
	}
	if hook != nil {
		hook(ctx)
	}
}

// copyData is the Relay that changes nothing.
func copyData(_ context.Context, to io.Writer, from io.Reader) {
	onlyWrite := struct{ io.Writer }{to} // a socket's ReadFrom would ignore the buffer
	_, _ = io.CopyBuffer(onlyWrite, from, make([]byte, chunkBytes))
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(buf []byte) (int, error) { return f(buf) }
