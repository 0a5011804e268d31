// Package foreignmoves finds the slot migrations that somebody else makes during a run, and
// measures what they cost its requests. It needs only the slot map and the redirects, so it
// works on managed services, and it changes nothing.
//
// An atomic migration shows only its handover. Its start and end come from the nodes' own
// lists, which are read while slots move and once when the load has ended. For Dragonfly, see pushed.go.
//
// A migration is noticed after it has begun, and known to be over only after a quiet time,
// which is too late for the recorder's windows. The requests are therefore kept in short
// slices of time, and added up once a slice's place is known:
//
//	readings  |     |     |  |  |  |  |  |  |     |
//	signs                 x  x     x
//	          before└──────during─────┘after
package foreignmoves

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// The times between two readings, each of which is one CLUSTER NODES on one node. Together
// they keep the error of a duration below half a second.
const (
	idleInterval = 500 * time.Millisecond
	busyInterval = 100 * time.Millisecond // after a redirect, and while slots move
	readTimeout  = time.Second            // after which the next node is asked
)

// Watch observes a cluster during one measurement. It is a sink for the load's requests.
type Watch struct {
	*collector
	target  targetstate.Target
	nodes   []slot.Node // those of the target, and replicas that have taken over
	asked   int         // the node that gives the next reading
	history *history
	survey  *survey
	members members // nil before the first view

	failures failures
	activity atomic.Pointer[Activity]

	// Changed, if not nil, is called for each change of owners, also for those that the run makes.
	Changed func(Change)
	// Joined, if not nil, is called with the address of each server that joins the cluster.
	Joined func(addr string)
}

var _ request.BatchSink = (*Watch)(nil)

// NewWatch returns a Watch. The run must Claim the slots that it moves itself.
func NewWatch(target targetstate.Target, workers int) *Watch {
	about := target.About // a managed service may move slots in a way of its own
	onlyKeyByKey := about.Service == "" && slices.Equal(about.Can.Strategies, []targets.Strategy{targets.KeyByKey})
	h := newHistory(onlyKeyByKey)
	h.ownMigration = product.Named(about.Product).OwnMigration != ""
	h.surveyGap = surveyInterval(len(target.Topology.Nodes))
	return &Watch{collector: newCollector(workers, h.own), target: target, nodes: target.Topology.Nodes, history: h, survey: newSurvey()}
}

// Run reads the slot map until loadOver is closed, and then once more.
func (w *Watch) Run(ctx context.Context, loadOver <-chan struct{}) {
	ctx, cancel := context.WithCancel(ctx)
	defer w.survey.asking.Wait()
	defer cancel()
	w.history.log.ask = func() ([]nodes.LoggedMigration, error) { return w.migrationLog(ctx) }
	ticks := time.NewTicker(busyInterval)
	defer ticks.Stop()
	for goesOn := true; goesOn; {
		w.read(ctx)
		ticks.Reset(busyInterval)
		goesOn = w.awaitReading(ticks.C, loadOver)
	}
	w.read(ctx)
	w.history.finish(slices.Contains(w.target.About.Can.Strategies, targets.Atomic))
}

// awaitReading waits until the next reading is due, and cuts the requests into slices meanwhile.
// It returns false when the load is over.
func (w *Watch) awaitReading(ticks <-chan time.Time, loadOver <-chan struct{}) bool {
	var redirected <-chan struct{} // nil until the first tick, which spaces the readings
	for waited := busyInterval; ; waited += busyInterval {
		select {
		case <-loadOver:
			return false
		case <-redirected:
			return true
		case <-ticks:
		}
		if w.history.current != nil || waited >= idleInterval {
			return true
		}
		w.history.trail.add(time.Now(), w.take())
		redirected = w.redirected
	}
}

// migrationLog returns the atomic migrations that the primaries of the last view list.
func (w *Watch) migrationLog(ctx context.Context) ([]nodes.LoggedMigration, error) {
	cluster, can := w.target.Cluster.(nodes.MigrationLogger)
	if !can || w.history.last == nil || w.history.ownMigration { // such servers have no list
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	return cluster.MigrationLog(ctx, lists.Map(w.history.last.Primaries, func(p clusternodes.Primary) slot.Node { return p.Node }))
}

// read adds a reading to the history.
func (w *Watch) read(ctx context.Context) {
	w.survey.round(ctx, w.nodes, w.asked, w.view)
	timely, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	view := w.view(timely, w.asked, w.nodes[w.asked])
	if view != nil {
		w.failures.note(view, time.Now())
		w.survey.note(w.asked, view)
		view.Open = w.survey.all()
		w.tellJoined(view)
	}
	w.listPushed(ctx)
	if view != nil && w.history.last == nil {
		w.history.changed = changesSince(w.target.Topology, view)
	}
	before := w.history.lastView
	source := w.history.add(time.Now(), view, w.take())
	for _, c := range w.history.changed {
		c.ByOthers = slices.ContainsFunc(c.Slots, func(s slot.Slot) bool { return !w.history.own.has(s) })
		c.After = before
		c.Before = w.history.lastView
		if w.Changed != nil {
			w.Changed(c)
		}
	}
	w.history.changed = nil
	w.activity.Store(w.history.activity())
	if view == nil {
		w.askNext(ctx)
	} else if i := slices.IndexFunc(w.nodes, func(n slot.Node) bool { return source != "" && n.ID == source }); i >= 0 {
		w.asked = i // only the nodes of a move list its open slots
	}
}

// listPushed asks Dragonfly's nodes for their migrations. Like a survey, it spares a large cluster.
func (w *Watch) listPushed(ctx context.Context) {
	cluster, can := w.target.Cluster.(migrationLister)
	if about := w.target.About; !can || !product.Named(about.Product).DflyCluster || about.CrossSlot { // an emulated cluster has none
		return
	}
	l := w.history.listed
	if !l.isRefused() && time.Since(l.at) >= time.Duration(len(w.nodes))*surveyPerNode {
		l = list(ctx, cluster, w.nodes, w.history.own)
	}
	w.history.takeListing(l)
}

// askNext turns to the next node. After the last one, it looks for promoted replicas.
func (w *Watch) askNext(ctx context.Context) {
	w.asked++
	if w.asked == len(w.nodes) {
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		if now, err := w.target.Cluster.Topology(ctx); err == nil {
			w.nodes = now.Nodes
		}
	}
	w.asked %= len(w.nodes)
}

// view returns the slot map of one node, or nil if that is down or has left the cluster.
func (w *Watch) view(ctx context.Context, i int, node slot.Node) *clusternodes.View {
	text, err := w.target.Cluster.Command(ctx, i, "CLUSTER", "NODES")
	if err != nil {
		return nil
	}
	view, err := clusternodes.ParseView(text, node.Host)
	if err != nil || !view.HasSlots() {
		return nil
	}
	return &view
}

// Emptied reports whether others have moved all slots off the node with an id.
// It may be called at any time, and on a nil Watch.
func (w *Watch) Emptied(id string) bool {
	if w == nil {
		return false
	}
	emptied, known := w.history.emptied.Load(id)
	return known && emptied.(bool)
}

// Activity returns the migration that others are making, or nil. It may be called at any time, and on a nil Watch.
func (w *Watch) Activity() *Activity {
	if w == nil {
		return nil
	}
	return w.activity.Load()
}

// Migrations returns what was observed. Call it after Run has returned.
func (w *Watch) Migrations() []*Migration { return w.history.migrations }

// LeftOpen returns the slots that others had open when the measurement ended, unless a migration
// accounts for them. One large slot may move for longer than a run lasts. Call it after Run has returned.
func (w *Watch) LeftOpen() []slot.Slot { return w.history.leftOpen() }

// Aborted counts the atomic migrations that failed or were cancelled. Call it after Run has returned.
func (w *Watch) Aborted() int { return w.history.log.abortedSince(w.history.firstView) }
