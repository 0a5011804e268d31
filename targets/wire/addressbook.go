package wire

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/clients"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// The limits for resolving a host name.
const (
	resolveTimeout = 5 * time.Second
	resolvePause   = 200 * time.Millisecond // between two queries for the same name
)

// addressBook holds the addresses of the nodes for all workers. A node's index
// is the position of its address in the book. Addresses are never removed. A
// host name in a redirect is resolved in a separate goroutine, so that no
// worker has to wait.
type addressBook struct {
	mu      sync.Mutex
	byAddr  map[string]int32
	entries atomic.Pointer[[]*entry]
	ctx     context.Context // cancelled by close; ends the goroutines that resolve names
	cancel  context.CancelFunc
	wait    sync.WaitGroup
	quotes  targets.Quotes // texts of the error replies that any worker has received
	reach   func(addr string) string

	connection endpoint.Connection
	roster     *nodeidentity.Roster
	lookup     func(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// entry holds the address of a node.
type entry struct {
	addr, host string
	socket     string                           // path of the node's unix socket; "": it is reached by TCP
	resolved   atomic.Pointer[[]netip.AddrPort] // nil: not resolved yet
	tls        *tls.Config                      // nil: no TLS
	expected   nodeidentity.Expected
	pace       *clients.Pace
	working    atomic.Int64 // the argument of pick with which a connection was last opened

	name      string // the host name by which the node is reached; "": it needs none
	port      uint16
	resolving atomic.Bool
	moved     atomic.Bool // the name has got other addresses than it had at first
}

func newAddressBook(t target) *addressBook {
	b := &addressBook{byAddr: make(map[string]int32), reach: t.reach, connection: t.connection, roster: t.roster}
	b.lookup = net.DefaultResolver.LookupNetIP
	b.ctx, b.cancel = context.WithCancel(context.Background())
	b.entries.Store(&[]*entry{})
	for _, addr := range t.addrs {
		b.add(addr)
	}
	for name, i := range t.names {
		if _, known := b.byAddr[name]; !known {
			b.byAddr[name] = i
		}
	}
	return b
}

// close stops the goroutines that resolve names.
func (b *addressBook) close() {
	b.cancel()
	b.wait.Wait()
}

func (b *addressBook) get(i int32) *entry  { return (*b.entries.Load())[i] }
func (b *addressBook) host(i int32) string { return b.get(i).host }
func (b *addressBook) len() int            { return len(*b.entries.Load()) }

// addrs returns all known addresses, by node index.
func (b *addressBook) addrs() []string {
	return lists.Map(*b.entries.Load(), func(e *entry) string { return e.addr })
}

// index returns the node index of addr, adding addr if it is new. It returns -1
// if the book is full.
func (b *addressBook) index(addr string) int32 {
	b.mu.Lock()
	defer b.mu.Unlock()
	if i, ok := b.byAddr[addr]; ok {
		return i
	}
	if b.len() >= targets.MaxNodes {
		return -1
	}
	return b.add(addr)
}

// add appends an address, even if the address is already in the list. The
// target's own nodes thus keep their indexes.
func (b *addressBook) add(addr string) int32 {
	reached := addr
	if b.reach != nil {
		reached = b.reach(addr)
	}
	e := &entry{addr: addr, tls: b.connection.TLSFor(reached), expected: b.roster.Expect(addr, reached), pace: clients.NewPace()}
	if e.tls != nil {
		e.tls = e.tls.Clone()
		e.tls.DynamicRecordSizingDisabled = true // small records would cost the server more reads than other clients do
	}
	e.host, _, _ = net.SplitHostPort(addr)
	if slot.IsSocket(addr) {
		e.socket = addr
	}
	i := int32(b.len())
	entries := append(append([]*entry(nil), *b.entries.Load()...), e)
	b.entries.Store(&entries)
	if _, known := b.byAddr[addr]; !known {
		b.byAddr[addr] = i
	}
	host, port, err := net.SplitHostPort(reached)
	number, _ := strconv.ParseUint(port, 10, 16)
	if ip, parseErr := netip.ParseAddr(host); err == nil && parseErr == nil {
		e.resolved.Store(&[]netip.AddrPort{netip.AddrPortFrom(ip.Unmap(), uint16(number))})
	} else if err == nil {
		e.name = host
		e.port = uint16(number)
		b.resolveAgain(i)
	}
	return i
}

// resolveAgain starts to resolve a node's host name. A name that has an address is resolved
// again only if the node has an id, by which it can prove to be the same at a new address.
// The name of a single server is left to targets.Access.Primary.
func (b *addressBook) resolveAgain(i int32) {
	e := b.get(i)
	unprovable := e.resolved.Load() != nil && !e.expected.HasID()
	if e.name == "" || unprovable || !e.resolving.CompareAndSwap(false, true) {
		return
	}
	b.wait.Go(func() {
		defer e.resolving.Store(false)
		b.resolve(e)
		_ = await.Pause(b.ctx, resolvePause)
	})
}

// resolve finds the IP addresses of an entry's host name.
func (b *addressBook) resolve(e *entry) {
	ctx, cancel := context.WithTimeout(b.ctx, resolveTimeout)
	defer cancel()
	ips, err := b.lookup(ctx, "ip", e.name)
	if err != nil {
		return // without an earlier answer, connections fail with the error class for unresolved names
	}
	addrs := lists.Map(ips, func(ip netip.Addr) netip.AddrPort { return netip.AddrPortFrom(ip.Unmap(), e.port) })
	if old := e.resolved.Load(); old != nil && slices.ContainsFunc(addrs, func(a netip.AddrPort) bool { return !slices.Contains(*old, a) }) {
		e.moved.Store(true)
	}
	e.resolved.Store(&addrs)
}

// checkID returns an error if a reply to CLUSTER MYID is not that of the entry's node. A refusal
// is no evidence, since the connections that read the cluster have other witnesses. But at a
// new address, only the node's own id is accepted.
func (e *entry) checkID(reply *resp.Reply) error {
	switch {
	case e.moved.Load():
		return e.expected.CheckSameID(string(reply.Text))
	case reply.IsError():
		return nil
	}
	return e.expected.CheckID(string(reply.Text))
}

// pick returns the IP address for the given attempt to connect; the attempts
// use all addresses in turn. It returns false if no address is known. A unix
// socket needs none.
func (e *entry) pick(attempt int) (netip.AddrPort, bool) {
	addrs := e.resolved.Load()
	if addrs == nil || len(*addrs) == 0 {
		return netip.AddrPort{}, e.socket != ""
	}
	return (*addrs)[attempt%len(*addrs)], true
}
