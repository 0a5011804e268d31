// Package goredis is a driver that sends a load through the client library
// go-redis. It shows the latencies that an application would see, including the
// library's overhead. It is therefore only for comparison; targets/wire is the
// driver for measurements.
//
// go-redis keeps its defaults, except for what Options sets (client.go). It
// therefore has a pool of its own size, dials several times, and repeats a
// command whose connection was lost, although the server may have run it. Only
// the pace of its new connections is the driver's (clients.Pace). A program that
// imports this package may choose a newer go-redis, so the driver passes only plain
// arguments, and observes only through the hooks and the metrics recorder.
//
// Both drivers treat loads, timestamps, outcomes and error classes in the same
// way. After a load ends, both wait for outstanding replies; this wait is
// called the drain. This driver differs from wire as follows:
//   - Each logical client is a goroutine. All of them share one go-redis client.
//   - In an open loop, a free logical client takes the next due request, whichever
//     node it goes to. In wire, a free connection to that node takes it. If no
//     client is free when a request is due, the request is made later.
//   - Ready is the due time plus the driver's own delay. If no client was free at
//     the due time, the delay counts from the time at which one became free. As
//     in wire, the wait for a free client is part of the system's response time.
//   - Taken is the time at which go-redis was called, and Written the time at
//     which it last had a connection to write the command to (writes.go).
//     FirstByte is unknown and always 0. BytesIn is the size of the reply's
//     content, without the protocol.
//   - go-redis itself follows redirects. The driver counts them with a hook.
//   - In a cluster, go-redis splits a pipeline by node and sends the parts at
//     the same time. All requests in a pipeline end when the last one does.
//   - The CPU time and busy share of a worker are unknown.
package goredis

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// MaxConnections is the maximum number of connections that a load may use.
const MaxConnections = 1 << 16

// Options configures the driver. The zero value is ready to use.
type Options struct {
	Timeout   time.Duration // longest call of go-redis, with all its attempts; 0 means go-redis's own limits
	GoneAfter time.Duration // a phase ends if no node is reachable for this long; 0 means targets.DefaultGoneAfter
	// TimedGoneAfter replaces GoneAfter, if it is longer, in a phase with a fixed length.
	TimedGoneAfter time.Duration
	Protocol       int            // RESP version, 2 or 3; 0 means go-redis's default
	Library        map[string]any // values for the fields of redis.Options or redis.ClusterOptions, by name
	// Unpipelined says that the measured load needs no connection of go-redis's pool for pipelines. A
	// phase that does, such as the preload, then gets a client of its own, so that the two pools never add up.
	Unpipelined bool
}

// Driver sends loads through go-redis.
type Driver struct {
	options   Options
	access    targets.Access
	addrs     []string // addresses of the target's nodes in the order of the topology
	recorders []recorder

	running sync.Mutex // held during a phase; guards the fields below
	closed  bool
	// client is a redis.UniversalClient, or nil after a phase whose last requests were
	// abandoned. With that type, every importer of this package would compile slowly.
	client io.Closer
	caches bool // whether the client answers reads from a cache of its own

	seenMu sync.Mutex // guards the fields below
	seen   []string   // addresses by index: first addrs, then nodes discovered through redirects
	// names maps other addresses of the target's own nodes to the nodes'
	// indices.
	names map[string]int16

	quotes targets.Quotes
}

var (
	_ targets.LibraryReporter = (*Driver)(nil)
	_ targets.NodeNamer       = (*Driver)(nil)
	_ targets.Quoter          = (*Driver)(nil)
)

// New returns a driver for a target with the given topology. The target is
// treated as a standalone server if the topology is nil or access.Cluster is
// false. New opens no connection. It returns an *OptionError if go-redis cannot
// be given one of o.Library.
func New(access targets.Access, topology *slot.Topology, o Options) (*Driver, error) {
	if o.Timeout < 0 || o.GoneAfter < 0 {
		return nil, errors.New("go-redis: a time limit is negative")
	}
	redisclient.Silence()
	o.GoneAfter = cmp.Or(o.GoneAfter, targets.DefaultGoneAfter)
	d := &Driver{options: o, access: access, addrs: access.Addrs}
	if topology != nil && len(topology.Nodes) > 0 {
		d.addrs = nil
		d.names = make(map[string]int16)
		for i, node := range topology.Nodes {
			names := node.Names()
			d.addrs = append(d.addrs, names[0])
			for _, name := range names[1:] {
				d.names[name] = int16(i)
			}
		}
	}
	switch {
	case len(d.addrs) == 0:
		return nil, errors.New("go-redis: no address to connect to")
	case len(d.addrs) > targets.MaxNodes:
		return nil, fmt.Errorf("go-redis: %d nodes: at most %d", len(d.addrs), targets.MaxNodes)
	case topology != nil && access.Cluster && topology.Count() != slot.DefaultCount:
		return nil, fmt.Errorf("go-redis: it supports only %d slots, and the system has %d", slot.DefaultCount, topology.Count())
	}
	d.seen = append(d.seen, d.addrs...)
	d.recorders = make([]recorder, runtime.GOMAXPROCS(0))
	if err := d.open(); err != nil {
		return nil, err
	}
	return d, nil
}

// Library returns the version of go-redis. It runs within this process, so its
// CPU time is unknown.
func (d *Driver) Library() targets.Library {
	return targets.Library{
		Name:    "go-redis",
		Version: "go-redis " + redis.Version(),
		Runtime: "Go " + strings.TrimPrefix(runtime.Version(), "go"),
	}
}

// Workers returns the number of workers that record outcomes.
func (d *Driver) Workers() int { return len(d.recorders) }

// Nodes returns the addresses of the nodes; request.Outcome.Node is an index in
// this list. It begins with the target's own nodes, in the order of the
// topology. Nodes discovered through redirects follow.
func (d *Driver) Nodes() []string {
	d.seenMu.Lock()
	defer d.seenMu.Unlock()
	return append([]string(nil), d.seen...)
}

// Quotes returns the first error reply of each class.
func (d *Driver) Quotes() map[string]string { return d.quotes.All() }

// index returns the index of the node with an address. If the node is new,
// index adds it, or returns -1 if there are too many nodes.
func (d *Driver) index(addr string) int16 {
	d.seenMu.Lock()
	defer d.seenMu.Unlock()
	if i := slices.Index(d.seen, addr); i >= 0 {
		return int16(i)
	}
	if i, known := d.names[addr]; known {
		return i
	}
	if len(d.seen) >= targets.MaxNodes {
		return -1
	}
	d.seen = append(d.seen, addr)
	return int16(len(d.seen) - 1)
}

// Close closes the connections. It waits for a running phase to end.
func (d *Driver) Close() error {
	d.running.Lock()
	defer d.running.Unlock()
	d.closed = true
	return d.drop()
}

// drop closes the client, if there is one. The caller must hold d.running.
func (d *Driver) drop() error {
	if d.client == nil {
		return nil
	}
	err := d.client.Close()
	d.client = nil
	return err
}

// recorder passes outcomes to the sink under the number of one worker. Several
// logical clients share a recorder.
type recorder struct {
	sync.Mutex
	_ [48]byte // keeps each recorder on its own cache line
}
