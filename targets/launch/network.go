// A Network can interrupt the connections between the servers of a launched
// cluster. It needs no special privileges. Each server has a proxy in this
// program, and announces the proxy's two ports instead of its own: one for
// clients and one for the cluster bus. During a partition, the proxy delays the
// data between the two sides.
//
//	server A ──from 127.18.0.1──▶ proxy of B ──▶ server B
//	                                  │
//	                     held while A and B are apart
//
// The proxy recognises a server by the source address of its connections
// (bind-source-addr), because all addresses in 127.0.0.0/8 belong to this
// machine. Connections from other addresses come from clients, which can reach
// both sides.
//
// As in a network that loses packets, servers are not notified of a partition:
// their connections stay open but silent, and resume afterwards. The package
// does not interpret the protocol and starts no server.

package launch

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// Network is the network between the servers of one cluster. Its methods may be
// called from several goroutines.
type Network struct {
	host string
	cut  atomic.Pointer[cut] // nil if there is no partition
	done chan struct{}       // closed by Close
	wait sync.WaitGroup      // waits for the goroutines that accept and forward connections

	mu      sync.Mutex // guards the fields below
	proxies []*Proxy
	open    map[io.Closer]struct{} // connections and listeners that Close must close; nil after Close
}

// cut describes the current partition.
type cut struct {
	side map[*Proxy]bool
	over chan struct{} // closed when the partition ends
}

// Proxy forwards connections to one server.
type Proxy struct {
	Port   int    // the server's port for clients and replicas, as the cluster announces it
	Bus    int    // the server's announced port for the cluster bus: BusOffset above Port
	Source string // source address of the server's own connections

	network      *Network
	clients, bus net.Listener
	port         atomic.Int32 // port at which the server listens; 0 before Open and after close
}

// errClosed is returned by calls after Close.
var errClosed = errors.New("the network between the servers is closed")

// NewNetwork returns a network on a loopback host. It has no servers yet. It
// returns an error if the machine has only one loopback address.
func NewNetwork(host string) (*Network, error) {
	probe, err := net.Listen("tcp", net.JoinHostPort(source(0), "0"))
	if err != nil {
		return nil, fmt.Errorf("partitions need a loopback address for each server, which Linux provides: %w", err)
	}
	return &Network{host: host, done: make(chan struct{}), open: map[io.Closer]struct{}{}}, probe.Close()
}

// source returns the address from which the i-th server must open its
// connections.
func source(i int) string {
	return netip.AddrFrom4([4]byte{127, 18, byte(i / 250), byte(1 + i%250)}).String()
}

// Add opens the ports of a proxy for another server. Call Proxy.Open once the
// server is listening.
func (n *Network) Add() (*Proxy, error) {
	clients, bus, err := listenOnFreePort(n.host, true)
	if err != nil {
		return nil, err
	}
	if !n.keep(clients) || !n.keep(bus) {
		_ = bus.Close()
		return nil, errClosed
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	p := &Proxy{network: n, clients: clients, bus: bus, Port: clients.Addr().(*net.TCPAddr).Port, Source: source(len(n.proxies))}
	p.Bus = p.Port + BusOffset
	n.proxies = append(n.proxies, p)
	return p, nil
}

// Open sets the port at which the server listens. From then on, the proxy
// forwards connections to it.
func (p *Proxy) Open(port int) {
	p.port.Store(int32(port))
	n := p.network
	n.serve(p.clients, func(conn net.Conn) { n.forward(conn, p, port) })
	n.serve(p.bus, func(conn net.Conn) { n.forward(conn, p, port+BusOffset) })
}

// Reach returns the address at which a server listens. announced is the address
// that the server announces to others. Reach returns addresses outside the
// network unchanged.
func (n *Network) Reach(announced string) string {
	if p := n.proxyOf(announced); p != nil {
		return net.JoinHostPort(n.host, strconv.Itoa(int(p.port.Load())))
	}
	return announced
}

// proxyOf returns the proxy with the given announced address, or nil.
func (n *Network) proxyOf(announced string) *Proxy {
	host, port, err := net.SplitHostPort(announced)
	if err != nil || host != n.host {
		return nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.proxies {
		if strconv.Itoa(p.Port) == port && p.port.Load() != 0 {
			return p
		}
	}
	return nil
}

// Cut separates the servers with the given announced addresses from all others,
// until Heal or the next Cut. Servers added later join the others.
func (n *Network) Cut(side []string) error {
	next := &cut{side: map[*Proxy]bool{}, over: make(chan struct{})}
	for _, addr := range side {
		p := n.proxyOf(addr)
		if p == nil {
			return fmt.Errorf("partition: no server was launched as %s", addr)
		}
		next.side[p] = true
	}
	n.replace(next)
	return nil
}

// Heal ends a partition, if there is one.
func (n *Network) Heal() { n.replace(nil) }

func (n *Network) replace(next *cut) {
	if last := n.cut.Swap(next); last != nil {
		close(last.over)
	}
}

// Apart reports whether a partition separates two servers, which are given by
// their announced addresses.
func (n *Network) Apart(a, b string) bool {
	now := n.cut.Load()
	return now != nil && now.side[n.proxyOf(a)] != now.side[n.proxyOf(b)]
}

// IsCut reports whether there is a partition.
func (n *Network) IsCut() bool { return n.cut.Load() != nil }

// close closes the ports of the proxy. Established connections are unaffected.
func (p *Proxy) close() {
	p.port.Store(0)
	p.network.drop(p.clients)
	p.network.drop(p.bus)
}

// Close closes all connections and ports.
func (n *Network) Close() {
	n.mu.Lock()
	if n.open != nil {
		close(n.done)
	}
	for c := range n.open {
		_ = c.Close() // a connection may have ended already
	}
	n.open = nil
	n.mu.Unlock()
	n.wait.Wait()
}

// owner returns the proxy of the server that has opened a connection. It
// returns nil if a client has opened it.
func (n *Network) owner(conn net.Conn) *Proxy {
	from, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.proxies {
		if p.Source == from {
			return p
		}
	}
	return nil
}

// The limits of forwarding.
const (
	chunkBytes  = 64 << 10 // size of a read, and the largest amount of data that waits in each direction
	dialLimit   = 3 * time.Second
	acceptPause = 10 * time.Millisecond // pause after a failed Accept, for example if the process has no file descriptors left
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
// side closes its connection. The last two arguments are the server's proxy and
// the server's own port. During a partition, forward delays connecting instead
// of failing, as TCP retransmission would on a real network.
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
		n.copyData(conn, onward, from, to)
		n.drop(conn)
	})
	n.copyData(onward, conn, from, to)
	n.drop(onward)
}

// copyData copies the data that arrives on one connection to the other, until
// the source is closed. While servers a and b are partitioned, it delays both
// the data and the close.
func (n *Network) copyData(to, from net.Conn, a, b *Proxy) {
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
