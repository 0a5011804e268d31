package plane

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strconv"
	"sync"
	"sync/atomic"

	"slotbench/server/internal/bus"
	"slotbench/server/internal/gossip"
)

const (
	// maxLinks is the largest number of links. Even the largest possible
	// cluster needs far fewer: two links for each node.
	maxLinks = 50_000
	// maxQueueBytes is the default limit on the bytes queued for a slow node. Two
	// of the largest messages fit.
	maxQueueBytes = 2 * MaxMessageBytes
	// maxAtOnce is the largest number of messages that a step writes itself.
	// Writing more would delay the next step.
	maxAtOnce = 64
)

// Handler receives the events on the links. Each method passes its event to the
// machine's method of the same name, and carries out the effects. Several
// goroutines call the methods, but the events of one link arrive in order. The
// methods may call Links.Do.
type Handler interface {
	Accepted(remoteHost, localHost string) gossip.Link
	Linked(link gossip.Link, localHost string)
	Unlinked(link gossip.Link)
	Receive(link gossip.Link, m *gossip.Message)
}

// Links holds the connections between this node's bus and other nodes.
type Links struct {
	handler   Handler
	log       *slog.Logger
	listeners []net.Listener
	limit     atomic.Int64
	source    net.Addr // local address of the links that this node opens; nil: the system chooses
	traffic   traffic
	ending    context.Context
	end       context.CancelFunc
	running   sync.WaitGroup // call running.Go only with mu held and closed false

	mu       sync.Mutex
	closed   bool
	links    map[gossip.Link]*link
	arriving int                      // number of accepted connections that have no link number yet
	missed   map[gossip.Link]struct{} // numbers of links that the machine has closed, but that Links.arrive may not have added yet
}

// OpenLinks accepts links from other nodes until Close is called. Links.Do
// opens links to other nodes.
func OpenLinks(listeners []net.Listener, handler Handler, log *slog.Logger) *Links {
	l := &Links{
		handler: handler, log: log, listeners: listeners,
		links: make(map[gossip.Link]*link), missed: make(map[gossip.Link]struct{}),
	}
	l.ending, l.end = context.WithCancel(context.Background())
	l.LimitQueues(0)
	for _, listener := range listeners {
		l.running.Go(func() { bus.Accept(l.ending, listener, log, l.arrive) })
	}
	return l
}

// LimitQueues sets how many bytes may be queued on a link. A link that exceeds
// the limit is closed. The limit is Redis's cluster-link-sendbuf-limit. 0 means
// maxQueueBytes.
func (l *Links) LimitQueues(limitBytes int64) {
	if limitBytes <= 0 {
		limitBytes = maxQueueBytes
	}
	l.limit.Store(limitBytes)
}

// DialFrom sets the local address of the links that Do opens. Call it before
// the first Do.
func (l *Links) DialFrom(source net.Addr) { l.source = source }

// Do carries out a step's effects on links: first Close, then Dial, then Send.
// It never waits for another node, and keeps no reference to a message.
func (l *Links) Do(e *gossip.Effects) {
	if len(e.Close)+len(e.Dial)+len(e.Send) == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return
	}
	for _, number := range e.Close {
		if k := l.links[number]; k != nil {
			delete(l.links, number)
			k.close()
		} else if l.arriving > 0 {
			l.missed[number] = struct{}{}
		}
	}
	for _, d := range e.Dial {
		k := l.newLink(d.Link)
		k.dialling, k.abandon = context.WithCancel(l.ending)
		l.running.Go(func() { k.dial(d.Host, d.Port) })
	}
	var encoder messageEncoder
	for i := range e.Send {
		if k := l.links[e.Send[i].Link]; k != nil {
			m := e.Send[i].Message
			k.send(encoder.encode(m), len(e.Send) <= maxAtOnce && isHeartbeat(m))
		}
	}
	encoder.done()
}

// isHeartbeat reports whether a message is a Ping, Pong or Meet. These are few,
// so each is written at once. Published messages may be many, and it is cheaper
// to write them together.
func isHeartbeat(m *gossip.Message) bool { return m.Type <= gossip.Meet }

// newLink adds a link to the records and returns it. The caller must hold l.mu.
func (l *Links) newLink(number gossip.Link) *link {
	k := &link{number: number, all: l}
	l.links[number] = k
	return k
}

// arrive adds a link that another node has opened.
func (l *Links) arrive(conn net.Conn) {
	l.mu.Lock()
	if l.closed || len(l.links) >= maxLinks {
		l.mu.Unlock()
		_ = conn.Close()
		return
	}
	l.arriving++
	l.mu.Unlock()
	number := l.handler.Accepted(bus.HostOf(conn.RemoteAddr()), bus.HostOf(conn.LocalAddr()))
	l.mu.Lock()
	defer l.mu.Unlock()
	_, unwanted := l.missed[number]
	l.arriving--
	if l.arriving == 0 {
		clear(l.missed)
	}
	if l.closed || unwanted {
		_ = conn.Close()
		return
	}
	k := l.newLink(number)
	k.setConn(conn)
	l.running.Go(k.serve)
}

// broken removes a broken link. It informs the handler, unless the machine
// itself has closed the link.
func (l *Links) broken(k *link) {
	l.mu.Lock()
	known := !l.closed && l.links[k.number] == k
	if known {
		delete(l.links, k.number)
	}
	l.mu.Unlock()
	if known {
		l.handler.Unlinked(k.number)
	}
}

// Close closes all links and waits until all calls to the handler have
// returned. The caller must not hold a lock that the handler takes.
func (l *Links) Close() {
	l.mu.Lock()
	l.closed = true
	for _, k := range l.links {
		k.close()
	}
	clear(l.links)
	l.mu.Unlock()
	l.end()
	for _, listener := range l.listeners {
		_ = listener.Close()
	}
	l.running.Wait()
}

// address returns the address to dial. It returns an error for an empty host,
// because Dial would connect to this machine.
func address(host string, port int) (string, error) {
	if host == "" || port <= 0 {
		return "", errors.New("the node has no address")
	}
	return net.JoinHostPort(host, strconv.Itoa(port)), nil
}
