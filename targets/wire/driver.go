package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Driver sends loads. Each of its workers has an event loop.
type Driver struct {
	options Options
	target  target
	book    *addressBook
	loops   []engine
	running sync.Mutex
	closed  bool // guarded by d.running
}

var (
	_ request.Driver    = (*Driver)(nil)
	_ targets.Connector = (*Driver)(nil)
	_ targets.NodeNamer = (*Driver)(nil)
	_ targets.Quoter    = (*Driver)(nil)
)

// New returns a driver for a target. topology describes the nodes and slots of
// a cluster. The target is a single server if topology is nil, or if access is
// for a single server. New does not connect: a connection is opened when the
// first request needs it.
//
// Close closes the connections and descriptors.
func New(access targets.Access, topology *slot.Topology, o Options) (*Driver, error) {
	if err := o.Validate(); err != nil {
		return nil, fmt.Errorf("wire: %w", err)
	}
	t, err := checkTarget(access, topology, o)
	if err != nil {
		return nil, err
	}
	d := &Driver{options: o.withDefaults(), target: t, book: newAddressBook(t)}
	for i := range d.options.Threads {
		l, err := newEngine(newCore(i, t, d.options, d.book), t, o)
		if err != nil {
			return nil, errors.Join(err, d.Close())
		}
		d.loops = append(d.loops, l)
	}
	return d, nil
}

// Workers returns the number of workers that record outcomes.
func (d *Driver) Workers() int { return d.options.Threads }

// Nodes returns the addresses of the nodes, indexed by request.Outcome.Node. It
// begins with the target's own nodes, in the order of the topology. Nodes
// learned from redirects come after them.
func (d *Driver) Nodes() []string { return d.book.addrs() }

// Quotes returns the first error text that servers sent for each class of
// errors.
func (d *Driver) Quotes() map[string]string { return d.book.quotes.All() }

// Close closes the connections. It waits for a running phase.
func (d *Driver) Close() error {
	d.running.Lock()
	defer d.running.Unlock()
	if d.closed {
		return nil
	}
	d.closed = true
	for _, l := range d.loops {
		l.close()
	}
	d.book.close()
	return nil
}

// Run sends one phase. All timestamps in outcomes and in the tally are relative
// to the start of the phase, so Tally.Origin is 0.
//
// Worker i mod N sends stream i. N is the least of the driver's workers, the load's threads
// and its connections. If that would load the workers of an open loop unevenly,
// some streams are split. A request limit is divided evenly among the streams,
// so that the requests do not depend on the number of workers, unless the load is
// pooled. In the closed loop, stream i is client i. After the last request, Run waits
// for the missing replies, which is called the drain. It waits at most DrainNanos, or
// targets.DefaultDrain if DrainNanos is 0. If DrainNanos is negative, Run does
// not wait.
//
// When ctx ends, Run sends no more requests, waits for the missing replies, and
// returns normally.
func (d *Driver) Run(ctx context.Context, load request.Load) (request.Tally, error) {
	d.running.Lock()
	defer d.running.Unlock()
	if d.closed {
		return request.Tally{}, errors.New("wire: the driver is closed")
	}
	if err := d.check(load); err != nil {
		return request.Tally{}, err
	}
	threads := d.threads(load.Threads)
	phases, splits := divide(load, min(threads, load.Connections))
	d.disconnect(len(phases))
	d.book.restartPaces()
	all := &shared{loops: d.loops[:len(phases)], gone: make([]atomic.Bool, len(phases))}
	tally := request.Tally{
		BusyShare: make([]float64, threads),
		CPUNanos:  make([]int64, threads),
		WaitNanos: make([]int64, threads),
		Spinning:  d.options.Spin,
	}
	raw := runtime.GOMAXPROCS(0) > len(phases)
	start := load.Start
	if start.IsZero() {
		start = time.Now()
	}
	if load.Began != nil {
		load.Began(start)
	}
	var wait sync.WaitGroup
	errs := make([]error, len(phases))
	for i, p := range phases {
		l := d.loops[i]
		l.starts(start, raw)
		l.state().limits.queueBytes = max(1, d.options.QueueBytes/int64(len(phases)))
		wait.Go(func() { errs[i] = d.runWorker(i, p, all, &tally) })
	}
	told := make(chan struct{})
	unhook := context.AfterFunc(ctx, func() {
		all.end(&ending{text: context.Cause(ctx).Error()})
		close(told)
	})
	wait.Wait()
	if !unhook() {
		<-told
	}
	for _, parts := range splits {
		parts.rejoin()
	}
	d.sum(&tally, len(phases), all)
	manyHandshakes := d.target.connection.TLS != nil && load.Churn.Every > 0
	if !measuresCPU || d.options.Portable || manyHandshakes {
		tally.CPUNanos = nil // not known: other threads did a part of the work
		tally.WaitNanos = nil
	}
	err := errors.Join(errs...)
	if err != nil {
		tally.Aborted = err.Error()
	}
	return tally, err
}

// threads returns the number of workers for a value of request.Load.Threads.
func (d *Driver) threads(most int) int {
	if most <= 0 {
		return len(d.loops)
	}
	return min(most, len(d.loops))
}

// runWorker runs one worker's phase on a separate thread. The thread ends with
// the goroutine, because its CPU affinity and time slice must not affect other
// goroutines.
//
// A netLoop gets a thread only to be pinned. Without one, it runs on the thread that
// has just read a reply, and no second thread must wake up before the reply is timed.
func (d *Driver) runWorker(i int, p phase, all *shared, tally *request.Tally) error {
	l := d.loops[i]
	if _, portable := l.(*netLoop); !portable || len(d.options.CPUs) > 0 {
		runtime.LockOSThread()
		preferWaking()
	}
	if cpus := d.options.CPUs; len(cpus) > 0 {
		if err := pin(cpus[i%len(cpus)]); err != nil {
			err = fmt.Errorf("wire: worker %d: pinning to CPU %d: %w", i, cpus[i%len(cpus)], err)
			all.end(&ending{text: err.Error(), abort: true})
			return err
		}
	}
	waited := threadWaits()
	before, cpu := l.now(), threadCPU()
	l.state().run(l, p, all)
	tally.CPUNanos[i] = threadCPU() - cpu
	if took := l.now() - before; took > 0 {
		tally.BusyShare[i] = max(0, 1-float64(l.idled())/float64(took))
	}
	tally.WaitNanos[i] = threadWaits() - waited
	all.leave(i)
	return nil
}

// sum adds the results of the workers to the tally.
func (d *Driver) sum(tally *request.Tally, workers int, all *shared) {
	for _, l := range d.loops[:workers] {
		c := l.state()
		tally.Sent += c.sent
		tally.Connections += c.mostOpen
		tally.Dropped += c.dropped
		tally.Connects = tally.Connects.Plus(c.connects)
		tally.NoPorts += c.noPorts
		tally.Postponed += c.cap.postponed
		tally.Conditional += c.conditional
		timed := !c.phase.closed
		if r := c.recorded; r != nil {
			tally.Waits += r.waits
			tally.WaitBytesOut += r.waitBytesOut
			tally.WaitBytesIn += r.waitBytesIn
			tally.Unserved += r.unserved
			timed = r.schedule != nil
		}
		if !timed {
			tally.End = max(tally.End, c.lastReady)
		} else {
			tally.End = max(tally.End, c.lastDue)
		}
		tally.DrainEnd = max(tally.DrainEnd, c.lastDone)
		tally.Aborted = cmp.Or(tally.Aborted, c.aborted)
	}
	tally.TargetGone = all.targetGone.Load()
}

// check returns an error if a load is invalid.
func (d *Driver) check(load request.Load) error {
	if err := load.Validate(); err != nil {
		return fmt.Errorf("wire: %w", err)
	}
	switch {
	case load.Pipeline < 0 || load.Pipeline > targets.MaxPipeline:
		return fmt.Errorf("wire: pipeline %d: must be 1 to %d", load.Pipeline, targets.MaxPipeline)
	case load.Churn.Every < 0 || load.Churn.Every > math.MaxInt32 || load.Churn.RampNanos < 0:
		return fmt.Errorf("wire: churn %+v: want 0 to %d requests, and a ramp of 0 or more", load.Churn, math.MaxInt32)
	case load.Recorded && len(load.Streams) != min(d.threads(load.Threads), load.Connections):
		return fmt.Errorf("wire: %d recorded streams: want one for each worker", len(load.Streams))
	case load.Slots != 0 && d.target.topology != nil && load.Slots != int(d.target.topology.Count()):
		return fmt.Errorf("wire: the load is for %d slots, but the system has %d", load.Slots, d.target.topology.Count())
	}
	return nil
}

// divide divides a load among workers. It also returns the streams that it has split.
func divide(load request.Load, workers int) ([]phase, []split) {
	hands, splits := deal(load, workers)
	drain := cmp.Or(load.DrainNanos, int64(targets.DefaultDrain))
	pool := poolOf(load)
	phases := make([]phase, workers)
	for i := range phases {
		phases[i] = phase{
			closed: load.Streams[0].Schedule == nil, conns: clientsOf(i, workers, load.Connections), pipeline: max(1, load.Pipeline),
			streams: hands[i], nanos: load.Nanos, earlyEnd: load.End, drain: max(0, drain), sink: load.Sink, refill: load.Refill,
			churn: churnOf(load, i, workers), capped: load.Capped && !load.Closed(), pooled: pool,
			failsAtLogin:     load.FailsAtLogin,
			countsIterations: load.CountsIterations && load.Requests > 0,
		}
		if load.Recorded {
			phases[i] = recordedPhase(phases[i], load.Streams[i])
		}
	}
	return phases, splits
}

// clientsOf returns one worker's share of the clients.
func clientsOf(worker, workers, clients int) int {
	if worker < clients%workers {
		return clients/workers + 1
	}
	return clients / workers
}
