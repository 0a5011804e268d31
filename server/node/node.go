// Package node builds a node from its parts: the store, the control plane, the
// commands, the connections and the files. It only connects these parts; their
// logic is in their own packages. The program cmd/server runs a node, and so do
// the child processes of loadgen. No other package knows all of the parts.
//
// A check of a client library is a function in goredis_test.go, or in
// scripts/trials.d/shell/clients.d for other languages. It must pass on a real redis-server too.
package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server"
	"slotbench/server/internal/ancestry"
	"slotbench/server/internal/command"
	"slotbench/server/internal/dflycluster"
	"slotbench/server/internal/journal"
	"slotbench/server/internal/migrate"
	"slotbench/server/internal/migrate/ranges"
	"slotbench/server/internal/persist"
	"slotbench/server/internal/raft/plane"
	"slotbench/server/internal/replication"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
	"slotbench/server/internal/value"
)

// Config configures a node.
type Config struct {
	Server server.Config
	Slots  slot.Count   // number of hash slots; 0: slot.DefaultCount
	Log    *slog.Logger // nil: no log
	// Level is the level of Log, or nil. CONFIG SET loglevel changes it.
	Level *slog.LevelVar
}

// Node is a node whose ports are open.
type Node struct {
	config    Config
	server    *server.Server
	commands  command.Config
	control   dispatcherControl
	primary   *replication.Primary
	replica   *replication.Replica
	snapshots *persist.Snapshotter
	saver     *persist.Saver
	aof       *appendOnly
	locks     *dataLocks
	diverged  divergence
	cluster   controlPlane                       // the control plane if nodes exchange messages; nil without cluster, or if only clients send the topology
	raft      *consensus                         // the same control plane if it uses Raft; otherwise nil
	role      *role                              // lets the control plane change the node's role
	mover     *migrate.Mover                     // migrations of single keys
	moves     *ranges.Moves                      // migrations of whole slots; nil if cluster is nil
	closers   []io.Closer                        // the parts to be closed at the end, in this order
	fault     atomic.Pointer[error]              // the fatal error that stops the node, or nil
	serving   atomic.Pointer[command.Dispatcher] // the dispatcher; nil until Run has started it
	alive     context.Context                    // canceled by a fatal error, or by a Shutdown before Run has started the dispatcher
	stop      context.CancelFunc                 // cancels n.alive

	received      atomic.Pointer[ancestry.Position] // the position in the header of the last full sync
	synchronising atomic.Bool                       // a full sync to replicas is in progress; INFO reports this as a save
}

// New opens the ports of a node. The caller must call Run or Close afterwards.
func New(config Config) (*Node, error) { return Open(context.Background(), config) }

// Open is like New, but takes a context. If the node is to join a cluster, Open
// waits until it has found the cluster or ctx is done.
func Open(ctx context.Context, config Config) (*Node, error) {
	config.Slots = cmp.Or(config.Slots, slot.DefaultCount)
	if err := config.Slots.Validate(); err != nil {
		return nil, err
	}
	if config.Log == nil {
		config.Log = slog.New(slog.DiscardHandler)
	}
	s, err := server.Listen(config.Server, config.Log)
	if err != nil {
		return nil, err
	}
	n := &Node{config: config, server: s, locks: newDataLocks(&config.Server)}
	if err := n.locks.takeFor(&config.Server); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	n.alive, n.stop = context.WithCancel(context.Background())
	n.role = &role{node: n}
	n.diverged.node = n
	if config.Server.Cluster.Control == server.ControlRaft {
		if err := n.openConsensus(ctx); err != nil {
			return nil, errors.Join(err, n.Close())
		}
	}
	if err := n.assemble(); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// loadPatience is how long clients are kept waiting while the data are loaded.
// After that, they get a LOADING error.
var loadPatience = 100 * time.Millisecond

func nowMillis() int64 { return time.Now().UnixMilli() }

// assemble creates the parts of the node.
func (n *Node) assemble() error {
	st := store.NewArena(n.config.Slots, n.config.Server.Loops)
	if longest := st.LongestValue(); longest < store.MaxValueBytes {
		n.config.Log.Warn("the process has little address space, so values must be shorter than usual; raise ulimit -v to store more",
			"bytes", longest)
	}
	flights := new(command.Flights)
	n.mover = migrate.New(migrate.Config{Store: st, Flights: flights, NowMillis: nowMillis,
		AppendDump: value.AppendDump, Dial: new(net.Dialer).DialContext})
	n.closers = append(n.closers, n.mover)
	n.commands = command.Config{
		Store:        st,
		Flights:      flights,
		Migrate:      n.mover.Migrate,
		MigrateLinks: n.mover.Idle,
	}
	n.snapshots = n.newSnapshotter()
	n.saver = n.newSaver()
	changes := journal.New(0, 0)
	n.primary = n.newPrimary(changes)
	n.replica = n.newReplica()
	n.commands.Journal, n.commands.Replication, n.commands.Following = changes, n.primary, following{n.replica, n.server}
	n.aof = n.newAppendOnly(changes)
	n.commands.AppendOnly, n.commands.BeforeReplies = n.aof, n.aof.file.Flush
	n.server.OnReconfigure(n.reconfigure)
	n.server.OnReconfigured(func() {
		n.primary.Reconfigured()
		n.savingReconfigured()
	})
	if !n.config.Server.ClusterEnabled {
		return nil
	}
	gossips, err := n.gossips()
	switch {
	case err != nil:
		return err
	case n.raft != nil:
		if err := n.raft.open(); err != nil {
			return err
		}
		n.diverged.findCopies()
		n.join(n.raft)
		n.commands.SlotMigrations, n.commands.Lease = orderedMoves{n.moves, n.raft}, n.raft.Leased
		n.serveWeb(plane.NewREST(plane.RESTConfig{
			Control: n.raft, Password: func() string { return n.server.Config().Password },
			Hosts: func() []string { return strings.Fields(n.server.Config().Cluster.RESTHosts) },
		}))
		return nil
	case gossips:
		c, err := n.newCluster()
		if err != nil {
			return err
		}
		n.join(c)
		return nil
	}
	self := slot.Node{ID: n.server.RunID(), Host: n.host(), Port: n.server.Port()}
	plane := n.newDflyPlane(topology.NewHolder(topology.New(st.Count(), topology.Node{Node: self})))
	n.closers = append(n.closers, plane)
	n.commands.Router, n.commands.Cluster = plane, plane
	return nil
}

// join connects the other parts of the node to its control plane.
func (n *Node) join(c controlPlane) {
	n.cluster = c
	n.closers = append(n.closers, c)
	n.commands.Router, n.commands.Cluster = c, c
	n.moves = n.newSlotMoves()
	n.commands.SlotMigrations = n.moves
}

// newDflyPlane returns a control plane for a topology that clients send.
func (n *Node) newDflyPlane(holder *topology.Holder) *dflycluster.Plane {
	plane := dflycluster.Over(holder, n.commands.Store, nowMillis)
	plane.OnRole(func(primary slot.Node) { n.commands.Following.Follow(primary.Host, primary.Port) })
	return plane
}

// reconfigure applies the changes made by CONFIG SET.
func (n *Node) reconfigure(next *server.Config) error {
	if err := n.locks.takeFor(next); err != nil {
		return err
	}
	if err := n.aof.reconfigure(next); err != nil {
		return err
	}
	reconfigureCluster := n.refuseNewAddress
	if n.cluster != nil {
		reconfigureCluster = n.cluster.reconfigure
	}
	if err := reconfigureCluster(next); err != nil {
		return err
	}
	if n.config.Level != nil {
		n.config.Level.Set(levels[next.LogLevel])
	}
	up, follows := n.replica.Upstream()
	n.restrictReplica(next.Replica, follows && up.Phase == "connected")
	return nil
}

// host returns the host at which clients reach the node. This is the announced
// host if there is one, and otherwise the first bind address. If the node
// listens on all addresses, host returns 127.0.0.1.
func (n *Node) host() string {
	return cmp.Or(n.config.Server.AnnounceIP, onlyHost(n.config.Server.Bind[:1]), "127.0.0.1")
}

// Addr returns the address at which clients reach the node, as host:port.
func (n *Node) Addr() string { return net.JoinHostPort(n.host(), strconv.Itoa(n.server.Port())) }

// Shutdown makes Run return, like the command SHUTDOWN. Before that, it waits
// for up to shutdown-timeout until the replicas have all changes. It also saves
// the data if there are save points. If saving fails, Shutdown returns the
// error, and the node continues.
func (n *Node) Shutdown() error {
	if d := n.serving.Load(); d != nil {
		return d.Shutdown(false, false, false, false)
	}
	n.stop()
	return nil
}

// Run serves clients until ctx ends or a client sends SHUTDOWN. Then it closes
// the node.
func (n *Node) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.alive, cancel)()
	// Interrupt migrations when ctx ends. Otherwise the server would wait until
	// they have ended.
	defer context.AfterFunc(ctx, func() {
		_ = n.mover.Close()
		if n.moves != nil {
			_ = n.moves.Close()
		}
	})()
	// The append-only file needs a context that ends later than ctx, since the
	// last commands still write to it.
	aofCtx, stopAOF := context.WithCancel(context.WithoutCancel(ctx))
	defer stopAOF()
	var parts, aofRunning sync.WaitGroup
	data := n.newDisk(ctx)
	n.commands.Persistence = data
	var diskErr, aofErr error
	n.commands.Attach = func(d *command.Dispatcher) {
		n.attach(ctx, d, data)
		parts.Go(func() { n.primary.Run(ctx) })
		upstream := n.config.Server.Replica
		loaded := make(chan struct{})
		parts.Go(func() {
			diskErr = n.load(ctx, data)
			if diskErr == nil {
				n.aof.running.Store(&aofCtx) // from now on, a full sync may replace the data
			}
			close(loaded)
			if diskErr != nil {
				cancel()
				return
			}
			aofRunning.Go(func() { aofErr = n.aof.file.Run(aofCtx) })
			if upstream.Host != "" {
				n.replica.Follow(upstream.Host, upstream.Port)
			}
			if n.cluster != nil {
				n.role.loaded()
			} else if upstream.Host == "" {
				n.endArrivals()
			}
			n.saver.Run(ctx)
		})
		select { // begin to serve clients when the data are loaded, or after loadPatience
		case <-loaded:
		case <-time.After(loadPatience):
		}
	}
	err := n.server.Run(ctx, n.commands)
	cancel()
	parts.Wait()
	if n.cluster != nil {
		_ = n.cluster.Close() // close the control plane first, since it may still use the replica
	}
	_ = n.replica.Close()
	if diskErr == nil {
		diskErr = data.end(context.WithoutCancel(ctx))
	}
	stopAOF()
	aofRunning.Wait()
	n.aof.late.Wait()
	if fault := n.fault.Load(); fault != nil {
		err = errors.Join(*fault, err)
	}
	return errors.Join(err, diskErr, aofErr, n.closeParts())
}

// attach connects the node's parts to the dispatcher, before any command runs.
func (n *Node) attach(ctx context.Context, d *command.Dispatcher, data *disk) {
	n.control.dispatcher = d
	n.serving.Store(d)
	n.control.exclusively = func(do func()) { _ = d.Moment(ctx, do) }
	n.control.restrict(func(s *command.Standing) { s.Loading = n.aof.wanted.Load() || data.exists() })
	n.control.setRole(n.config.Server.Replica.Host != "")
	if n.cluster != nil {
		n.cluster.Start()
		n.moves.Start(d)
	}
}

// load loads the node's data from the append-only file or, if that is off, from
// the snapshot file.
func (n *Node) load(ctx context.Context, data *disk) error {
	if !n.aof.wanted.Load() {
		return data.load(ctx)
	}
	data.loading(0)
	loaded, err := n.aof.begin(ctx, data)
	found := loaded.Files > 0
	data.loadingEnds()
	switch {
	case ctx.Err() != nil:
		return nil // the node is shutting down
	case err != nil:
		return err
	}
	if found && n.raft != nil {
		n.diverged.noteLoaded(loaded.Position)
		n.raft.LoadedAppendOnly(loaded.Position)
	}
	n.saver.Loaded()
	data.serve()
	return nil
}

// dial connects to another node. The connection comes from the configured local
// address, if there is one.
func (n *Node) dial(ctx context.Context, addr string) (net.Conn, error) {
	return (&net.Dialer{LocalAddr: n.config.Server.Cluster.Source()}).DialContext(ctx, "tcp", addr)
}

// Close releases a node for which Run was not called.
func (n *Node) Close() error {
	n.server.Close()
	return n.closeParts()
}

func (n *Node) closeParts() error {
	var errs []error
	for _, part := range n.closers {
		if err := part.Close(); err != nil {
			errs = append(errs, fmt.Errorf("close %T: %w", part, err))
		}
	}
	return errors.Join(append(errs, n.locks.Close())...)
}
