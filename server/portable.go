package server

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// acceptPause is the pause after a listening socket has failed.
const acceptPause = time.Second

// portable is the engine that uses only the standard library, and so works on
// every system. One goroutine reads from each connection, and another one
// writes while there is output; see pipe.go. When a connection has signals for
// the loop, these goroutines add its pipe to e.listed, and wake the loop
// through e.bell.
type portable struct {
	loop     *loop
	ports    *portablePorts
	bell     chan struct{} // holds a value when the next wait must end at once
	timer    *time.Timer
	reported []*pipe // pipes that were reported in this round; the next wait checks them again
	round    uint64

	mu     sync.Mutex
	listed []*pipe // pipes with signals for the loop
	fresh  []*pipe // new connections
	woken  bool
	closed bool // the loop has ended and takes no more connections
}

func (e *portable) listen() error {
	e.acceptFrom(e.ports.listeners)
	return nil
}

func (e *portable) acceptFrom(listeners []net.Listener) {
	for _, l := range listeners {
		e.ports.running.Go(func() { e.accept(l) })
	}
}

func (e *portable) adopt(c *conn) error {
	p := c.socket.(*pipe)
	p.mu.Lock()
	p.engine, p.owner, p.wanted, p.round = e, c, c.interest(), 0
	p.signal()
	p.mu.Unlock()
	return nil
}

func (e *portable) forget(c *conn) {
	p := c.socket.(*pipe)
	p.mu.Lock()
	p.engine, p.listed = nil, false
	p.mu.Unlock()
}

func (e *portable) change(c *conn) {
	p := c.socket.(*pipe)
	p.mu.Lock()
	p.wanted = c.interest()
	p.signal()
	p.mu.Unlock()
}

func (e *portable) tidy() {}

func (e *portable) close() {
	e.timer.Stop()
	e.mu.Lock()
	fresh := e.fresh
	e.fresh, e.closed = nil, true
	e.mu.Unlock()
	for _, p := range fresh {
		p.close()
	}
}

func (e *portable) wake() {
	e.mu.Lock()
	e.woken = true
	e.mu.Unlock()
	e.ring()
}

// ring ends the current wait or, if there is none, the next one.
func (e *portable) ring() {
	select {
	case e.bell <- struct{}{}:
	default: // a wake-up is already pending
	}
}

// list adds a pipe to those that the next round reports.
func (e *portable) list(p *pipe) {
	e.mu.Lock()
	first := len(e.listed) == 0
	e.listed = append(e.listed, p)
	e.mu.Unlock()
	if first {
		e.ring()
	}
}

func (e *portable) wait(limit waitLimit) (n int, woken bool, err error) {
	for _, p := range e.reported {
		p.mu.Lock()
		if p.engine == e {
			p.signal()
		}
		p.mu.Unlock()
	}
	clear(e.reported)
	e.reported = e.reported[:0]
	if limit != atOnce {
		e.await(limit)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.reported, e.listed = e.listed, e.reported
	n, woken = len(e.reported)+len(e.fresh), e.woken
	e.woken = false
	if woken {
		n++
	}
	return n, woken, nil
}

// await waits until ring is called, but no longer than limit.
func (e *portable) await(limit waitLimit) {
	select {
	case <-e.bell:
		return
	default:
	}
	e.timer.Reset(time.Duration(limit) * time.Millisecond)
	select {
	case <-e.bell:
	case <-e.timer.C:
	}
	e.timer.Stop()
}

func (e *portable) report() {
	e.round++
	for _, p := range e.reported {
		p.mu.Lock()
		pending, owner := signals(0), p.owner
		// A connection that was moved to another loop and back may be listed
		// twice.
		if p.engine == e && p.round != e.round {
			p.listed, p.round = false, e.round
			pending = p.pendingSignals()
		}
		p.mu.Unlock()
		if pending != 0 {
			e.loop.event(owner, pending)
		}
	}
	e.mu.Lock()
	fresh := e.fresh
	e.fresh = nil
	e.mu.Unlock()
	for _, p := range fresh {
		e.loop.arrive(p)
		e.ports.permits <- struct{}{}
	}
}

// accept accepts connections and passes them to the loop, until the listening
// socket is closed. It pauses while too many accepted connections are waiting
// for the loop.
func (e *portable) accept(listener net.Listener) {
	for {
		select {
		case <-e.ports.permits:
		case <-e.ports.closed:
			return
		}
		accepted, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			e.ports.permits <- struct{}{} // return the permit for the other listening sockets
			return
		}
		if err != nil { // for instance, too many files are open
			e.loop.server.cannotAccept(err)
			e.ports.permits <- struct{}{}
			select {
			case <-time.After(acceptPause):
			case <-e.ports.closed:
			}
			continue
		}
		p := newPipe(accepted, &e.ports.running)
		e.mu.Lock()
		closed := e.closed
		if !closed {
			e.fresh = append(e.fresh, p)
		}
		e.mu.Unlock()
		if closed {
			p.close()
			return
		}
		e.ring()
	}
}

// portablePorts holds the listening sockets of the standard library. The system
// chooses the length of their backlog.
type portablePorts struct {
	listeners []net.Listener // only the goroutine that calls move may use it
	bound     atomic.Int64
	closed    chan struct{}
	permits   chan struct{}  // holds a value for each connection that may still be accepted
	running   sync.WaitGroup // the goroutines that accept, read and write
}

// probePortable always succeeds, since the engine needs only the standard
// library.
func probePortable() error { return nil }

func openPortable(c Config) (ports, error) {
	s := &portablePorts{closed: make(chan struct{}), permits: make(chan struct{}, acceptsPerRound)}
	for range acceptsPerRound {
		s.permits <- struct{}{}
	}
	if err := s.listen(c); err != nil {
		return nil, err
	}
	return s, nil
}

// listen opens a listening socket for each address of a configuration. If one
// fails, it closes the others and returns the error.
func (s *portablePorts) listen(c Config) error {
	var listeners []net.Listener
	bound, err := bindAll(c, func(ip net.IP, port int) (int, error) {
		network := "tcp4"
		if ip.To4() == nil {
			network = "tcp6"
		}
		l, err := net.ListenTCP(network, &net.TCPAddr{IP: ip, Port: port})
		if err != nil {
			return 0, err
		}
		listeners = append(listeners, l)
		return l.Addr().(*net.TCPAddr).Port, nil
	})
	if err != nil {
		closeAll(listeners)
		return err
	}
	s.listeners = listeners
	s.bound.Store(int64(bound))
	return nil
}

func (s *portablePorts) move(from, to Config, first *loop) error {
	closeAll(s.listeners)
	s.listeners = nil
	err := s.listen(to)
	if err != nil {
		err = errors.Join(err, s.listen(from))
	}
	first.engine.(*portable).acceptFrom(s.listeners)
	return err
}

func (s *portablePorts) port() int { return int(s.bound.Load()) }

func (s *portablePorts) engine(l *loop) (engine, error) {
	return &portable{loop: l, ports: s, bell: make(chan struct{}, 1), timer: time.NewTimer(0)}, nil
}

func (s *portablePorts) close() {
	select {
	case <-s.closed:
		return
	default:
	}
	close(s.closed)
	closeAll(s.listeners)
	s.running.Wait()
}

func closeAll(listeners []net.Listener) {
	for _, l := range listeners {
		_ = l.Close()
	}
}
