// Package library is a driver that sends a load through client libraries of any
// language, to show the latencies that an application would see. It runs small
// programs that call the library; these programs are also called drivers. It
// exchanges messages with them over their standard input and output
// (protocol.go):
//
//	loadgen ──settings, requests──▶ driver ──▶ client library ──▶ cluster
//	        ◀──greeting, answers───
//
// This package makes every decision. It gives a driver a request when the
// request is due and a client is free, and the driver calls the library at
// once. Drivers therefore need no phases or rates. Several processes share one
// load, since many languages use only one thread. The drivers take their
// timestamps from a monotonic clock, which is compared with ours at the start.
//
// The run ends if a driver exits, hangs, or reports impossible answers or
// timestamps: every later phase then fails with the same error. All drivers end
// with this process (see targets/launch).
//
// The package differs from targets/wire as follows:
//   - One thread exchanges messages with all drivers and records all outcomes.
//   - Libraries do not report which node answered. A request is attributed to the node
//     that owned its slot before the run.
//   - A library may repeat requests, even some that the server may have run.
//   - Transactions are not supported.
package library

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// The limits of the driver.
const (
	MaxProcesses = 64
	MaxClients   = 1 << 16 // per process

	startLimit  = 30 * time.Second       // how long a driver may take to start and connect
	hangLimit   = 5 * time.Second        // timeout for a liveness probe (an empty request); a busy driver is probed after hangLimit/5 of silence
	stuckFactor = 12                     // a driver that answers only probes for stuckFactor*hangLimit is unusable
	starvedWait = 500 * time.Microsecond // polling interval while the sources have no request ready
	tick        = 100 * time.Millisecond // how long one iteration of the event loop waits at most
)

// Options configures the driver.
type Options struct {
	Name      string   // name for messages, such as "redis-py"
	Command   []string // command line of a driver
	Dir       string   // working folder of the drivers
	CPUs      []int    // CPUs that the drivers may run on; nil means any
	Processes int      // number of drivers
	Clients   int      // maximum number of concurrent requests across all drivers
	Settings  Settings // first message to the drivers; New sets Clients and Version
	GoneAfter time.Duration
	// TimedGoneAfter replaces GoneAfter, if it is longer, in a phase with a fixed length.
	TimedGoneAfter time.Duration
	// Filler, if not nil, is another driver. It sends the loads whose only
	// purpose is to write keys.
	Filler request.Driver

	hangs time.Duration // replaces hangLimit in tests
}

// Driver sends loads through client libraries.
type Driver struct {
	options  Options
	nodes    []string
	topology *slot.Topology

	running   sync.Mutex // held during a phase; guards the fields below
	closed    bool
	processes []*process
	greeting  Greeting
	used      []time.Duration // CPU time of the drivers that have ended, by index in processes
	fault     error           // the reason why no more loads can be sent, or nil

	quotes targets.Quotes
}

var (
	_ targets.LibraryReporter = (*Driver)(nil)
	_ targets.NodeNamer       = (*Driver)(nil)
	_ targets.Quoter          = (*Driver)(nil)
	_ targets.FaultReporter   = (*Driver)(nil)
)

// New starts the drivers for a target with the given topology, and waits until
// they are connected.
func New(topology *slot.Topology, o Options) (*Driver, error) {
	switch {
	case len(o.Command) == 0 || len(o.Settings.Addrs) == 0:
		return nil, errors.New("a driver needs a program and an address to connect to")
	case o.Processes < 1 || o.Processes > MaxProcesses:
		return nil, fmt.Errorf("%d processes of a driver: want 1 to %d", o.Processes, MaxProcesses)
	case o.Clients < 1 || (o.Clients+o.Processes-1)/o.Processes > MaxClients:
		return nil, fmt.Errorf("%d clients in %d driver processes: want 1 to %d per process", o.Clients, o.Processes, MaxClients)
	}
	o.hangs, o.GoneAfter = cmp.Or(o.hangs, hangLimit), cmp.Or(o.GoneAfter, targets.DefaultGoneAfter)
	o.Processes = min(o.Processes, o.Clients)
	d := &Driver{options: o, topology: topology, nodes: o.Settings.Addrs}
	if topology != nil && len(topology.Nodes) > 0 {
		d.nodes = lists.Map(topology.Nodes, slot.Node.Addr)
	}
	d.processes, d.used = make([]*process, o.Processes), make([]time.Duration, o.Processes)
	if err := d.start(); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	return d, nil
}

// start starts all drivers that are not running. They start in parallel.
func (d *Driver) start() error {
	var starting sync.WaitGroup
	errs := make([]error, len(d.processes))
	for i, p := range d.processes {
		if p == nil {
			starting.Go(func() { d.processes[i], errs[i] = startProcess(&d.options, d.clientsOf(i)) })
		}
	}
	starting.Wait()
	return cmp.Or(errs...) // the first error is enough: the others have the same cause
}

// clientsOf returns the number of clients of one driver.
func (d *Driver) clientsOf(i int) int {
	n := d.options.Clients / len(d.processes)
	if i < d.options.Clients%len(d.processes) {
		n++
	}
	return n
}

// Workers returns 1: one thread records all outcomes.
func (d *Driver) Workers() int { return 1 }

// Nodes returns the addresses of the nodes before the run.
func (d *Driver) Nodes() []string { return d.nodes }

// Quotes returns the first error text of each class.
func (d *Driver) Quotes() map[string]string { return d.quotes.All() }

// Fault returns the reason why the drivers can send no more loads, or nil.
func (d *Driver) Fault() error {
	d.running.Lock()
	defer d.running.Unlock()
	return d.fault
}

// Library returns the name and version of the library, and the CPU time that
// its processes have used so far.
func (d *Driver) Library() targets.Library {
	d.running.Lock()
	defer d.running.Unlock()
	about := targets.Library{Name: d.options.Name}
	for i, p := range d.processes {
		cpu := d.used[i]
		if p != nil {
			d.greeting = p.greeting
			if now := p.cpu(); now < 0 {
				cpu = -1
			} else {
				cpu += now
			}
		}
		about.CPU = append(about.CPU, cpu)
	}
	about.Version, about.Runtime = d.greeting.Library, d.greeting.Runtime
	return about
}

// Close stops the drivers. It waits for a running phase to end.
func (d *Driver) Close() error {
	d.running.Lock()
	defer d.running.Unlock()
	d.closed = true
	var errs []error
	for i, p := range d.processes {
		if p != nil {
			errs = append(errs, p.close())
			d.processes[i] = nil
		}
	}
	if d.options.Filler != nil {
		errs = append(errs, d.options.Filler.Close())
	}
	return errors.Join(errs...)
}

// node returns the index of the node that owned a slot before the run.
func (d *Driver) node(s slot.Slot) int16 {
	if d.topology == nil || !d.options.Settings.Cluster || int(s) >= int(d.topology.Count()) {
		return 0
	}
	return int16(d.topology.Owner(s))
}

// reachable checks that some node accepts a connection or, if all is true, that
// every node does. On failure it returns the error of the last attempt.
func (d *Driver) reachable(all bool) (err error) {
	for _, addr := range d.nodes {
		addr = cmp.Or(d.options.Settings.Map[addr], addr)
		var conn net.Conn
		if conn, err = net.DialTimeout("tcp", addr, targets.DefaultConnectTimeout); err == nil {
			conn.Close()
		}
		if (err == nil) != all {
			break
		}
	}
	return err
}
