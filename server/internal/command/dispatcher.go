package command

import (
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
)

// Dispatcher checks, routes and runs commands. All event loops use the same
// Dispatcher.
type Dispatcher struct {
	Config

	table
	slotCount slot.Count    // that of Store
	alert     atomic.Uint32 // a set of the alert bits below
	// pending is the number of changed keys for which clients wait, plus 1 if
	// the topology has changed. Context.settle handles both cases. The value is
	// almost always 0.
	pending  atomic.Int32
	_        [cacheLineBytes]byte // every command reads the fields above
	occupied occupancy
	blocked  blocked
	paused   pause

	longestValue int        // in bytes
	growingReply sync.Mutex // see growReply
	// shutdownAborted is closed by SHUTDOWN ABORT. It is nil, except while
	// SHUTDOWN waits for replicas.
	shutdownAborted atomic.Pointer[chan struct{}]
	monitors        monitors
	slow            slowlog
	pubsub          pubsub
	rerouted        atomic.Bool // the topology has changed since the last call of settle
	ticking         sync.Mutex
	ticker          *Context // only Tick uses this Context
	oldWatches      oldWatches
	scripting       scripting
	mu              sync.Mutex
	stats           []*Stats
	appliedStats    func() *Stats // shared by all Appliers, since each import has its own Applier
	latency         latencyMonitor
	vitals          vitals
	// plainBytes is set by DEBUG QUICKLIST-PACKED-THRESHOLD, and passed to
	// value.List.SetPlainBytes.
	plainBytes atomic.Int64

	preserving preserving
	departing  atomic.Pointer[departing]

	journalRead atomic.Bool    // a replica or the append-only file needs the journal
	changedAt   []atomic.Int64 // by slot: the journal's end after the last change that a command has made

	arena     *store.Arena // the store, if it is an Arena; otherwise nil
	maxmemory memoryLimit
	eviction  eviction
	standing  atomic.Pointer[Standing]
	localKeys localKeys
	listings  listings
	arrivals  arrivals
	// applying is a channel of capacity 1 that serves as a lock. An Applier
	// holds the lock until its changes are in the journal. Moment holds the
	// lock while it runs.
	applying chan struct{}
}

// Each alert bit stands for a condition that is rare. Most commands check all
// the conditions at once, by comparing the set of bits with 0.
const (
	alertOccupied = 1 << iota // commands off the event loops have locked slots for a long time
	alertPaused               // CLIENT PAUSE delays commands
	alertMonitored
	alertBusy      // a script that may use any key has run for longer than busy-reply-threshold
	alertFull      // memory exceeds maxmemory, and no key can be evicted
	alertStanding  // SetStanding restricts what clients may do
	alertRecorded  // the journal records changes
	alertPreserved // a Preserver must run before a slot changes

	// alertDiverts holds the alert bits that can stop or delay a command.
	alertDiverts = alertOccupied | alertBusy | alertPaused | alertMonitored | alertFull | alertStanding
)

// stir makes the server call Tick soon.
func (d *Dispatcher) stir() {
	if d.Stir != nil {
		d.Stir()
	}
}

func (d *Dispatcher) setAlert(bit uint32, on bool) {
	if on {
		d.alert.Or(bit)
	} else {
		d.alert.And(^bit)
	}
}

// Tick does time-driven work, such as ending a pause. It
// also does work that commands have postponed. Call it several times a second,
// always on the same goroutine. If Tick returns true, call it again soon, even
// if no command arrives.
func (d *Dispatcher) Tick(nowMillis int64) (unsettled bool) {
	d.ticking.Lock()
	defer d.ticking.Unlock()
	if d.ticker == nil {
		d.ticker = d.NewContext(d.NewStats())
		d.ticker.detached, d.ticker.Client = true, new(Client)
	}
	d.ticker.NowMillis = nowMillis
	if d.paused.until.Load() != 0 {
		d.endOverdue(nowMillis)
	}
	if d.pending.Load() != 0 {
		d.ticker.settle()
	}
	d.forgetOldWatches(nowMillis)
	d.sampleVitals(nowMillis)
	d.tickMemory(nowMillis)
	local := d.paused.until.Load() == 0 && d.localKeys.expire(d.Store, nowMillis)
	return local || d.paused.until.Load() != 0 || d.pending.Load() != 0 || d.maxmemory.bytes.Load() != 0
}

// NewDispatcher returns a Dispatcher with all commands of the server, and those
// in config.
func NewDispatcher(config Config) *Dispatcher {
	if config.Flights == nil {
		config.Flights = new(Flights)
	}
	if config.Go == nil {
		config.Go = func(do func()) { go do() }
	}
	if config.MigrateLinks == nil {
		config.MigrateLinks = func() int { return 0 }
	}
	if config.NowMicros == nil {
		config.NowMicros = func() int64 { return time.Now().UnixMicro() }
	}
	if config.NowMillis == nil {
		config.NowMillis = func() int64 { return time.Now().UnixMilli() }
	}
	d := &Dispatcher{Config: config, table: newTable(append(groups(), config.Commands)), applying: make(chan struct{}, 1)}
	d.slotCount = config.Store.Count()
	d.longestValue = store.MaxValueBytes
	d.Flights.count.Store(int64(config.Store.Count()))
	d.changedAt = make([]atomic.Int64, config.Store.Count())
	d.blocked.queues = make(map[string]*waitQueue)
	d.blocked.waiters = make(map[int64]*Waiter)
	d.localKeys.names = make(map[string]struct{})
	d.monitors.clients = make(map[int64]func([]byte))
	d.occupied.slots = make(map[slot.Slot]int)
	d.SetSlowLog(DefaultSlowMicros, DefaultSlowEntries)
	if arena, ok := config.Store.(*store.Arena); ok {
		d.longestValue = arena.LongestValue()
		d.arena = arena
		d.eviction.evictor = d.newEvictor()
	}
	d.scripting.open(d)
	config.Store.SetHost(storeHost{d})
	if watched, ok := config.Router.(interface{ OnChange(func()) }); ok {
		watched.OnChange(d.topologyChanged)
	}
	d.vitals.startup = d.measureMemory(readMemory(), d.footprint())
	d.appliedStats = sync.OnceValue(d.NewStats)
	return d
}

// Config holds the parts of the server that a Dispatcher uses.
type Config struct {
	Store  store.Store
	Router Router // finds the owner of a slot; nil: this is a standalone server
	// Cluster changes the topology. It is nil on a standalone server. If it is
	// not nil, Router is the same object.
	Cluster Cluster
	// Migrate runs the command MIGRATE. found reports whether any of the keys
	// existed.
	Migrate func(Migration) (found bool, err error)
	// MigrateLinks returns the number of connections that MIGRATE keeps open
	// for reuse. Nil means 0.
	MigrateLinks func() int
	// Flights holds the keys that MIGRATE is currently moving. Nil means that
	// there are never any.
	Flights *Flights
	Node    Node
	// Clock returns a monotonic time in nanoseconds. It measures how long
	// commands take.
	Clock func() int64
	// Done is closed when the server shuts down. Commands that wait off the
	// event loop then stop waiting.
	Done <-chan struct{}
	// Stir makes the server call Tick soon, even if no command arrives. Stir
	// returns at once. It may be nil if the server calls Tick often anyway.
	Stir func()
	// AwaitRound waits a short time for the event loops to serve the clients
	// that have just been resumed. It may be nil.
	AwaitRound func()
	// Journal receives the changes that replicas and the append-only file need.
	// It receives nothing before RecordChanges is called. Nil discards the
	// changes.
	Journal Journal
	// SlotMigrations moves whole slots to other nodes. Nil means that the
	// server cannot do so.
	SlotMigrations SlotMigrations
	// Lease reports whether the node may still serve clients at the given time.
	// Each event loop calls it at the beginning and the end of a round. After
	// Lease has returned false, the Router refuses the commands of clients. Nil
	// means that the node may always serve them.
	Lease func(now time.Time) bool
	// BeforeReplies completes the work that must be done before a client
	// receives OK, such as writing to disk. After an event loop has run the
	// commands of a round, it calls BeforeReplies before it writes the replies.
	// It does so only if the journal has changed. After an error, the server
	// ends without sending the replies. BeforeReplies may be nil.
	BeforeReplies func() error
	// Replication sends changes to this node's replicas. Following receives the
	// changes of a primary. Both may be nil.
	Replication Replication
	Following   Following
	// Persistence writes and reads the snapshot file. It may be nil.
	Persistence Persistence
	// AppendOnly writes and reads the append-only file. It may be nil.
	AppendOnly AppendOnly
	// Go calls `do` on another goroutine. The server does not end before `do`
	// has returned. If Go is nil, a new goroutine calls `do`.
	Go func(do func())
	// NowMillis returns the Unix time for work off the event loops. Nil means
	// the system's clock.
	NowMillis func() int64
	// NowMicros returns the Unix time for TIME. Nil means the system's clock.
	NowMicros func() int64
	// Attach receives the dispatcher before the server accepts the first
	// connection. It may be nil.
	Attach func(*Dispatcher)
	// Commands holds additional commands, which tests use.
	Commands []Command

	// ProcessBytes is the most memory that the process may have. If it is not 0, the server
	// owns the process, and sets the pace of its garbage collector.
	ProcessBytes int64
}
