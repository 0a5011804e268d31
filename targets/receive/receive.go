// Package receive receives messages: it subscribes to channels, and reads
// streams as consumer groups do. It uses its own connections, separate from
// those that send the load. It reports each message with the time at which it
// was read. When a channel or stream moves to another node, its receivers
// follow it. The package does not evaluate what it receives.
//
// A subscriber has one connection to each node that serves one of its channels.
// A consumer has one connection for each slot that holds one of its streams,
// because all keys of a blocking read must be in the same slot. Each connection
// has its own goroutine.
package receive

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/clients"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// Limits for the receivers.
const (
	OpenTimeout = 30 * time.Second // longest wait until all receivers are subscribed or reading
	retryAfter  = 50 * time.Millisecond
	writeLimit  = 5 * time.Second // time limit for writing a command
	startBuffer = 4 << 10         // initial size of a buffer in bytes; it grows with the messages
)

// Counts holds the counters of one receiver group, apart from message
// statistics.
type Counts struct {
	Connections int64 // number of open connections
	Reconnects  int64 // number of connections that had to be opened again
	Moved       int64 // number of times that a channel or stream moved to another node
	Errors      int64 // number of error replies
	Acked       int64 // number of entries that the servers confirmed as acknowledged
}

// Since returns the difference between these counts and earlier ones.
// Connections is not a difference, but the current number.
func (c Counts) Since(before Counts) Counts {
	return Counts{
		Connections: c.Connections, Reconnects: c.Reconnects - before.Reconnects, Moved: c.Moved - before.Moved,
		Errors: c.Errors - before.Errors, Acked: c.Acked - before.Acked,
	}
}

// Receivers is the set of all subscribers and consumers of a load.
type Receivers struct {
	access   targets.Access
	addrs    []string
	topology *slot.Topology // nil for a single server
	sink     request.Receipts
	ctx      context.Context // ends when Close is called; the context passed to Open may end earlier
	end      context.CancelFunc
	reading  sync.WaitGroup
	counts   []counts
	unacked  atomic.Int64  // number of entries that were read, but whose acknowledgement is not confirmed yet
	waiting  atomic.Int64  // number of channels and consumers that are not subscribed or reading yet
	ready    chan struct{} // closed when waiting is 0
	failed   chan error    // receives the first error that occurs before ready is closed

	mu    sync.Mutex
	term  context.Context          // ends when another server becomes the primary, which closes all connections
	paces map[string]*clients.Pace // by address
}

// counts holds the live, atomic counters behind Counts.
type counts struct{ connections, reconnects, moved, errors, acked atomic.Int64 }

// Open starts all receivers, and returns when all of them are subscribed or
// reading. No message that is sent later is missed. With each message, the sink
// gets the index, in receptions, of the group that received it. If a server
// cannot be reached or refuses a receiver, Open stops all receivers and returns
// an error.
func Open(ctx context.Context, access targets.Access, t *slot.Topology, receptions []request.Reception, sink request.Receipts) (*Receivers, error) {
	r := &Receivers{
		access: access, sink: sink, paces: map[string]*clients.Pace{}, counts: make([]counts, len(receptions)),
		ready: make(chan struct{}), failed: make(chan error, 1),
	}
	r.addrs = lists.Map(t.Nodes, slot.Node.Addr)
	if access.Cluster {
		r.topology = t.Clone()
	}
	r.ctx, r.end = context.WithCancel(context.WithoutCancel(ctx))
	r.term = r.ctx
	if access.Primary != nil {
		r.followPrimary()
	}
	r.waiting.Store(1) // one more than the receivers, so that ready stays open until all have been started
	for i := range receptions {
		r.begin(i, &receptions[i])
	}
	r.markListening()
	var err error
	select {
	case <-r.ready:
		return r, nil
	case err = <-r.failed:
	case <-ctx.Done():
		err = context.Cause(ctx)
	case <-time.After(OpenTimeout):
		err = fmt.Errorf("%d channels or consumers were not ready to receive within %s", r.waiting.Load(), OpenTimeout)
	}
	r.Close()
	return nil, err
}

// begin starts the receivers of one group.
func (r *Receivers) begin(number int, in *request.Reception) {
	for i, keys := range in.Receivers {
		if in.Command == request.ReadGroup {
			for _, streams := range r.bySlot(keys) {
				r.waiting.Add(1)
				c := &consumer{all: r, number: number, in: in, name: fmt.Sprintf("c%d", i), streams: streams, addr: r.owner(streams[0])}
				r.reading.Go(c.run)
			}
			continue
		}
		r.waiting.Add(int64(len(keys)))
		s := &subscriber{all: r, number: number, command: in.Command, links: map[string]*link{}, known: map[string]bool{}}
		for _, channel := range keys {
			addr := r.addrs[i%len(r.addrs)]
			if !in.AnyNode {
				addr = r.owner(channel)
			}
			s.subscribe(channel, addr)
		}
	}
}

// bySlot groups keys by slot. For a single server, all keys are in one group.
func (r *Receivers) bySlot(keys []string) [][]string {
	if r.topology == nil {
		return [][]string{keys}
	}
	at := map[slot.Slot]int{}
	var parts [][]string
	for _, key := range keys {
		s := slot.Of([]byte(key))
		if _, known := at[s]; !known {
			at[s] = len(parts)
			parts = append(parts, nil)
		}
		parts[at[s]] = append(parts[at[s]], key)
	}
	return parts
}

// owner returns the address of the node that owned a key's slot when the
// receivers were opened.
func (r *Receivers) owner(key string) string {
	if r.topology != nil {
		if owner := r.topology.Owner(slot.Of([]byte(key)) % slot.Slot(r.topology.Count())); owner >= 0 {
			return r.addrs[owner]
		}
	}
	return r.addrs[0]
}

// next returns the address to try next if the node at addr does not answer.
func (r *Receivers) next(addr string) string {
	return r.addrs[(slices.Index(r.addrs, addr)+1)%len(r.addrs)]
}

// markListening records that one more receiver is subscribed or reading.
func (r *Receivers) markListening() {
	if r.waiting.Add(-1) == 0 {
		close(r.ready)
	}
}

// failOpen makes Open return err, if Open is still waiting.
func (r *Receivers) failOpen(err error) {
	select {
	case <-r.ready:
	default:
		select {
		case r.failed <- err:
		default: // Open already returns an earlier error
		}
	}
}

// pause waits a short time before another attempt. It returns false if the
// Receivers are closed.
func (r *Receivers) pause() bool { return await.Pause(r.ctx, retryAfter) == nil }

// followPrimary closes all connections when another server becomes the primary.
// The old primary would keep them open, but send no more messages.
func (r *Receivers) followPrimary() {
	current := r.access.Primary()
	term, end := context.WithCancel(r.ctx)
	r.term = term
	r.reading.Go(func() {
		defer func() { end() }()
		for r.pause() {
			if now := r.access.Primary(); now != current {
				r.mu.Lock()
				end()
				current = now
				r.term, end = context.WithCancel(r.ctx)
				r.mu.Unlock()
			}
		}
	})
}

// primaryContext returns a context that ends when another server becomes the
// primary.
func (r *Receivers) primaryContext() context.Context {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.term
}

// Counts returns the current counts of each group of receivers.
func (r *Receivers) Counts() []Counts {
	all := make([]Counts, len(r.counts))
	for i := range r.counts {
		c := &r.counts[i]
		all[i] = Counts{c.connections.Load(), c.reconnects.Load(), c.moved.Load(), c.errors.Load(), c.acked.Load()}
	}
	return all
}

// Unacknowledged returns the number of entries that consumers have read, but
// whose acknowledgement is not confirmed yet. Counts does not include them.
func (r *Receivers) Unacknowledged() int64 { return r.unacked.Load() }

// Close closes all connections and waits for their goroutines.
func (r *Receivers) Close() {
	r.end()
	r.reading.Wait()
}

// Links returns the number of connections that the given groups of receivers
// need. It opens none.
func Links(t *slot.Topology, isCluster bool, receptions []request.Reception) int {
	r := &Receivers{}
	if isCluster {
		r.topology = t
	}
	links := 0
	for i := range receptions {
		in := &receptions[i]
		for _, keys := range in.Receivers {
			switch {
			case in.AnyNode || !isCluster:
				links++
			case in.Command == request.ReadGroup:
				links += len(r.bySlot(keys))
			default:
				links += min(len(keys), len(t.Nodes))
			}
		}
	}
	return links
}

// errNotRESP means that a reply has the wrong shape for its command.
var errNotRESP = errors.New("unexpected reply to the command")

// messageConn is a connection on which messages arrive.
type messageConn struct {
	*nodes.Conn
	arrivals *timedConn
}

// dial opens a connection and authenticates. Receivers.Close also closes this
// connection.
func (r *Receivers) dial(addr string) (*messageConn, error) {
	term := r.primaryContext()
	if r.access.Primary != nil {
		addr = r.access.Primary()
	}
	conn, err := clients.Open(r.ctx, r.paceOf(addr), func() (*nodes.Conn, error) { return nodes.Connect(r.ctx, r.access, addr) })
	if err != nil {
		return nil, err
	}
	replies := &conn.Conn
	timed := &timedConn{Conn: replies.Conn}
	replies.Conn, replies.ReadBytes = timed, startBuffer
	conn.WriteLimit = writeLimit
	conn.Bind(term)
	return &messageConn{Conn: conn, arrivals: timed}, nil
}

func (r *Receivers) paceOf(addr string) *clients.Pace {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.paces[addr] == nil {
		r.paces[addr] = clients.NewPace()
	}
	return r.paces[addr]
}

// timedConn records the time at which the last bytes were read.
type timedConn struct {
	net.Conn
	readAt time.Time
}

func (c *timedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.readAt = time.Now()
	return n, err
}
