package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/script"
)

// Server serves the clients of a node.
type Server struct {
	config       atomic.Pointer[Config]
	granted      []grant                  // parameters whose values differ from the requested ones; read-only while serving
	changing     sync.Mutex               // serializes updates of s.config
	reconfigure  func(next *Config) error // called before a change of the configuration; may be nil
	reconfigured func()                   // called after a change of the configuration; may be nil
	log          *slog.Logger
	ports        ports
	engine       string // name of the engine
	runID        string
	started      time.Time

	dispatcher      *command.Dispatcher
	loops           []*loop
	firstLoop       atomic.Pointer[loop] // nil until loops is complete
	active          atomic.Int32
	moving          sync.RWMutex   // read-locked while a connection changes its loop; locked while the loops list their connections
	ungoverned      bool           // a test chooses the active loops instead of the governor
	detached        sync.WaitGroup // commands that run on other goroutines
	end             context.CancelFunc
	acceptFailed    atomic.Bool // the last attempt to accept a connection has failed
	activeExpireOff atomic.Bool // there are no searches for expired keys, so only reads delete them
	clockPaused     atomic.Bool // the server is not in use, so the clockwork ticks rarely
	clockWoken      chan struct{}

	nextID, clients, waiting        atomic.Int64 // waiting: number of clients that are Postponed
	replicas                        atomic.Int32
	connections, rejected           atomic.Int64
	outputLimitHits, queryLimitHits atomic.Int64
	cutSweeps                       atomic.Int64 // how many sweeps for expired keys were cut short
	resident                        residentSize
	serveHTTP                       func(net.Conn)          // serves HTTP clients; nil: they are refused
	feeders                         atomic.Pointer[[]*loop] // the loops that have replicas; nil: none
	feeding                         sync.Mutex              // serializes changes of feeders
	httpLogged                      atomic.Int64            // when refuseHTTP last logged, in Unix milliseconds

	_      [cacheLineBytes]byte
	stored atomic.Int64 // an end of the journal for which BeforeReplies has returned; every loop writes it
	_      [cacheLineBytes]byte
}

// cacheLineBytes is the distance that keeps a field which is often written away
// from the others.
const cacheLineBytes = 64

// Listen opens a node's ports. Call Run to serve the clients.
func Listen(config Config, log *slog.Logger) (*Server, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	s := &Server{log: log, started: time.Now(), clockWoken: make(chan struct{}, 1), runID: slot.NewID()}
	var err error
	if s.ports, s.engine, err = openPorts(config, log); err != nil {
		return nil, err
	}
	config = config.clone()
	s.granted = []grant{{"port", strconv.Itoa(config.Port), strconv.Itoa(s.ports.port())}}
	config.Port = s.ports.port()
	s.config.Store(&config)
	return s, nil
}

// Close closes the ports of a Server whose Run is never called.
func (s *Server) Close() { s.ports.close() }

// Port returns the port on which the server listens.
func (s *Server) Port() int { return s.ports.port() }

// RunID returns the server's random id, which has 40 hexadecimal digits. It
// changes with every start.
func (s *Server) RunID() string { return s.runID }

// clock returns the time since the server's start, in nanoseconds.
func (s *Server) clock() int64 { return int64(time.Since(s.started)) }

// loopsRunning is the number of event loops of all servers in this process.
// Each of them may occupy a processor while it waits.
var loopsRunning atomic.Int64

// spareProcessors is the number of processors that reserveProcessors adds for
// the goroutines outside the event loops. With only one spare, a long
// computation could delay all other goroutines by 10 ms, because Go polls the
// network only that often when all processors are busy.
const spareProcessors = 3

// reserveProcessors raises GOMAXPROCS, so that the event loops do not occupy
// all of Go's processors. The argument is the number of loops that a server
// adds.
func reserveProcessors(loops int) {
	want := int(loopsRunning.Add(int64(loops))) + spareProcessors
	if runtime.GOMAXPROCS(0) < want {
		runtime.GOMAXPROCS(want)
	}
}

// Run serves until ctx ends or a client sends SHUTDOWN. It sets the fields
// Node, Clock, Done, Go, Stir and AwaitRound of config. It returns an error only if
// a system call fails unexpectedly.
func (s *Server) Run(ctx context.Context, config command.Config) error {
	ctx, s.end = context.WithCancel(ctx)
	defer s.end()
	defer s.ports.close()
	config.Node, config.Clock, config.Done, config.Go = s, s.clock, ctx.Done(), s.detached.Go
	config.Stir = s.wakeClock
	config.AwaitRound = s.awaitRound
	s.dispatcher = command.NewDispatcher(config)
	for range s.config.Load().Loops {
		l, err := newLoop(s)
		if err != nil {
			return err
		}
		l.index = len(s.loops)
		l.stats = s.dispatcher.NewStats()
		l.context = s.dispatcher.NewContext(l.stats)
		l.expirer = newExpirer(config.Store, l.index, s.config.Load().Loops)
		s.loops = append(s.loops, l)
	}
	reserveProcessors(len(s.loops))
	defer loopsRunning.Add(-int64(len(s.loops)))
	s.dispatcher.MeasureEmpty()
	s.apply(s.config.Load()) // before Attach loads keys, since the eviction policy decides which access statistics they get
	if config.Attach != nil {
		config.Attach(s.dispatcher)
	}
	s.firstLoop.Store(s.loops[0])
	s.PassChanges() // a replica may have got changes since Attach
	s.active.Store(int32(s.leastActive()))
	if err := s.loops[0].engine.listen(); err != nil {
		return err
	}
	s.fitDescriptors()
	runtime.GC() // used_memory counts what the last collection has found, so that must not include the buffers of loading
	s.log.Info("Ready to accept connections", "port", s.Port(), "engine", s.engine)
	return s.serve(ctx, config)
}

// ownDescriptors is the number of file descriptors that the process needs in
// addition to those of its clients. Each event loop after the first needs
// loopDescriptors more.
const (
	ownDescriptors  = 32
	loopDescriptors = 2
)

// fitDescriptors lowers maxclients if the process cannot open enough file
// descriptors.
func (s *Server) fitDescriptors() {
	config := s.config.Load().clone()
	limit := int(min(host.OpenFilesLimit(), math.MaxInt32))
	own := ownDescriptors + loopDescriptors*(config.Loops-1)
	if limit == 0 || limit >= config.MaxClients+own {
		return
	}
	s.log.Warn("maxclients exceeds the limit on open files", "maxclients", config.MaxClients, "limit", limit)
	fitting := max(1, limit-own)
	s.granted = append(s.granted, grant{"maxclients", strconv.Itoa(config.MaxClients), strconv.Itoa(fitting)})
	config.MaxClients = fitting
	s.config.Store(&config)
}

// serve runs the loops and the periodic work until ctx ends.
func (s *Server) serve(ctx context.Context, config command.Config) error {
	errs := make([]error, len(s.loops))
	var running sync.WaitGroup
	for i, l := range s.loops {
		running.Go(func() {
			err := l.serve()
			l.leave()
			if err != nil {
				errs[i] = fmt.Errorf("event loop %d: %w", i, err)
				s.end()
			}
		})
	}
	running.Go(func() { provide(ctx, config.Store) })
	checks := newGovernTicker(s)
	defer checks.Stop()
	if !s.ungoverned {
		running.Go(func() { s.govern(ctx, checks.C) })
	}
	s.tick(ctx, config, checks)
	s.log.Info("Shutting down", "clients", s.clients.Load())
	for _, l := range s.loops {
		l.post(l.stop)
	}
	running.Wait()
	s.detached.Wait()
	for _, l := range s.loops {
		l.engine.close()
	}
	return errors.Join(errs...)
}

// Shutdown makes Run end soon.
func (s *Server) Shutdown() { s.end() }

// ControlPlane decides which node owns which slot. Commands read the owners
// from it, and operators' commands change them through it. Package dflycluster
// implements it for a topology that is configured from outside. Packages
// gossip/plane and raft/plane exchange messages with other nodes.
//
// The topology can be read without a lock at any time. When a ControlPlane
// confirms a change of a slot's owner, no command that found the old owner is
// still running. To ensure this, it makes the change under the slot's lock, or
// takes that lock once after the change.
type ControlPlane interface {
	command.Cluster
	// Close ends the background work and waits for it. The topology can still
	// be read afterwards.
	Close() error
}

// LogScript writes a line from a script's redis.log to the server's log.
func (s *Server) LogScript(level script.LogLevel, line string) {
	levels := map[script.LogLevel]slog.Level{
		script.LogDebug: slog.LevelDebug, script.LogVerbose: slog.LevelDebug,
		script.LogNotice: slog.LevelInfo, script.LogWarning: slog.LevelWarn,
	}
	s.log.Log(context.Background(), levels[level], line, "by", "script")
}
