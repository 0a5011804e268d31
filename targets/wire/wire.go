package wire

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// The defaults of Options, and the limits of a driver.
const (
	DefaultQueueBytes = 512 << 20

	MaxThreads = 1024
	MaxHops    = 5 // largest number of redirects that a request follows

	// TryAgainDelay is the delay before a request is sent again after
	// TRYAGAIN.
	TryAgainDelay = 2 * time.Millisecond
	// NodeFailAfter is how long a node may be unreachable before the requests for
	// it fail.
	NodeFailAfter = time.Second
	// SpinNanos is how long before a request is due a worker with Options.Spin
	// stops sleeping. A timer could wake it about this much too late.
	SpinNanos = 60_000

	firstBackoffNanos = 1_000_000  // delay between the second and the third attempt to reach a node
	maxBackoffNanos   = 50_000_000 // longest delay between later attempts; a new owner of the node's slots is found with at most this delay
	maxCheckNanos     = 50_000_000 // longest interval between two checks for timeouts
	gatherBytes       = 128 << 10  // most bytes that are copied for one write
	spareBytes        = 256 << 20  // largest total size of the unused buffers that a worker keeps
	issueBatch        = 1024       // largest number of overdue requests that are made before the sockets are read
)

// Options configures a driver. The zero value is valid.
type Options struct {
	Threads        int           // number of workers, each a thread with its own event loop; 0: 1
	CPUs           []int         // worker i is pinned to CPUs[i%len(CPUs)]; nil: not pinned
	Spin           bool          // workers do not sleep in the last SpinNanos before a due time; each needs a free CPU
	Timeout        time.Duration // longest wait for the reply to a written request; 0: targets.DefaultTimeout
	ConnectTimeout time.Duration // timeout for opening a connection, including its first commands; 0: targets.DefaultConnectTimeout
	GoneAfter      time.Duration // the phase ends if no node can be reached for this long; 0: targets.DefaultGoneAfter
	// TimedGoneAfter replaces GoneAfter, if it is longer, in a phase with a fixed length.
	TimedGoneAfter time.Duration
	QueueBytes     int64 // memory limit for requests that are due but not written; 0: DefaultQueueBytes
	Protocol       int   // 3: RESP3, with HELLO 3 on every connection; 0 or 2: RESP2
	Portable       bool  // use two goroutines for each connection instead of epoll; always the case on systems other than Linux
}

// Validate returns an error that lists all invalid options.
func (o Options) Validate() error {
	var errs []error
	if o.Threads < 0 || o.Threads > MaxThreads {
		errs = append(errs, fmt.Errorf("%d threads: must be 1 to %d", o.Threads, MaxThreads))
	}
	for _, cpu := range o.CPUs {
		if cpu < 0 {
			errs = append(errs, fmt.Errorf("CPU %d: must not be negative", cpu))
		}
	}
	if o.Timeout < 0 || o.ConnectTimeout < 0 || o.GoneAfter < 0 {
		errs = append(errs, errors.New("a time limit is negative"))
	}
	if o.QueueBytes < 0 {
		errs = append(errs, fmt.Errorf("queue size of %d bytes: must not be negative", o.QueueBytes))
	}
	if o.Protocol != 0 && o.Protocol != 2 && o.Protocol != 3 {
		errs = append(errs, fmt.Errorf("protocol %d: must be 2 or 3", o.Protocol))
	}
	return errors.Join(errs...)
}

func (o Options) withDefaults() Options {
	o.Threads = max(o.Threads, 1)
	o.Timeout = cmp.Or(o.Timeout, targets.DefaultTimeout)
	o.ConnectTimeout = cmp.Or(o.ConnectTimeout, targets.DefaultConnectTimeout)
	o.GoneAfter = cmp.Or(o.GoneAfter, targets.DefaultGoneAfter)
	o.QueueBytes = cmp.Or(o.QueueBytes, DefaultQueueBytes)
	return o
}

// target describes the nodes that a driver connects to.
type target struct {
	addrs      []string
	names      map[string]int32 // other names of these nodes
	reach      func(addr string) string
	topology   *slot.Topology // nil: standalone
	primary    func() string  // for a single server: returns the current primary; nil: it never changes
	readOnly   bool           // connections may read from replicas
	readers    [][]int16      // by owner: the nodes that answer reads of its slots; nil: the owner
	connection endpoint.Connection
	roster     *nodeidentity.Roster // nil: connections prove nothing
}

// checkTarget checks access and topology, and returns the target that they
// describe. Without a cluster, the target is a single server with all slots.
func checkTarget(access targets.Access, topology *slot.Topology, o Options) (target, error) {
	t := target{
		connection: access.Connection(),
		primary:    access.Primary, reach: access.Dial, roster: access.Roster,
	}
	switch {
	case access.Cluster && (topology == nil || topology.Count() == 0):
		return target{}, errors.New("wire: a cluster needs a topology")
	case topology != nil && len(topology.Nodes) > 0:
		t.names = make(map[string]int32)
		for i, node := range topology.Nodes {
			names := node.Names()
			t.addrs = append(t.addrs, names[0])
			for _, name := range names[1:] {
				t.names[name] = int32(i)
			}
		}
		if access.Cluster {
			t.topology = topology.Clone()
		}
	case len(access.Addrs) > 0:
		t.addrs = access.Addrs[:1]
	default:
		return target{}, errors.New("wire: no address to connect to")
	}
	if access.Reads != nil && access.Cluster {
		if err := t.addReplicas(access.Reads); err != nil {
			return target{}, err
		}
	}
	if len(t.addrs) > targets.MaxNodes {
		return target{}, fmt.Errorf("wire: %d nodes: at most %d", len(t.addrs), targets.MaxNodes)
	}
	if t.topology != nil {
		if err := t.topology.Count().Validate(); err != nil {
			return target{}, fmt.Errorf("wire: %w", err)
		}
	}
	return t, nil
}
