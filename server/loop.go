package server

import (
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/spare"
	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// The limits of an event loop.
const (
	inputBytes      = 256 << 10 // size of the shared buffer for input; incomplete commands are kept in conn.in
	housekeepMillis = 1000
	idleKeepMillis  = 2000 // a connection's buffers are released after it has been idle this long
	// maxHeldRounds limits how many rounds a loop holds back a connection's
	// replies while the client is still sending, that is, while every read
	// fills the buffer. A write after each such read would cost more than
	// running many of the commands.
	maxHeldRounds = 3
)

// loop is an event loop. In each round, it reads from every connection with
// input, runs the commands, and writes all replies:
//
//	wait -> receive … -> run … -> pass changes on -> send … -> wait
//
// Only the loop's goroutine may use the connections, buffers and context. Other
// goroutines pass tasks to it with l.post.
type loop struct {
	server  *Server
	index   int // in Server.loops
	engine  engine
	stats   *command.Stats
	context *command.Context

	conns    []*conn      // indexed by conn.place; nil: the entry is free
	free     []int        // indexes of the free entries in l.conns
	count    atomic.Int64 // number of connections, including those on their way to the loop
	ready    []*conn      // connections with input to read or to run
	served   []*conn      // the previous round's l.ready, whose memory is reused
	dirty    []*conn      // connections with output
	clean    []*conn      // the previous round's l.dirty, whose memory is reused
	input    []byte
	spares   spare.Pool
	counted  spareCounts
	batch    batch
	workers  []*worker // idle
	config   *Config   // the configuration for this round
	now      time.Time
	tidied   int64          // time of the last housekeeping, in Unix milliseconds
	replicas []*conn        // replicas to which this loop sends changes
	stored   int64          // the journal's end when this loop last called BeforeReplies
	expirer  *store.Expirer // nil: the store has none
	stopped  bool
	failure  error // error from BeforeReplies; once it is set, no reply may be sent

	bulkHead [resp.MaxBulkHead]byte // scratch space of sendValue

	noHousekeeping    bool         // no periodic work is due
	wakeUps           atomic.Int64 // number of long waits that ended because of an event
	busy              stopwatch    // total time outside of engine.wait
	bytesIn, bytesOut atomic.Int64

	reads, writes   atomic.Int64                // successful system calls
	replicaBytesOut atomic.Int64                // the part of bytesOut that replicas received
	buffers         atomic.Pointer[bufferSizes] // as of the last housekeeping

	// Other goroutines often use these fields.
	_        [cacheLineBytes]byte
	passed   atomic.Int64 // the journal's end when the loop last passed changes to replicas
	nudged   atomic.Bool  // another loop has woken this one for its replicas, and no round has begun since
	expiring atomic.Bool  // the loop helps to delete expired keys
	_        [cacheLineBytes]byte

	mu     sync.Mutex
	posted []func() // tasks that the loop must run
	ended  bool     // post accepts no more tasks
}

func newLoop(s *Server) (*loop, error) {
	l := &loop{server: s, input: make([]byte, inputBytes), spares: spare.Pool{LimitBytes: spareBytes}}
	l.buffers.Store(new(bufferSizes))
	var err error
	l.engine, err = s.ports.engine(l)
	return l, err
}

// post makes the loop's goroutine run a task soon. It returns false if the loop
// has ended.
func (l *loop) post(task func()) bool {
	l.mu.Lock()
	first := len(l.posted) == 0
	ended := l.ended
	if !ended {
		l.posted = append(l.posted, task)
	}
	if first && !ended { // under the lock: the engine is closed only after l.ended is set
		l.engine.wake()
	}
	l.mu.Unlock()
	return !ended
}

// serve runs the loop until a task sets l.stopped.
func (l *loop) serve() error {
	defer l.endWorkers()
	idle := false
	for !l.stopped {
		wait := briefly
		switch {
		case len(l.ready)+len(l.dirty) > 0: // a connection needs another turn
			wait = atOnce
		case idle && l.noHousekeeping:
			wait = untilWoken
		case idle:
			wait = long
		}
		n, woken, err := l.engine.wait(wait)
		if err != nil {
			l.stop()
			l.runPosted()
			return err
		}
		if n > 0 {
			l.noHousekeeping = false
		}
		rested := n > 0 && wait >= long
		if rested {
			l.wakeUps.Add(1)
		}
		idle = n == 0 && len(l.ready)+len(l.dirty) == 0
		l.now = time.Now()
		l.busy.start(int64(l.now.Sub(l.server.started)))
		l.round(woken)
		l.busy.stop(l.server.clock())
		if rested && l.server.clockPaused.Load() { // after the round, so that the first client's reply is not delayed
			l.server.wakeClock()
		}
	}
	l.runPosted() // run the last tasks too, since their callers may wait for them
	l.context.SeeAll()
	l.passChanges()
	return l.failure
}

func (l *loop) nowMillis() int64 { return l.now.UnixMilli() }

// round handles the events that a wait has found.
func (l *loop) round(woken bool) {
	l.config = l.server.config.Load()
	l.context.NowMillis = l.nowMillis()
	// Run the tasks first: one of them may move a connection to another loop,
	// and that connection must not be in this round's lists. A task that is
	// posted from now on ends the next wait.
	if woken {
		l.nudged.Store(false)
		l.runPosted()
	}
	lease := l.server.dispatcher.Lease
	leased := lease == nil || lease(l.now)
	l.engine.report()
	l.serveReady()
	l.helpExpire()
	l.context.KeepMaxMemory()
	l.passChanges()
	l.context.ForgetSeen()
	if leased && lease != nil && !lease(time.Now()) {
		l.dropReplies()
	}
	l.flushDirty()
	l.countSpares(l.counted.peakBytes)
	l.context.Publish()
	if now := l.nowMillis(); now-l.tidied >= housekeepMillis {
		l.tidied = now
		l.housekeep(now)
	}
}

// flushDirty writes the replies of this round.
func (l *loop) flushDirty() {
	dirty := l.dirty
	l.dirty = l.clean[:0] // receives connections with more output than one turn may write
	for _, c := range dirty {
		c.dirty = false
		switch {
		case c.closed:
		case c.sending && c.heldRounds < maxHeldRounds:
			c.sending = false // set again if the next read fills the buffer
			c.heldRounds++
			l.touch(c)
		default:
			c.heldRounds = 0
			l.flush(c)
			if c.moveTo != nil {
				l.handOver(c)
			}
		}
	}
	clear(dirty)
	l.clean = dirty[:0]
}

// dropReplies closes the connections that have unsent replies from this round.
// It runs if the node's lease on its slots has expired during the round, for
// instance because the process was suspended. Another node may then own the
// slots, without this round's changes.
func (l *loop) dropReplies() {
	for _, c := range l.dirty {
		if !c.closed && c.client.Replica == nil {
			l.close(c)
		}
	}
}

// runPosted runs the posted tasks.
func (l *loop) runPosted() {
	l.mu.Lock()
	posted := l.posted
	l.posted = nil
	l.mu.Unlock()
	for _, task := range posted {
		l.context.SeeAll() // a task may bring the reply of any command
		task()
	}
}

// event handles the signals that the engine reports for a connection.
func (l *loop) event(c *conn, got signals) {
	if got&writable != 0 {
		l.passChanges() // a task may have queued the reply to a write command
		l.flush(c)
	}
	switch {
	case c.closed:
	case c.parked && got&broken != 0:
		l.close(c) // the client cannot get the reply any more
	case c.parked && c.endsWithClient() && got&ended != 0:
		l.close(c)
	case c.parked && !c.unreported && got&readable != 0:
		c.unreported = true
		l.engine.change(c)
	case !c.parked && !c.waiting && got&(readable|broken) != 0:
		l.ready = append(l.ready, c)
	}
}

// close closes a connection at once.
func (l *loop) close(c *conn) {
	if c.closed {
		return
	}
	c.closed = true
	if c.timer != nil {
		c.timer.Stop()
	}
	l.endPostponement(c)
	l.unfeed(c)
	c.backlog.discard(l.server.dispatcher.Replies(), &l.spares)
	l.server.dispatcher.Leave(&c.client, l.nowMillis())
	l.forget(c)
	c.socket.close()
	l.server.clients.Add(-1)
}

// forget removes a connection from the loop.
func (l *loop) forget(c *conn) {
	l.engine.forget(c)
	l.conns[c.place] = nil
	l.free = append(l.free, c.place)
	l.count.Add(-1)
}

// adopt adds a connection to the loop.
func (l *loop) adopt(c *conn) {
	if n := len(l.free); n > 0 {
		c.place, l.free = l.free[n-1], l.free[:n-1]
		l.conns[c.place] = c
	} else {
		c.place = len(l.conns)
		l.conns = append(l.conns, c)
	}
	if err := l.engine.adopt(c); err != nil {
		l.server.log.Warn("cannot serve a connection", "addr", c.client.Addr, "error", err)
		l.close(c)
	}
}
