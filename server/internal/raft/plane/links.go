package plane

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"slotbench/internal/base/await"
	"slotbench/server/internal/bus"
	"slotbench/server/internal/raft"
)

// The limits of a link.
const (
	// queueFrames and queueBytes limit the send queue for one node. Further frames
	// are dropped, and Raft retransmits them.
	queueFrames = 4096
	queueBytes  = 64 << 20
	// greetingTimeout limits the handshake on a new connection.
	greetingTimeout = 5 * time.Second
	// redialPause is the interval at which a node dials a member whose process has
	// ended. A new process at that address must learn within freshPause that it is
	// taken for a member.
	redialPause = 40 * time.Millisecond
)

// links holds a node's connections to other nodes. Two nodes share one
// connection, or have two if both dialled at the same time.
type links struct {
	owner *Plane // handles the events on the links
	log   *slog.Logger

	ctx     context.Context
	end     context.CancelFunc
	running sync.WaitGroup
	traffic [256]struct{ sent, received atomic.Int64 } // number of messages by kind
	bytes   atomic.Int64                               // size of all sent messages
	cut     atomic.Int64                               // number of messages dropped because a send queue was full

	mu         sync.Mutex
	self       hello            // what this node says about itself
	open       map[*link]bool   // all links
	byNumber   map[uint64]*link // the link to each node
	byAddress  map[string]*link // links to whichever node has an address
	redialling map[uint64]bool  // the nodes for which redial is waiting
}

// link is a connection to another node.
type link struct {
	all  *links
	to   atomic.Uint64 // number of the other node; 0: not known yet
	addr string        // address that this node dials; "": the other node has dialled
	self hello         // what this node has said about itself
	// answered means that the node that was wanted has spoken on the link.
	answered atomic.Bool

	mu     sync.Mutex
	more   sync.Cond
	queue  []frame
	bytes  int
	closed bool
	conn   net.Conn
}

type frame struct {
	text     []byte
	snapshot bool
}

func newLinks(p *Plane) *links {
	l := &links{owner: p, log: p.config.Log, open: map[*link]bool{}, redialling: map[uint64]bool{},
		byNumber: map[uint64]*link{}, byAddress: map[string]*link{}}
	l.introduce(*p.self.Load(), p.machine.Cluster())
	l.ctx, l.end = context.WithCancel(context.Background())
	return l
}

// introduce sets what this node says about itself on new links.
func (l *links) introduce(self raft.Node, cluster string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.self = hello{From: raft.Number(self.ID), Cluster: cluster, Host: self.Host, BusPort: self.BusPort}
}

// introduction returns what this node says about itself.
func (l *links) introduction() hello {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.self
}

// listen accepts connections until the links are closed.
func (l *links) listen(from net.Listener) {
	l.running.Go(func() {
		bus.Accept(l.ctx, from, l.log, func(conn net.Conn) { l.running.Go(func() { l.accept(conn) }) })
	})
}

// accept serves a node that has dialled this one.
func (l *links) accept(conn net.Conn) {
	defer context.AfterFunc(l.ctx, func() { _ = conn.Close() })()
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(greetingTimeout))
	from := bufio.NewReader(conn)
	password, _ := l.owner.config.Node.Passwords()
	h, err := greet(conn, from, password)
	if errors.Is(err, errNoProof) {
		l.log.Warn(err.Error(), "from", conn.RemoteAddr())
		return
	} else if err != nil {
		l.log.Debug("a connection to the bus does not come from a node", "from", conn.RemoteAddr(), "error", err)
		return
	}
	if h.Reserve {
		l.owner.serveReservation(conn)
		return
	}
	envelope := h.envelope(conn, "")
	l.mu.Lock()
	k := l.newLink(h.From, "")
	k.conn = conn
	if h.BusPort != 0 {
		answer := k.self
		answer.To = h.From
		k.add(frame{text: answer.frame()})
	}
	if k.self.isFor(envelope) { // otherwise the link stays open only so that the other node notices when this one ends
		k.answered.Store(true)
		l.byNumber[h.From] = k
	}
	l.mu.Unlock()
	l.owner.receive(envelope)
	k.serve(from, envelope)
}

// newLink adds a link. The caller must hold l.mu.
func (l *links) newLink(to uint64, addr string) *link {
	k := &link{all: l, addr: addr, self: l.self}
	k.to.Store(to)
	k.more.L = &k.mu
	l.open[k] = true
	return k
}

// reach returns the link to a node, and dials if there is none. If to is 0, any
// node at addr will do. addr is the address of the node's cluster bus, or "" if
// it is not known. Then the result may be nil.
func (l *links) reach(to uint64, addr string) *link {
	l.mu.Lock()
	k := l.byNumber[to]
	if to == 0 {
		k = l.byAddress[addr]
	}
	var astray *link
	if k != nil && addr != "" && k.addr != addr && !k.answered.Load() {
		astray, k = k, nil
	}
	if k == nil && addr != "" && l.ctx.Err() == nil {
		k = l.newLink(to, addr)
		if to == 0 {
			l.byAddress[addr] = k
		} else {
			l.byNumber[to] = k
		}
		l.running.Go(k.dial)
	}
	l.mu.Unlock()
	if astray != nil {
		astray.close()
	}
	return k
}

// send sends a message to a node. See reach for to and addr.
func (l *links) send(to uint64, addr string, text []byte, snapshot bool) {
	if k := l.reach(to, addr); k == nil || !k.add(frame{text, snapshot}) {
		l.owner.lost(to, snapshot)
		return
	}
	l.traffic[text[4]].sent.Add(1)
	l.bytes.Add(int64(len(text)))
}

// add queues a frame, and reports whether it did. It drops the frame if the
// link is closed or the queue is full.
func (k *link) add(f frame) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.closed {
		return false
	}
	if len(k.queue) >= queueFrames || k.bytes+len(f.text) > queueBytes && k.bytes > 0 {
		k.all.cut.Add(1)
		return false
	}
	k.queue = append(k.queue, f)
	k.bytes += len(f.text)
	k.more.Signal()
	return true
}

// dial connects to another node, and serves the link until it breaks.
func (k *link) dial() {
	l := k.all
	ctx, cancel := context.WithTimeout(l.ctx, max(greetingTimeout, l.owner.timeout()))
	defer cancel()
	conn, err := (&net.Dialer{LocalAddr: l.owner.config.Source}).DialContext(ctx, "tcp", k.addr)
	if err != nil {
		k.close()
		k.redial()
		return
	}
	defer context.AfterFunc(l.ctx, func() { _ = conn.Close() })()
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(greetingTimeout))
	h := k.self
	h.To = k.to.Load()
	if err := l.owner.sayHello(conn, h); err != nil {
		l.log.Debug("unexpected reply from a node's cluster bus", "addr", k.addr, "error", err)
		k.close()
		if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) { // the process was just ending, or a proxy has nobody behind it
			k.redial()
		}
		return
	}
	k.mu.Lock()
	k.conn = conn
	closed := k.closed
	k.mu.Unlock()
	if !closed {
		k.serve(bufio.NewReader(conn), hello{From: k.to.Load()}.envelope(conn, k.addr))
	}
}

// redial makes the node dial the other one again soon, if that is a member.
func (k *link) redial() {
	l, to := k.all, k.to.Load()
	l.mu.Lock()
	due := l.redialling[to]
	l.redialling[to] = true
	l.mu.Unlock()
	if due {
		return
	}
	err := await.Pause(l.ctx, redialPause)
	l.mu.Lock()
	delete(l.redialling, to)
	l.mu.Unlock()
	if err == nil && to != 0 {
		l.owner.redial(to)
	}
}

// serve receives and sends messages until the connection breaks. envelope
// describes the other node, as far as it is known.
func (k *link) serve(from *bufio.Reader, envelope raft.Message) {
	_ = k.conn.SetDeadline(time.Time{})
	limitSilence(k.conn, k.all.owner.timeout())
	k.all.running.Go(k.write)
	spoke, err := k.read(from, envelope)
	k.all.log.Debug("a link between nodes ends", "node", k.conn.RemoteAddr(), "error", err)
	k.close()
	if spoke || k.addr == "" { // otherwise the other node has refused this one
		k.redial()
	}
}

// read handles frames until an error occurs. spoke reports whether there was any.
func (k *link) read(from *bufio.Reader, envelope raft.Message) (spoke bool, err error) {
	for ; ; spoke = true {
		frameKind, content, err := readFrame(from)
		if err != nil {
			return spoke, err
		}
		k.all.traffic[frameKind].received.Add(1)
		switch {
		case frameKind == helloFrame && !spoke && k.addr != "":
			h, err := parseHello(content)
			if err != nil {
				return false, err
			}
			envelope = h.envelope(k.conn, k.addr)
			k.identify(h.From)
			k.all.owner.receive(envelope)
		case frameKind == publishFrame || frameKind == shardFrame:
			channel, message, err := parsePublished(content)
			if err != nil {
				return false, err
			}
			if k.self.isFor(envelope) {
				k.all.owner.config.Node.Deliver(channel, message, frameKind == shardFrame)
			}
		default:
			m, err := decodeMessage(envelope, frameKind, content)
			if err != nil {
				return false, fmt.Errorf("cannot decode message: %w", err)
			}
			if m.From == 0 && m.Raft != nil { // a node of the first version has not said who it is
				m.From, envelope.From = m.Raft.GetFrom(), m.Raft.GetFrom()
			}
			if m.From != 0 && !k.answered.Load() {
				k.identify(m.From)
			}
			k.all.owner.receive(m)
		}
	}
}

// identify records which node is at the other end, if it is one that was wanted.
func (k *link) identify(number uint64) {
	k.all.mu.Lock()
	defer k.all.mu.Unlock()
	if !k.to.CompareAndSwap(0, number) && k.to.Load() != number {
		return
	}
	k.answered.Store(true)
	if k.all.open[k] && k.all.byNumber[number] == nil {
		k.all.byNumber[number] = k
	}
}

// write sends the queued frames until the link is closed.
func (k *link) write() {
	for {
		k.mu.Lock()
		for len(k.queue) == 0 && !k.closed {
			k.more.Wait()
		}
		if k.closed {
			k.mu.Unlock()
			return
		}
		queue := k.queue
		k.queue, k.bytes = nil, 0
		k.mu.Unlock()
		buffers := make(net.Buffers, len(queue))
		for i, f := range queue {
			buffers[i] = f.text
		}
		_, err := buffers.WriteTo(k.conn)
		for _, f := range queue {
			switch {
			case f.snapshot && err == nil:
				k.all.owner.sent(k.to.Load())
			case err != nil:
				k.all.owner.lost(k.to.Load(), f.snapshot)
			}
		}
		if err != nil {
			k.close()
			return
		}
	}
}

// close ends the link. The next message to the node opens a new link.
func (k *link) close() {
	l := k.all
	l.mu.Lock()
	delete(l.open, k)
	if l.byNumber[k.to.Load()] == k {
		delete(l.byNumber, k.to.Load())
	}
	if l.byAddress[k.addr] == k {
		delete(l.byAddress, k.addr)
	}
	l.mu.Unlock()
	k.mu.Lock()
	queue := k.queue
	k.closed, k.queue = true, nil
	if k.conn != nil {
		_ = k.conn.Close()
	}
	k.more.Broadcast()
	k.mu.Unlock()
	for _, f := range queue {
		l.owner.lost(k.to.Load(), f.snapshot)
	}
}

// close ends all links and waits for their goroutines.
func (l *links) close() {
	l.end()
	l.closeOpen()
	l.running.Wait()
}

// closeOpen ends the links that are open now.
func (l *links) closeOpen() {
	l.mu.Lock()
	all := slices.Collect(maps.Keys(l.open))
	l.mu.Unlock()
	for _, k := range all {
		k.close()
	}
}

func addrOf(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }
