package nodes

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// ClientOptions returns the options of a client with one connection to a node. It
// repeats a command whose connection fails.
func ClientOptions(access targets.Access, node slot.Node) redisclient.Options {
	return redisclient.Options{Connection: access.Connection(), Addr: access.Dial(node.Addr()), Node: access.Expect(node.Addr()), Retries: true}
}

// Conn is a connection to one server, for pipelines and for messages. Only one
// goroutine may read from it.
type Conn struct {
	resp.Conn
	WriteLimit time.Duration // timeout for Send

	// Unbind reverses Bind. It returns false if the context has already
	// ended.
	Unbind func() bool
}

// Connect connects to a node, given its announced address, logs in, and checks which
// node answers. The caller must call Bind next.
func Connect(ctx context.Context, access targets.Access, announced string) (*Conn, error) {
	addr := access.Dial(announced)
	ctx, cancel := context.WithTimeout(ctx, targets.DefaultConnectTimeout)
	defer cancel()
	conn, err := access.Connection().Dial(ctx, &net.Dialer{}, addr)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", addr, err)
	}
	c := &Conn{Conn: resp.Conn{Conn: conn, ReadTimeout: targets.DefaultConnectTimeout}, WriteLimit: targets.DefaultConnectTimeout}
	c.Bind(ctx)
	defer c.Unbind()
	if err := c.login(access); err != nil {
		c.Close()
		return nil, fmt.Errorf("log in at %s: %w", addr, err)
	}
	if err := access.Expect(announced).Prove(c.Exchange); err != nil {
		c.Close()
		return nil, fmt.Errorf("node %s: %w", announced, err)
	}
	c.ReadTimeout = 0
	return c, nil
}

func (c *Conn) login(access targets.Access) error {
	for _, words := range access.Connection().Greeting() {
		reply, err := c.Ask(words...)
		if err != nil {
			return err
		}
		if reply.IsError() {
			return fmt.Errorf("%s", reply.Text)
		}
	}
	return nil
}

// Bind makes the connection close when ctx ends, so that a waiting read
// returns.
func (c *Conn) Bind(ctx context.Context) {
	c.Unbind = context.AfterFunc(ctx, func() { _ = c.Conn.Close() })
}

// Send writes complete commands.
func (c *Conn) Send(commands []byte) error {
	if err := c.SetWriteDeadline(time.Now().Add(c.WriteLimit)); err != nil {
		return err
	}
	defer c.SetWriteDeadline(time.Time{}) // other writes set no deadline of their own
	_, err := c.Write(commands)
	return err
}

// Ask sends one command and returns its reply, which may be an error reply. The
// reply is valid until the next one is read.
func (c *Conn) Ask(args ...string) (resp.Reply, error) {
	if err := c.Send(resp.AppendCommand(nil, args...)); err != nil {
		return resp.Reply{}, err
	}
	return c.Next()
}

// Close closes the connection. It returns no error, because no caller could act
// on one.
func (c *Conn) Close() {
	c.Unbind()
	_ = c.Conn.Close()
}

// hostNames maps the addresses in CLUSTER NODES to other hosts at which the
// nodes can be reached. All Nodes with the same options share it.
type hostNames struct {
	hosts endpoint.Hosts
	asked string              // host of the node that was asked first
	next  func(string) string // original Options.Reach

	mu sync.Mutex
	at map[string]string // indexed by announced address
}

// learn stores the hosts of the given nodes.
func (h *hostNames) learn(nodes ...slot.Node) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, n := range nodes {
		h.at[n.Addr()] = h.hosts.Of(n, h.asked)
	}
}

// reach returns the address to which this program must connect, given an
// address that a node announces. It is the value of Options.Reach.
func (h *hostNames) reach(addr string) string {
	if h.next != nil {
		if at := h.next(addr); at != addr { // the user has given a rule for this address
			return at
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if at, known := h.at[addr]; known {
		addr = at
	}
	if h.next != nil {
		return h.next(addr)
	}
	return addr
}

// ReachedBy returns options with which all nodes in a view can be reached. They
// use the hosts that the cluster prefers, or other hosts that answer. The
// parameter asked holds the node that returned the view, and host is that
// node's host.
func (o Options) ReachedBy(ctx context.Context, asked *Nodes, view clusternodes.View, host string) Options {
	all := view.Servers()
	hosts := asked.Reader(0).Hosts(ctx, all, host, o.Reach)
	if hosts == endpoint.Addresses {
		return o
	}
	o.names = &hostNames{hosts: hosts, asked: host, next: o.Reach, at: map[string]string{}}
	o.names.learn(all...)
	o.Reach = o.names.reach
	return o
}
