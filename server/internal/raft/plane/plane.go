// Package plane runs the control plane of package raft in a server. It gives
// the step machine a clock, links to other nodes and a file. It applies the
// cluster's decisions to the node, and decides nothing itself. rest.go is the
// HTTP interface.
//
// Two goroutines do the work. One runs the machine (run.go). It must not wait
// for the node, because other nodes wait for the machine's messages. The other
// goroutine changes the node (act.go): its role, its topology and its lease.
package plane

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/ancestry"
	"slotbench/server/internal/bus"
	"slotbench/server/internal/raft"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// Config holds what a Plane needs to start.
type Config struct {
	Store store.Store
	File  *File // the Plane closes the file
	// Self is this node, with the addresses that others use. Its ID is used
	// only if the file contains none. A BusPort of 0 means the port at which
	// the bus listens. If Host is empty, the Plane uses the address at which
	// another node reaches this one.
	Self     raft.Node
	Port     int      // port for clients
	NewPort  bool     // the system has chosen Port, so no cluster expects a member there
	BusPort  int      // port of the cluster bus; 0: Port+10000 or, if that is not possible, any free port
	Bind     []string // addresses at which the bus listens, as in server.Config
	Source   net.Addr // local address of connections to other nodes; nil: the system chooses
	Join     string   // client address (host:port) of any member of the cluster to join; "": a new node starts its own cluster
	Settings Settings
	Node     Node
	Log      *slog.Logger
}

// Settings holds the parameters that may change while the node runs.
type Settings struct {
	raft.Settings
	topology.Manners
	FullCoverage bool // one failed primary stops the whole cluster
	NoFailover   bool // as a replica, this node takes over only on an admin command
}

// Node is the server to which the Plane belongs. Any goroutine may call the
// methods, but not while it holds the lock of a slot.
type Node interface {
	// NowMillis returns the Unix time in milliseconds.
	NowMillis() int64
	// Replication returns the node's replication offset. linked reports whether
	// the link to its primary is up. ageMillis is the time since the last data
	// from the primary.
	Replication() (offset int64, linked bool, ageMillis int64)
	// Data returns the position of the node's data, why it cannot write its files, and
	// its other problems. See raft.Copy.
	Data() (at ancestry.Position, unwritable string, warnings []string)
	// Follow makes the node a replica of the given primary. The zero Node makes
	// the node itself a primary. After Follow has returned, the node applies no
	// more changes from its former primary.
	Follow(primary slot.Node)
	// HoldWrites holds back clients' writes until the given Unix time; 0 releases
	// them. When it returns without an error, no write is running.
	HoldWrites(untilMillis int64) error
	// MoveSlots begins to move slots of this node to another node. The server
	// calls Plane.MoveEnded if the move ends without success.
	MoveSlots(name string, slots []slot.Range, target string)
	// Deliver sends a published message to the node's own subscribers.
	Deliver(channel, message []byte, shard bool)
	// Passwords returns the password that clients of this node must send, and
	// the password that this node sends to other nodes.
	Passwords() (own, others string)
	// Fail stops the node, because it cannot keep its promises to other nodes.
	Fail(err error)
}

// Plane is a node's control plane.
type Plane struct {
	*topology.Holder
	config    Config
	settings  atomic.Pointer[Settings]
	listeners []net.Listener
	links     *links
	sweeper   *store.Sweeper
	joins     bool      // the node began without a cluster, and is to join the one of Config.Join
	began     time.Time // the origin of the node's monotonic clock
	self      atomic.Pointer[raft.Node]

	ctx           context.Context
	end           context.CancelFunc
	running       sync.WaitGroup
	inbox         inbox
	machine       *raft.Machine                 // only the goroutine of p.run uses this and the next three fields
	hadAllSlots   bool                          // the node owned all slots before it asked to join a cluster
	withdrawnFrom string                        // address of the node whose cluster did not admit this one in time
	retired       []uint64                      // this node's former numbers, which their clusters have removed
	life          atomic.Int64                  // number of clusters that the node has left
	position      atomic.Pointer[raft.Position] // the end of the machine's log
	news          news                          // passed from p.run to p.act
	view          atomic.Pointer[status]

	actor   actor
	until   atomic.Int64  // end of the lease, on the monotonic clock; see p.clock
	full    atomic.Bool   // the disk has no room for the next decision
	loaded  atomic.Bool   // the node's data are loaded
	swept   atomic.Bool   // the keys of other nodes' slots have been deleted
	heldFor atomic.Uint64 // the HandingAt of the handover for which writes are held back; see raft.Copy

	published atomic.Pointer[raft.State] // the state of the topology; unlike view, it is never ahead of it
	importing sync.Map                   // has a slot.Slot as a key from AwaitSlots until its import ends

	file atomic.Pointer[dataFile] // the file that the node has loaded, until it has had a lease; nil: none

	meeting  sync.Mutex    // held while the node enters a cluster
	reserved chan struct{} // has an element while the node takes part in a creation
	// unplaced means that this node, alone with all slots, has refused to add some.
	unplaced atomic.Bool

	mu      sync.Mutex
	waiting map[uint64]chan raft.Answer // the goroutines that wait for an answer, by command id
}

// newNumber returns a random number.
func newNumber() uint64 {
	var number [8]byte
	_, _ = rand.Read(number[:]) // never fails
	return binary.BigEndian.Uint64(number[:])
}

// Open opens the port of the bus and reads the file. Afterwards, call Start or
// Close.
func Open(c Config) (*Plane, error) {
	listeners, busPort, err := bus.Listen(c.Bind, c.Port, c.BusPort)
	if err != nil {
		return nil, errors.Join(err, c.File.Close())
	}
	p := &Plane{config: c, listeners: listeners, began: time.Now().Add(-time.Second), waiting: map[uint64]chan raft.Answer{}}
	p.ctx, p.end = context.WithCancel(context.Background())
	p.inbox.woken, p.news.woken = make(chan struct{}, 1), make(chan struct{}, 1)
	p.reserved = make(chan struct{}, 1)
	p.settings.Store(&c.Settings)
	p.sweeper = store.StartSweeper(c.Store, c.Node.NowMillis, func() bool { return p.heldFor.Load() != 0 })
	self := c.Self
	self.BusPort = cmp.Or(self.BusPort, busPort)
	if err := p.open(self); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	p.links = newLinks(p)
	first := topology.New(c.Store.Count(), topologyNode(*p.self.Load())).Stopped(starting)
	if s := p.machine.State(); s != nil {
		first = p.mapOf(s, starting)
	}
	p.Holder = topology.NewHolder(first)
	return p, nil
}

// open creates the machine from the file's content. A node without a cluster
// begins one, unless Config.Join is set.
func (p *Plane) open(self raft.Node) error {
	id, disk, err := p.config.File.Load()
	if err != nil {
		return err
	}
	if disk.Snapshot != nil {
		self.ID = id
	} else {
		disk = raft.Disk{}
		if p.config.Join == "" {
			disk = p.firstDisk(self, id == "") // with an id, the node was stopped on its way into a cluster
		}
		if err := p.config.File.Begin(self.ID, disk); err != nil {
			return err
		}
	}
	p.self.Store(&self)
	if p.machine, err = raft.New(self, p.config.Settings.Settings, disk); err != nil {
		return p.config.File.explain(err)
	}
	p.position.Store(new(p.machine.Position()))
	p.joins = p.machine.State() == nil
	return nil
}

// firstDisk returns the Disk of a cluster of this node alone, which owns all
// slots or none.
func (p *Plane) firstDisk(self raft.Node, allSlots bool) raft.Disk {
	if allSlots {
		return raft.Begin(slot.NewID(), p.config.Store.Count(), p.settings.Load().Settings, self)
	}
	return raft.BeginOutside(slot.NewID(), p.config.Store.Count(), p.settings.Load().Settings, self)
}

// freshPause is how long a node that needs no other to serve clients first
// listens for a cluster that knows better. It may have lost its files, or have
// got old ones.
const freshPause = 5 * redialPause

// Start connects the node to the other nodes. From this call on, the Plane
// calls the methods of Config.Node. Start may take freshPause, and the node must
// not serve clients before it returns. A replica has been told its primary by then.
func (p *Plane) Start() {
	wary := p.machine.Alone() && !p.config.NewPort
	if s := p.machine.State(); s != nil {
		p.follow(p.primaryIn(s))
	}
	for _, l := range p.listeners {
		p.links.listen(l)
	}
	p.running.Go(p.run)
	p.running.Go(p.act)
	if wary {
		_ = await.Pause(p.ctx, freshPause) // an error means that the plane is closed
	}
}

// dataFile describes a snapshot or an append-only file.
type dataFile struct {
	position   ancestry.Position
	appendOnly bool
}

// LoadedSnapshot records that the node's keys come from a snapshot file with the
// given position. Call it before Loaded.
func (p *Plane) LoadedSnapshot(at ancestry.Position) { p.file.Store(&dataFile{position: at}) }

// LoadedAppendOnly is like LoadedSnapshot, for an append-only file.
func (p *Plane) LoadedAppendOnly(at ancestry.Position) {
	p.file.Store(&dataFile{position: at, appendOnly: true})
}

// Loaded records that the node has loaded its data.
func (p *Plane) Loaded() {
	p.loaded.Store(true)
	wake(p.news.woken) // for sweepStrayKeys
	p.inbox.add(func(raft.Local) { p.machine.Beat(p.local()) })
	if p.config.Join != "" {
		p.running.Go(func() {
			if p.joins {
				p.join()
			}
			p.seek()
		})
	}
}

// Close stops the plane, closes its port and unlocks its file.
func (p *Plane) Close() error {
	p.end()
	for _, l := range p.listeners {
		_ = l.Close() // an error means that it was already closed
	}
	if p.links != nil {
		p.links.close()
	}
	p.running.Wait()
	p.sweeper.Close()
	return p.config.File.Close()
}

// Reconfigure applies new settings.
func (p *Plane) Reconfigure(s Settings) {
	p.settings.Store(&s)
	p.inbox.add(func(raft.Local) { p.machine.Configure(s.Settings) })
	wake(p.news.woken)
}

// timeout returns the node timeout by which the node counts.
func (p *Plane) timeout() time.Duration {
	if s := p.memberState(); s != nil {
		return time.Duration(s.Pace.TimeoutMillis) * time.Millisecond
	}
	return time.Duration(max(1, p.settings.Load().TimeoutMillis)) * time.Millisecond
}

// clock converts a time to the monotonic clock that leases use.
func (p *Plane) clock(now time.Time) int64 { return int64(now.Sub(p.began)) }

// topologyNode converts a member to a node of package topology.
func topologyNode(n raft.Node) topology.Node {
	return topology.Node{Node: slot.Node{ID: n.ID, Host: n.Host, Port: n.Port, Hostname: n.Hostname}, Of: n.Of, BusPort: n.BusPort, ConfigEpoch: n.Epoch}
}
