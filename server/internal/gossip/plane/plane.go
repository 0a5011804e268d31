// Package plane runs the control plane of Redis Cluster in a server. A state
// machine in package gossip makes the decisions about the cluster. This package
// provides the machine with a clock, connections and a file, and carries out
// its effects on the node. It also converts messages to the format of Redis's
// cluster bus and back.
//
// Steps run one at a time, and the effects of a step are complete before the
// next one begins. Commands find the owner of a slot in a topology.Holder,
// without a lock.
package plane

import (
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/bus"
	"slotbench/server/internal/gossip"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// Config holds the settings that a Plane needs at its start.
type Config struct {
	Store    store.Store
	Self     slot.Node // if Host is empty, the node learns it from other nodes' connections
	Bind     []string  // addresses of the bus, as in server.Config
	Source   net.Addr  // local address of links to other nodes; nil: the system chooses
	BusPort  int       // 0: Port+10000 or, if that is not possible, any free port
	File     string    // path of nodes.conf
	Seed     uint64    // seed of all random choices
	Settings Settings
	Node     Node
	Log      *slog.Logger
	// Unwritable reports whether the node cannot write its data files. It may be nil.
	Unwritable func() bool
	// Granting returns gossip.Local.Granting. After Node.HoldWrites, the node must grant
	// no more slots. It may be nil.
	Granting func() bool
	// Durable reports whether the node's writes survive a power failure. It may be nil.
	Durable func() bool
}

// Settings holds the parameters that may change while the node runs.
type Settings struct {
	gossip.Settings
	topology.Manners
	LinkLimitBytes int64 // maximum size of a link's send queue; 0: the default
}

// Node is the server to which the Plane belongs. The Plane calls the methods
// from several goroutines, but never while the calling goroutine has a slot
// locked.
type Node interface {
	// NowMillis returns the Unix time.
	NowMillis() int64
	// Replication returns the node's replication offset. The other results are
	// for a replica: whether the link to its primary is up, and the time since
	// the primary last sent something.
	Replication() (offset int64, linked bool, ageMillis int64)
	// Follow makes the node a replica of the given primary. With the zero Node,
	// it makes the node a primary. When Follow returns, no more changes from
	// the old primary will be applied.
	Follow(primary slot.Node)
	// HoldWrites holds back clients' writes until a Unix time. 0 ends the
	// pause. When HoldWrites returns, no write is running.
	HoldWrites(untilMillis int64)
	// Deliver sends a published message to the subscribers at this node.
	Deliver(channel, message []byte, shard bool)
	// Fail shuts the node down after an error that makes it a danger to the
	// cluster. For example, it could vote twice if its votes cannot be stored.
	Fail(err error)
}

// Plane is a node's control plane.
type Plane struct {
	*topology.Holder
	config    Config
	nodesFile *NodesFile
	listeners []net.Listener
	links     atomic.Pointer[Links] // nil until Start
	sweeper   *store.Sweeper
	queue     queue
	ticker    ticker
	heldUntil atomic.Int64 // Unix milliseconds until which writes are held back; 0: they are not

	// acting is held during a step and its effects. A goroutine that needs both
	// p.acting and a slot's lock must lock p.acting first.
	acting       sync.Mutex
	manners      topology.Manners
	epochsOnDisk *usedEpochs // the epochs in the file on disk; nil: nothing was written yet
	over         bool        // the plane has stopped and runs no more steps

	// mu guards the machine. While a goroutine holds mu, it takes no other
	// lock. So even a command that has slots locked may lock mu.
	mu      sync.Mutex
	machine *gossip.Machine
}

// Open reads the node's file and opens the port of its bus. The caller must
// call Start or Close afterwards.
func Open(c Config) (*Plane, error) {
	nodesFile, text, err := OpenNodesFile(c.File)
	if err != nil {
		return nil, err
	}
	var file *gossip.File
	if len(text) > 0 {
		if file, err = gossip.ParseFile(text); err != nil {
			nodesFile.Close()
			return nil, fmt.Errorf("cluster configuration %s: %w", c.File, err)
		}
	}
	listeners, busPort, err := bus.Listen(c.Bind, c.Self.Port, c.BusPort)
	if err != nil {
		nodesFile.Close()
		return nil, err
	}
	p := &Plane{config: c, nodesFile: nodesFile, listeners: listeners, manners: c.Settings.Manners}
	p.queue.woken = make(chan struct{}, 1)
	p.sweeper = store.StartSweeper(c.Store, c.Node.NowMillis, func() bool { return c.Node.NowMillis() < p.heldUntil.Load() })
	id := gossip.Identity{ID: c.Self.ID, Host: c.Self.Host, Port: c.Self.Port, BusPort: busPort}
	p.machine = gossip.New(id, c.Settings.Settings, c.Seed)
	if file != nil {
		if err := p.machine.Restore(file); err != nil {
			_ = p.Close()
			return nil, fmt.Errorf("cluster configuration %s: %w", c.File, err)
		}
	}
	p.Holder = topology.NewHolder(p.machine.Map().With(p.manners))
	return p, nil
}

// Start connects the node to the other nodes. From then on, the Plane calls the
// methods of Config.Node. A replica has been told its primary when Start returns.
func (p *Plane) Start() {
	links := OpenLinks(p.listeners, handler{p}, p.config.Log)
	links.LimitQueues(p.config.Settings.LinkLimitBytes)
	links.DialFrom(p.config.Source)
	p.links.Store(links)
	p.step(p.machine.Tick)
	p.ticker.start(p)
}

// Loaded informs the machine that the node's data are loaded.
func (p *Plane) Loaded() { p.step(p.machine.Loaded) }

// Close stops the plane, closes its port and unlocks its file.
func (p *Plane) Close() error {
	p.acting.Lock()
	p.over = true
	p.acting.Unlock()
	p.ticker.stop()
	if links := p.links.Load(); links != nil {
		links.Close()
	}
	for _, l := range p.listeners {
		_ = l.Close() // after Start, links.Close has already closed it
	}
	p.sweeper.Close()
	err := p.nodesFile.Sync()
	p.nodesFile.Close()
	return err
}

// Reconfigure applies new settings.
func (p *Plane) Reconfigure(s Settings) {
	if links := p.links.Load(); links != nil {
		links.LimitQueues(s.LinkLimitBytes)
	}
	p.step(func(l gossip.Local) {
		p.manners = s.Manners
		p.machine.Configure(l, s.Settings)
	})
}

// Retire replaces this control plane: it calls install, which installs the
// replacement, and then stops p. If the node is connected to other nodes, or
// install fails, Retire returns an error, and this control plane continues.
func (p *Plane) Retire(install func() error) error {
	p.acting.Lock()
	defer p.acting.Unlock()
	if len(p.machine.Members()) > 1 {
		return errMet
	}
	if err := install(); err != nil {
		return err
	}
	p.over = true
	return p.nodesFile.Remove()
}

const errMet = topology.Refusal("This node's topology is not pushed from outside, but agreed on with the nodes that it has met. CLUSTER RESET makes it forget them.")
