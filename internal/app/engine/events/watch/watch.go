// Package watch follows the servers of a target through a run: which nodes are down, who owns which
// slots, and which role each server has. During the measurement, it also notices outages in the
// load's requests. It changes nothing on the target, and knows no kinds of events.
package watch

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/app/engine/foreignmoves"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/results"
)

// The recorder keeps separate results for the window of each Period. These two extend the window of
// one in which requests fail.
const (
	// ErrorLead covers requests that were in flight when the period began.
	ErrorLead = 100 * time.Millisecond
	// ErrorTail covers requests that still wait for a connection when it is over. Later failures
	// are a new outage, so the witness must begin a new disruption after the same time.
	ErrorTail = outage.Quiet
)

// ServePoll is the time between two looks at whether slots are served again.
const ServePoll = 50 * time.Millisecond

// Options says what a Watch looks for.
type Options struct {
	Recorder *results.Recorder
	Workers  int // of the load's driver
	// Witness makes it look for outages in the load's own requests.
	Witness bool
	// Observe makes it look for migrations that others make. It needs Witness.
	Observe bool
}

// Watch watches the target during one measurement.
type Watch struct {
	Clock    *sinks.Clock        // converts times to those of the load's driver
	Witness  *outage.Witness     // records which requests succeed and fail; nil: outages are not detected by requests
	Others   *foreignmoves.Watch // finds the migrations of others; nil: not watched
	LoadOver chan struct{}       // is closed by EndLoad

	target    targetstate.Target
	nodes     *Nodes
	recorder  *results.Recorder
	watching  sync.WaitGroup // waits for the watches, which may still find an outage or a migration
	observers sync.WaitGroup // waits for the goroutines that observe nodes that are down

	alarm    atomic.Pointer[alarm]
	alarms   atomic.Int32
	expected atomic.Int32  // number of current events and outages that make requests fail
	shutAt   atomic.Int64  // when the clients had recovered from the latest of these
	observe  func(*Period) // called for each node that goes down
}

// New returns the watch of a measurement.
func New(nodes *Nodes, o Options) *Watch {
	w := &Watch{target: nodes.Target, nodes: nodes, recorder: o.Recorder, Clock: sinks.NewClock(o.Workers), LoadOver: make(chan struct{})}
	if o.Witness {
		w.Witness = outage.NewWitness(w.target.Topology, o.Workers, w.requestsFail, nodes.moving...)
	}
	if o.Observe {
		w.Others = foreignmoves.NewWatch(w.target, o.Workers)
		nodes.others.Store(w.Others)
	}
	return w
}

// Begin begins to watch, until EndLoad. joined, if not nil, gets the address of each server that joins the cluster.
func (w *Watch) Begin(ctx context.Context, joined func(addr string)) {
	w.observe = func(away *Period) { w.Go(func() { w.follow(ctx, away) }) }
	w.nodes.setWatch(w)
	if w.Witness != nil {
		w.watching.Go(func() { w.watchClients(ctx) })
	}
	if w.Others != nil {
		w.Others.Changed = func(c foreignmoves.Change) { w.noteChange(ctx, c) }
		w.Others.Joined = joined
		w.watching.Go(func() { w.Others.Run(ctx, w.LoadOver) })
	}
}

// Go runs a function that must return once the load is over.
func (w *Watch) Go(observe func()) { w.observers.Go(observe) }

// EndLoad says that the load has ended.
func (w *Watch) EndLoad() {
	w.nodes.setWatch(nil)
	close(w.LoadOver)
}

// AwaitEnd waits for the goroutines of the watch. Call it after EndLoad.
func (w *Watch) AwaitEnd() {
	w.watching.Wait()
	w.observers.Wait()
}

// Poll calls done at regular intervals until it returns true. poll returns
// false if the load or ctx ends first.
func (w *Watch) Poll(ctx context.Context, interval time.Duration, done func() bool) bool {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for !done() {
		select {
		case <-ctx.Done():
			return false
		case <-w.LoadOver:
			return false
		case <-ticker.C:
		}
	}
	return true
}

// Wait waits for the duration d, but no longer than the load or ctx lasts.
func (w *Watch) Wait(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-w.LoadOver:
	case <-time.After(d):
	}
}

// GoesOn reports whether the load is still being sent and ctx has not ended.
func (w *Watch) GoesOn(ctx context.Context) bool {
	select {
	case <-w.LoadOver:
		return false
	default:
		return ctx.Err() == nil
	}
}
