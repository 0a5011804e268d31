package keycopy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/product"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/redis/walk"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// replyTimeout is the longest wait for a reply. It is generous because replies
// with large values are slow.
const replyTimeout = 2 * time.Minute

// link is a connection that sends commands in pipelines. Only one goroutine may
// use it at a time.
type link struct {
	*nodes.Conn
	addr      string
	announced string          // address that the cluster announces
	ctx       context.Context // context of the copy; canceling it aborts blocked reads
	out       []byte          // commands to send
	rooms     *replyRooms
	values    walk.Window

	// sizeless is true if the server does not report the sizes of its
	// values.
	sizeless    bool
	hasFieldTTL bool // the server has answered FIELDTTL
	noFieldTTL  bool // the server does not have that command
	noMemberTTL bool // the server does not have SPEXPIRETIME
}

// dial connects to a server and logs in. announced is the server's address as
// the cluster announces it.
func dial(ctx context.Context, access targets.Access, announced string) (*link, error) {
	conn, err := nodes.Connect(ctx, access, announced)
	if err != nil {
		return nil, err
	}
	conn.ReadTimeout, conn.WriteLimit = replyTimeout, replyTimeout
	l := &link{Conn: conn, addr: access.Dial(announced), announced: announced}
	l.use(ctx)
	return l, nil
}

// use makes the connection close when ctx ends.
func (l *link) use(ctx context.Context) {
	l.ctx = ctx
	l.Bind(ctx)
}

// queue adds a command to those that send will write.
func (l *link) queue(words ...[]byte) { l.out = resp.AppendCommand(l.out, words...) }

// send sends the commands in l.out.
func (l *link) send() error {
	err := l.Send(l.out)
	l.out = l.out[:0]
	if cap(l.out) > keptBytes {
		l.out = nil
	}
	return l.withAddr(err)
}

// keptBytes is the largest buffer that is kept for later use.
const keptBytes = 8 << 20

// withAddr prefixes err with the server's address. If the copy was canceled, it
// returns the cause of the cancellation instead.
func (l *link) withAddr(err error) error {
	switch {
	case err == nil:
		return nil
	case l.ctx.Err() != nil:
		return context.Cause(l.ctx)
	}
	return fmt.Errorf("node %s: %w", l.addr, err)
}

// serverError is an error reply of a server.
type serverError string

func (e serverError) Error() string { return string(e) }

// ask sends one command and returns the reply. An error reply is returned as an
// error. The reply is valid until the next call.
func (l *link) ask(args ...string) (resp.Reply, error) {
	reply, err := l.Ask(args...)
	if err == nil && reply.IsError() {
		err = fmt.Errorf("%s: %w", args[0], serverError(reply.Text))
	}
	return reply, l.withAddr(err)
}

// next returns the next complete reply. It is valid until the next call.
func (l *link) next() (resp.Reply, error) {
	reply, err := l.Next()
	if reply.Kind == resp.Bulk || reply.Kind == resp.Null {
		l.values.Saw(len(reply.Raw))
	}
	return reply, l.withAddr(err)
}

// route holds the owner of each slot of the source or target, and connections
// to the nodes.
type route struct {
	side   string // "source" or "target"
	all    *nodes.Nodes
	access targets.Access
	now    atomic.Pointer[slot.Topology]
	rooms  *replyRooms

	// replicas holds the addresses of replicas that are read because their
	// primaries do not answer. An address is added before the replica is
	// read.
	replicas map[string]bool
	// unowned holds the slots that had no owner when the reading of the source
	// began. Nodes may list keys of them, but do not serve these.
	unowned SlotSet

	product   product.Product // of the first node that answered
	hasCopies atomic.Bool     // nodes may list keys that others serve, and it is certain which: see isCopy
	cut       shortenedTTLs   // of a target whose product has a MaxTTL

	relative  atomic.Bool  // a server refuses PEXPIRETIME, but accepts PTTL
	deletions atomic.Int64 // the number of DEL commands that askEach has run

	mu   sync.Mutex
	idle map[string][]*link // unused connections, by address
}

func newRoute(ctx context.Context, all *nodes.Nodes, side string) (*route, error) {
	r := &route{side: side, all: all, access: all.Access(), rooms: new(replyRooms), replicas: map[string]bool{}, idle: map[string][]*link{}}
	info, _ := all.AnyInfo(ctx, "server") // without INFO, the nodes count as Redis
	r.product = info.Traits()
	if r.product.DflyCluster {
		all.FollowTakeovers()
	}
	return r, r.refresh(ctx)
}

// refresh reads the owners of the slots again.
func (r *route) refresh(ctx context.Context) error {
	t, err := r.readOwners(ctx)
	if err != nil {
		return fmt.Errorf("read the owners of the %s's slots: %w", r.side, err)
	}
	r.now.Store(t)
	return nil
}

// link returns a connection to a node. The caller must return it with r.done.
func (r *route) link(ctx context.Context, addr string) (*link, error) {
	r.mu.Lock()
	idle := r.idle[addr]
	if len(idle) == 0 {
		r.mu.Unlock()
		return r.dial(ctx, addr)
	}
	l := idle[len(idle)-1]
	r.idle[addr] = idle[:len(idle)-1]
	r.mu.Unlock()
	l.use(ctx)
	return l, nil
}

// dial connects to a server and sends CLIENT NO-TOUCH. Otherwise a server that
// evicts keys would treat all copied keys as recently used, and evict other
// keys first.
func (r *route) dial(ctx context.Context, addr string) (*link, error) {
	l, err := dial(ctx, r.access, addr)
	if err != nil {
		return nil, err
	}
	l.rooms = r.rooms
	var refused serverError // old servers refuse the command; warnAboutEviction tells the user
	if _, err = l.ask("CLIENT", "NO-TOUCH", "ON"); errors.As(err, &refused) {
		err = nil
	}
	if err == nil && r.replicas[addr] {
		_, err = l.ask("READONLY")
	}
	if err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

// done takes a connection back for later use. After an error, it closes the
// connection.
func (r *route) done(l *link, err error) {
	kept := l.Unbind() && err == nil
	r.mu.Lock()
	defer r.mu.Unlock()
	if !kept {
		l.Close()
		for _, other := range r.idle[l.announced] { // the server may have restarted, so the other connections have probably failed too
			other.Close()
		}
		delete(r.idle, l.announced)
		return
	}
	r.idle[l.announced] = append(r.idle[l.announced], l)
}

// close closes the unused connections.
func (r *route) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, links := range r.idle {
		for _, l := range links {
			l.Close()
		}
	}
	clear(r.idle)
}

func (r *route) nodes() []slot.Node { return r.now.Load().Nodes }

// owner returns the index of the node that owns a key's slot.
func (r *route) owner(ctx context.Context, key []byte) (int, error) {
	s := slot.Of(key)
	if node := r.now.Load().Owner(s); node != slot.NoOwner {
		return node, nil
	}
	if err := r.refresh(ctx); err != nil {
		return 0, err
	}
	if node := r.now.Load().Owner(s); node != slot.NoOwner {
		return node, nil
	}
	return 0, fmt.Errorf("key %.200q of the %s: %w, %d", key, r.side, errUnowned, s)
}

// askEach sends a command for each key to the key's owner, and returns the
// replies, which must be integers.
func (r *route) askEach(ctx context.Context, word []byte, keys [][]byte) ([]int64, error) {
	byNode := map[int][]int{}
	for n, key := range keys {
		node, err := r.owner(ctx, key)
		if err != nil {
			return nil, err
		}
		byNode[node] = append(byNode[node], n)
	}
	numbers := make([]int64, len(keys))
	for node, which := range byNode {
		if err := r.askNode(ctx, r.nodes()[node].Addr(), word, keys, which, numbers); err != nil {
			return nil, err
		}
	}
	if bytes.Equal(word, wordDelete) {
		r.deletions.Add(int64(len(keys)))
	}
	return numbers, nil
}

// askNode does the work of askEach for the keys with the indexes in which.
func (r *route) askNode(ctx context.Context, addr string, word []byte, keys [][]byte, which []int, numbers []int64) (err error) {
	l, err := r.link(ctx, addr)
	if err != nil {
		return err
	}
	defer func() { r.done(l, err) }()
	redirecting := newRedirectingClient(ctx, r)
	defer redirecting.close()
	for _, n := range which {
		l.queue(word, keys[n])
	}
	if err := l.send(); err != nil {
		return err
	}
	for _, n := range which {
		reply, err := l.next()
		if err == nil && redirects(reply) {
			reply, err = redirecting.ask(keys[n], word, keys[n])
		}
		if err != nil {
			return err
		}
		if numbers[n], err = strconv.ParseInt(string(reply.Text), 10, 64); err != nil {
			return l.withAddr(fmt.Errorf("%s: %w", word, serverError(reply.Text)))
		}
	}
	return nil
}
