package server

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"
)

// The limits of a pipe.
const (
	firstReadBytes = 4 << 10  // size of the first buffer for a connection's input
	pipeBytes      = 64 << 10 // largest amount of data that a pipe holds in each direction
	lingerMillis   = 1000     // time for writing the remaining replies after close
)

// pipe is a connection of the portable engine, which uses the standard library.
// Two goroutines read and write for the event loop, since the loop must not
// wait for a connection. Between them and the loop, two buffers of limited size
// hold the data:
//
//	peer -> read's buffer -> in -> receive          (the loop)
//	peer <- sending <- out <- send                  (the loop)
type pipe struct {
	net     net.Conn
	running *sync.WaitGroup
	writer  func() // p.write, stored so that starting a goroutine allocates nothing

	mu      sync.Mutex
	room    sync.Cond // signals that the loop has taken data from p.in, or that the pipe is closed
	engine  *portable // the engine to which signals are reported; nil: the pipe has no event loop now
	owner   *conn
	wanted  signals
	listed  bool   // the engine's list contains the pipe
	round   uint64 // the engine's round in which signals were last reported
	in      []byte
	taken   int     // how much of p.in the loop has received
	state   signals // permanent signals: ended and broken
	out     []byte
	sending []byte // data that p.write is sending; the memory is reused
	writing bool   // p.write is running
	closed  bool
}

var _ socket = (*pipe)(nil)

// newPipe returns a pipe for a connection, and begins to read.
func newPipe(conn net.Conn, running *sync.WaitGroup) *pipe {
	p := &pipe{net: conn, running: running}
	p.room.L = &p.mu
	p.writer = p.write
	running.Go(p.read)
	return p
}

// pendingSignals returns the signals that the loop must receive now. The caller
// must hold p.mu.
func (p *pipe) pendingSignals() signals {
	pending := p.state & broken
	if p.wanted&readable != 0 && (p.taken < len(p.in) || p.state != 0) {
		pending |= readable
	}
	pending |= p.wanted & p.state & ended
	if p.wanted&writable != 0 && (len(p.out) <= pipeBytes/2 || p.state&broken != 0) {
		pending |= writable
	}
	return pending
}

// signal adds the pipe to the engine's list if the loop must receive signals.
// The caller must hold p.mu.
func (p *pipe) signal() {
	if p.engine != nil && !p.listed && p.pendingSignals() != 0 {
		p.listed = true
		p.engine.list(p)
	}
}

// read reads until the connection ends. It pauses while the buffer is full.
func (p *pipe) read() {
	buffer := make([]byte, firstReadBytes)
	for {
		n, err := p.net.Read(buffer)
		p.mu.Lock()
		full := n == len(buffer)
		switch {
		case p.closed:
		case p.taken == len(p.in) && n > 0: // the loop has received all of p.in: swap the buffers instead of copying
			p.in, buffer, p.taken = buffer[:n], p.in[:cap(p.in)], 0
		default:
			unread := p.in[:copy(p.in, p.in[p.taken:])]
			p.in, p.taken = appendPiped(unread, buffer[:n]), 0
		}
		switch {
		case err == nil || p.closed:
		case errors.Is(err, io.EOF):
			p.state |= ended
		default:
			p.state |= ended | broken
		}
		p.signal()
		if full || len(buffer) == 0 {
			buffer = grown(buffer)
		}
		for len(p.in)-p.taken+len(buffer) > pipeBytes && !p.closed {
			p.room.Wait()
		}
		done := p.closed || err != nil
		p.mu.Unlock()
		if done {
			return
		}
	}
}

// grown returns a buffer for the next read. It is larger than the current one,
// up to readBytes.
func grown(buffer []byte) []byte {
	switch {
	case len(buffer) == 0:
		return make([]byte, firstReadBytes)
	case len(buffer) < readBytes:
		return make([]byte, readBytes)
	}
	return buffer
}

// appendPiped is like append, but makes no buffer of more than pipeBytes, so that the pipe may
// keep it. The data must fit into that size.
func appendPiped(buffer, data []byte) []byte {
	if size := len(buffer) + len(data); size > cap(buffer) {
		buffer = append(make([]byte, 0, min(max(size, 2*cap(buffer)), pipeBytes)), buffer...)
	}
	return append(buffer, data...)
}

func (p *pipe) receive(into []byte) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := copy(into, p.in[p.taken:])
	p.taken += n
	switch {
	case n == 0 && p.state != 0:
		return connEnded
	case p.taken == len(p.in):
		p.in, p.taken = p.in[:0], 0
	}
	p.room.Signal()
	return n
}

func (p *pipe) send(from []byte) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state&broken != 0 {
		return connEnded
	}
	n := min(len(from), pipeBytes-len(p.out))
	p.out = appendPiped(p.out, from[:n])
	if n > 0 && !p.writing {
		p.writing = true
		p.running.Add(1)
		go p.writer()
	}
	return n
}

// write sends the contents of p.out, and ends when there is nothing more to
// send. If the pipe was closed meanwhile, write closes the connection at the
// end.
func (p *pipe) write() {
	defer p.running.Done()
	p.mu.Lock()
	for len(p.out) > 0 && p.state&broken == 0 {
		p.out, p.sending = p.sending[:0], p.out
		p.signal()
		p.mu.Unlock()
		_, err := p.net.Write(p.sending)
		p.mu.Lock()
		if err != nil {
			p.state |= ended | broken
		}
	}
	p.sending, p.out = p.sending[:0], p.out[:0]
	p.writing = false
	p.signal()
	closed := p.closed
	p.mu.Unlock()
	if closed {
		_ = p.net.Close()
	}
}

func (p *pipe) close() {
	p.mu.Lock()
	p.closed, p.in, p.taken = true, nil, 0
	p.room.Signal()
	now := time.Now()
	if p.writing {
		_ = p.net.SetWriteDeadline(now.Add(lingerMillis * time.Millisecond))
		_ = p.net.SetReadDeadline(now)
	} else {
		_ = p.net.Close()
	}
	p.mu.Unlock()
}

func (p *pipe) rest() {
	p.mu.Lock()
	if p.taken == len(p.in) {
		p.in, p.taken = nil, 0
	}
	if !p.writing {
		p.out, p.sending = nil, nil
	}
	p.mu.Unlock()
}

func (p *pipe) names() (remote, local netip.AddrPort, number int) {
	return address(p.net.RemoteAddr()), address(p.net.LocalAddr()), descriptor(p.net)
}

func address(a net.Addr) netip.AddrPort {
	if tcp, ok := a.(*net.TCPAddr); ok {
		return tcp.AddrPort()
	}
	return netip.AddrPort{}
}

// descriptor returns the number of a connection's file descriptor, or 0.
func descriptor(c net.Conn) (number int) {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return 0
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { number = int(fd) })
	}
	return number
}

func (p *pipe) keepAlive(seconds int) {
	tcp, ok := p.net.(*net.TCPConn)
	if !ok || seconds == 0 {
		return
	}
	probe := time.Duration(seconds) * time.Second
	_ = tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: probe,
		Interval: max(time.Second, probe/keepAliveProbes), Count: keepAliveProbes})
}
