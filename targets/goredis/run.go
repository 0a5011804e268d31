package goredis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/base/await"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/endpoint"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// run is the state of one phase.
type run struct {
	driver *Driver
	client redis.UniversalClient
	load   request.Load
	lanes  []lane // nil in a closed loop
	start  time.Time

	tallies []workerTally // each is guarded by the worker's lock in driver.recorders

	cut          context.CancelFunc // cancels all calls to go-redis
	wasCut       atomic.Bool
	reachability nodes.GoneWatch

	ending sync.Once
	stop   chan struct{} // closed when no more requests may be sent
	// The fields below are written before stop is closed. They may be read
	// after that.
	endAt int64  // time at which stop was closed, or 0
	why   string // why the phase ended early, or ""
	gone  bool   // true if no node could be reached
}

// workerTally holds one worker's part of the tally.
type workerTally struct {
	sent, lastDue, lastDone int64
	_                       [104]byte // keeps the workers' counts on separate cache lines
}

// Run sends one phase of a load. Timestamps in outcomes and in the tally are
// relative to the start of the phase, so Tally.Origin is 0. In a closed loop,
// client i sends the requests of stream i.
//
// After the last request, Run waits for outstanding replies (the drain). It
// waits at most DrainNanos, or targets.DefaultDrain if DrainNanos is 0. If
// DrainNanos is negative, Run does not wait. In a phase without Nanos, the
// drain begins when a client takes the last request.
func (d *Driver) Run(ctx context.Context, load request.Load) (request.Tally, error) {
	d.running.Lock()
	defer d.running.Unlock()
	if d.closed {
		return request.Tally{}, errors.New("go-redis: the driver is closed")
	}
	if err := d.check(load); err != nil {
		return request.Tally{}, err
	}
	if d.options.Unpipelined && load.Pipeline > 1 {
		_ = d.drop() // a failure to close does not matter
		defer d.drop()
	}
	if err := d.open(); err != nil {
		return request.Tally{}, err
	}
	if cluster, ok := d.client.(*redis.ClusterClient); ok && d.access.Reads != nil {
		cluster.ReloadState(ctx) // at first, a new cluster does not list its replicas
	}
	load.Pipeline = max(load.Pipeline, 1)
	r := &run{
		driver: d, client: d.client.(redis.UniversalClient), load: load, start: load.Start,
		stop: make(chan struct{}), reachability: make(nodes.GoneWatch, 1),
		tallies: make([]workerTally, len(d.recorders)),
	}
	if r.start.IsZero() {
		r.start = time.Now()
	}
	if load.Began != nil {
		load.Began(r.start)
	}
	if load.Streams[0].Schedule != nil {
		var err error
		if r.lanes, err = openLanes(load, laneCount(load, runtime.GOMAXPROCS(0))); err != nil {
			return request.Tally{}, err
		}
		defer closeLanes(r.lanes)
	}
	faults := r.runClients(ctx)
	if r.wasCut.Load() {
		d.client = nil // cutOff has closed the client
	}
	tally := request.Tally{Aborted: r.why, TargetGone: r.gone}
	for _, own := range r.tallies {
		tally.Sent += own.sent
		tally.End = max(tally.End, own.lastDue)
		tally.DrainEnd = max(tally.DrainEnd, own.lastDone)
	}
	return tally, faults
}

// runClients runs the logical clients and the watchers until all have ended.
// When ctx ends, the calls to go-redis continue until the drain is over, so
// that requests can still be answered.
func (r *run) runClients(ctx context.Context) error {
	var calls context.Context
	calls, r.cut = context.WithCancel(context.WithoutCancel(ctx))
	defer r.cut()
	watch, over := context.WithCancel(context.WithoutCancel(ctx))
	defer over()
	var clients, watchers sync.WaitGroup
	faults := make([]error, r.load.Connections)
	streams := request.Shares(r.load)
	for i := range r.load.Connections {
		c := newLogicalClient(r, i)
		clients.Go(func() {
			if r.lanes != nil {
				faults[i] = c.openLoop(calls)
			} else {
				faults[i] = c.closedLoop(calls, &streams[i])
			}
		})
	}
	watchers.Go(func() { r.watchTime(ctx, watch) })
	watchers.Go(func() { r.watchTarget(watch) })
	clients.Wait()
	over()
	watchers.Wait()
	for _, l := range r.lanes {
		r.giveUpOverdue(l.feed)
	}
	return errors.Join(faults...)
}

// giveUpOverdue records the requests that were due before the end, but that no
// client took. They count as unsent.
func (r *run) giveUpOverdue(feed *request.Feed) {
	var q request.Request
	now := r.now()
	for feed.Overdue(&q, r.endAt) {
		q.Outcome = request.Outcome{Status: request.Unsent, Node: -1, Ready: q.Due, Done: now}
		r.record(0, &q)
	}
}

func (r *run) now() int64 { return int64(time.Since(r.start)) }

// call calls go-redis with a context that ends after the user's timeout, if
// there is one.
func (r *run) call(ctx context.Context, library func(context.Context)) {
	if limit := r.driver.options.Timeout; limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	library(ctx)
}

// processBatch sends commands together, and waits for their replies.
//
// A cluster client sends PUBLISH to any node, but only a cluster that gossips passes the message
// on to the others. So it goes to the owner of its channel's slot, as with the wire driver.
func (r *run) processBatch(ctx context.Context, commands []*command) {
	cluster, isCluster := r.client.(*redis.ClusterClient)
	if !isCluster || !slices.ContainsFunc(commands, (*command).publishes) {
		r.process(ctx, r.client, commands...)
		return
	}
	parts := map[redis.UniversalClient][]*command{}
	for _, cmd := range commands {
		to := r.client
		if cmd.publishes() {
			if owner, err := cluster.MasterForKey(ctx, string(cmd.request.Key())); err == nil {
				to = owner
			}
		}
		parts[to] = append(parts[to], cmd)
	}
	var sending sync.WaitGroup
	for to, part := range parts {
		sending.Go(func() { r.process(ctx, to, part...) })
	}
	sending.Wait()
}

// process sends one command, or a pipeline of several, and waits for the replies.
func (r *run) process(ctx context.Context, to redis.UniversalClient, commands ...*command) {
	switch len(commands) {
	case 0:
	case 1:
		r.call(ctx, func(ctx context.Context) {
			_ = to.Process(ctx, commands[0]) // the error is stored in the command
		})
	default:
		r.processAll(ctx, to.Pipeline(), commands)
	}
}

// processAll sends commands together, and waits for their replies.
func (r *run) processAll(ctx context.Context, pipe redis.Pipeliner, commands []*command) {
	r.call(ctx, func(ctx context.Context) {
		for _, cmd := range commands {
			_ = pipe.Process(ctx, cmd) // only adds the command to the pipeline
		}
		_, _ = pipe.Exec(ctx) // each command has its own error
	})
}

// end stops the sending of requests. If the phase ends early, the first
// argument is the reason. Only the first call has an effect.
func (r *run) end(why string, gone bool) {
	r.ending.Do(func() {
		r.why, r.gone, r.endAt = why, gone, r.now()
		close(r.stop)
	})
}

// cutOff abandons all requests that have no reply yet. It closes the
// connections, because go-redis waits for a reply even if the context has
// ended.
func (r *run) cutOff() {
	r.wasCut.Store(true)
	r.cut()
	_ = r.client.Close() // nobody needs the missing replies any more
}

// isTimeUp reports whether the phase has lasted for its length.
func (r *run) isTimeUp() bool {
	length := r.load.Length()
	return length > 0 && r.now() >= length
}

// awaitTimeUp closes a channel when the phase has lasted for its length, which may change meanwhile.
func (r *run) awaitTimeUp(ctx context.Context, timeUp chan<- struct{}) {
	for !r.isTimeUp() {
		if await.Pause(ctx, lengthCheck) != nil {
			return
		}
	}
	close(timeUp)
}

// lengthCheck is the most by which the drain of a phase begins late.
const lengthCheck = 50 * time.Millisecond

// watchTime ends the phase when its time is over or ctx ends. After the drain,
// it abandons all unanswered requests. It returns when watch ends.
func (r *run) watchTime(ctx, watch context.Context) {
	timeUp := make(chan struct{})
	go r.awaitTimeUp(watch, timeUp)
	select {
	case <-watch.Done():
		return
	case <-timeUp: // clients check the time themselves, and still send overdue requests
	case <-ctx.Done():
		r.end(context.Cause(ctx).Error(), false)
	case <-r.stop:
	}
	drain := cmp.Or(time.Duration(r.load.DrainNanos), targets.DefaultDrain)
	draining, cancel := context.WithTimeout(watch, drain)
	defer cancel()
	select {
	case <-draining.Done():
	case <-ctx.Done(): // whoever stops a load does not wait out a stall
		_ = await.Pause(draining, targets.DefaultTimeout)
	}
	if watch.Err() == nil {
		r.end("", false)
		r.cutOff()
	}
}

// watchTarget ends the phase at once if no node can be reached for GoneAfter.
// It returns when watch ends.
func (r *run) watchTarget(watch context.Context) {
	limit := targets.GoneAfter(r.load.Nanos, r.driver.options.GoneAfter, r.driver.options.TimedGoneAfter)
	if err := r.reachability.Await(watch, limit, r.reach); err != nil {
		r.end(err.Error(), true)
		r.cutOff()
	}
}

// reach tries to connect to the nodes until one accepts. If none does, it
// returns the error of the last attempt.
func (r *run) reach(ctx context.Context) (err error) {
	dialer := net.Dialer{Timeout: targets.DefaultConnectTimeout}
	for _, addr := range r.driver.Nodes() {
		var conn net.Conn
		addr = r.driver.access.Dial(addr)
		conn, err = dialer.DialContext(ctx, endpoint.Network(addr), addr)
		if err == nil {
			return conn.Close()
		}
	}
	return err
}

// record passes a finished request to the sink.
func (r *run) record(client int, q *request.Request) {
	worker := client % len(r.driver.recorders)
	recorder := &r.driver.recorders[worker]
	recorder.Lock()
	defer recorder.Unlock()
	own := &r.tallies[worker]
	if q.Written != 0 {
		own.sent++
	}
	own.lastDue = max(own.lastDue, q.Due)
	own.lastDone = max(own.lastDone, q.Done)
	r.load.Sink.Record(worker, q)
}

// refill fills next with the write that follows a cache miss. It returns false
// if there is none.
func (r *run) refill(client int, missed, next *request.Request) bool {
	if r.load.Refill == nil || missed.Status != request.Miss || missed.Write {
		return false
	}
	worker := client % len(r.driver.recorders)
	recorder := &r.driver.recorders[worker]
	recorder.Lock()
	defer recorder.Unlock()
	return r.load.Refill(worker, missed, next)
}

// check returns an error if the load is invalid.
func (d *Driver) check(load request.Load) error {
	if err := load.Validate(); err != nil {
		return fmt.Errorf("go-redis: %w", err)
	}
	switch {
	case load.Connections > MaxConnections:
		return fmt.Errorf("go-redis: %d connections: must be 1 to %d", load.Connections, MaxConnections)
	case load.Pipeline < 0 || load.Pipeline > targets.MaxPipeline:
		return fmt.Errorf("go-redis: pipeline %d: must be 1 to %d", load.Pipeline, targets.MaxPipeline)
	}
	return nil
}
