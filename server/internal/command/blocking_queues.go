package command

import (
	linked "container/list"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// blocked holds the blocked clients. Lock slots before blocked.mu, and never
// after it.
type blocked struct {
	mu      sync.Mutex
	queues  map[string]*waitQueue
	ready   []*waitQueue // queues whose keys have changed; the earliest change is first
	waiters map[int64]*Waiter
	waits   int // number of clients in waiters that wait for replicas rather than keys
}

// waitQueue holds the clients that wait for the same key. The first one has
// waited longest. The store calls Touch when the key changes.
type waitQueue struct {
	dispatcher *Dispatcher
	key        []byte
	slot       slot.Slot
	clients    linked.List // the elements are of type *waitedKey
	ready      bool        // the queue is in blocked.ready
	later      bool        // serve the queue when no slot is locked, since it needs several slots
}

// waitedKey is a key for which a client waits, and the client's place in the
// queue of that key.
type waitedKey struct {
	waiter *Waiter
	key    []byte
	slot   slot.Slot
	queue  *waitQueue // nil: the client has left the queue
	place  *linked.Element
}

// A Waiter has one of these states:
//
//	waiting <---> serving      the command runs again, and may have to wait once more
//	   |             |
//	   +--> ended <--+
const (
	waiting int32 = iota
	serving
	ended
)

// Waiter describes a blocked client and its command.
type Waiter struct {
	// TimeoutMillis is the timeout of the command, or 0 for none. The event
	// loop must call TimeOut when it expires.
	TimeoutMillis int64

	dispatcher *Dispatcher
	client     Client // copy of the client's state when it blocked
	deliver    func(reply []byte)
	command    *Command
	args       [][]byte
	kind       store.Type
	// gone is the error that the client gets if the type of its key changes, or
	// the key is deleted. If it is "", the client continues to wait.
	gone     string
	keys     []waitedKey
	replicas int64    // number of replicas for which the client waits; 0: it waits for keys
	changed  int64    // the replicas must have the changes up to this offset
	others   [][]byte // keys that the command uses, but for which it does not wait
	state    atomic.Int32
	// retrying is held while the command runs again. Whoever has changed another of its
	// keys waits for the outcome, since the client must get that change if it stays blocked.
	retrying sync.Mutex
	// late holds a reply, such as a timeout reply, that arrived while the command
	// was being retried. If the retry finds nothing, this reply ends the wait.
	late atomic.Pointer[[]byte]
}

var _ store.Watcher = (*waitQueue)(nil)

// Touch is called by the store when the key changes. The clients in the queue
// are served after the command that has changed the key.
func (q *waitQueue) Touch() { q.mark(false) }

// wake works like Touch, for callers that do not serve the queue afterwards.
func (q *waitQueue) wake() {
	q.Touch()
	q.dispatcher.stir()
}

// postpone marks the queue to be served later, when no slot is locked.
func (q *waitQueue) postpone() { q.mark(true) }

// mark adds the queue to blocked.ready. If `later` is true, the queue is served
// only when no slot is locked.
func (q *waitQueue) mark(later bool) {
	b := &q.dispatcher.blocked
	b.mu.Lock()
	defer b.mu.Unlock()
	q.later = later
	b.markReady(q)
}

// markReady adds a queue to b.ready. The caller must hold b.mu.
func (b *blocked) markReady(q *waitQueue) {
	if !q.ready {
		q.ready = true
		b.ready = append(b.ready, q)
		q.dispatcher.pending.Add(1)
	}
}

// nextReady removes a queue from blocked.ready and returns it. If `held` is not
// nil, only queues in those locked slots qualify. The result is nil if no queue
// qualifies.
func (d *Dispatcher) nextReady(held *heldSlots) *waitQueue {
	b := &d.blocked
	b.mu.Lock()
	defer b.mu.Unlock()
	for i, q := range b.ready {
		if held != nil && (q.later || held.table(q.slot) == nil) {
			continue
		}
		b.ready = slices.Delete(b.ready, i, i+1)
		q.ready, q.later = false, false
		d.pending.Add(-1)
		return q
	}
	return nil
}

// enqueue adds a client to the queue of a key. The caller has locked the slot
// of the key.
func (b *blocked) enqueue(d *Dispatcher, k *waitedKey, t store.Table) {
	b.mu.Lock()
	defer b.mu.Unlock()
	q := b.queues[string(k.key)]
	if q == nil {
		q = &waitQueue{dispatcher: d, key: slices.Clone(k.key), slot: k.slot}
		b.queues[string(q.key)] = q
		t.Watch(k.key, q)
	}
	k.queue, k.place = q, q.clients.PushBack(k)
}

// add adds a client to b.waiters.
func (b *blocked) add(w *Waiter) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.waiters[w.client.ID] = w
	if w.replicas > 0 {
		b.waits++
	}
}

// remove removes a client from all its queues. If a queue is then empty, it
// must be removed too, but only with its slot locked. Therefore, remove adds it
// to b.ready.
func (b *blocked) remove(w *Waiter) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.waiters[w.client.ID] == w {
		delete(b.waiters, w.client.ID)
		if w.replicas > 0 {
			b.waits--
		}
	}
	for i := range w.keys {
		k := &w.keys[i]
		q := k.queue
		if q == nil {
			continue
		}
		q.clients.Remove(k.place)
		k.queue, k.place = nil, nil
		if q.clients.Len() == 0 {
			b.markReady(q)
		}
	}
}

// next returns the first client in a queue or, if `tried` is not nil, the
// client after that one. If the queue is empty, next removes it and returns
// nil. t is the table of the key, whose slot is locked.
func (b *blocked) next(q *waitQueue, tried *Waiter, t store.Table) *Waiter {
	b.mu.Lock()
	defer b.mu.Unlock()
	if q.clients.Len() == 0 {
		if b.queues[string(q.key)] == q {
			delete(b.queues, string(q.key))
			t.Unwatch(q.key, q)
		}
		return nil
	}
	place := q.clients.Front()
	if tried != nil {
		for i := range tried.keys {
			if tried.keys[i].queue == q {
				place = tried.keys[i].place.Next()
			}
		}
	}
	if place == nil {
		return nil
	}
	return place.Value.(*waitedKey).waiter
}

// othersOf returns the keys that the queue's blocked commands use but do not
// wait for.
func (b *blocked) othersOf(q *waitQueue) (keys [][]byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for place := q.clients.Front(); place != nil; place = place.Next() {
		keys = append(keys, place.Value.(*waitedKey).waiter.others...)
	}
	return keys
}

// all returns all blocked clients.
func (b *blocked) all() []*Waiter {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Collect(maps.Values(b.waiters))
}

// find returns the blocked client with the given id, or nil.
func (b *blocked) find(id int64) *Waiter {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.waiters[id]
}

// count returns the number of blocked clients.
func (b *blocked) count() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.waiters)
}

// timed returns the number of blocked clients that have a timeout.
func (b *blocked) timed() (n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, w := range b.waiters {
		n += handler.BoolToInt(w.TimeoutMillis > 0)
	}
	return n
}

// claim changes the state from waiting to serving. Only the caller may then
// serve the client. It returns false if the wait has ended. The caller must hold
// w.retrying.
func (w *Waiter) claim() bool { return w.state.CompareAndSwap(waiting, serving) }

// unclaim changes the state back to waiting. If a reply was stored in w.late in
// the meantime, unclaim ends the wait with that reply.
func (w *Waiter) unclaim() {
	w.state.Store(waiting)
	if reply := w.late.Load(); reply != nil {
		w.cancel(*reply)
	}
}

// EndWait must be called when a blocked client has received its reply.
func (d *Dispatcher) EndWait(client *Client) {
	if w := client.Waiter; w != nil && w.replicas == 0 && d.alert.Load()&alertRecorded != 0 {
		client.changed = d.Journal.End() // the command may have made changes, which are in the journal by now
	}
	client.Waiter = nil
}

// end ends the wait with a reply. The caller must have moved w.state out of
// `waiting`, so that no other goroutine ends the wait too.
func (w *Waiter) end(reply []byte) {
	w.state.Store(ended)
	w.dispatcher.blocked.remove(w)
	w.deliver(reply)
}

// cancel ends the wait with a reply. If the command is running again right now,
// cancel returns false. The reply is then used only if the command finds
// nothing.
func (w *Waiter) cancel(reply []byte) bool {
	w.late.Store(&reply)
	if !w.state.CompareAndSwap(waiting, ended) {
		return false
	}
	w.end(reply)
	return true
}

// TimeOut ends the wait with the reply for a timeout. For the result, see
// cancel.
func (w *Waiter) TimeOut() bool {
	if w.replicas > 0 {
		return w.cancel(resp.AppendInt(nil, w.dispatcher.acknowledged(w.changed)))
	}
	return w.cancel(resp.AppendNullArray(nil, w.client.Proto))
}

// Fail ends the wait with an error. For the result, see cancel.
func (w *Waiter) Fail(message string) bool { return w.cancel(resp.AppendError(nil, message)) }

// topologyChanged must be called when slots may have moved. Clients that wait
// for keys of moved slots are redirected soon afterwards. The caller may hold
// slot locks.
func (d *Dispatcher) topologyChanged() {
	if !d.rerouted.Swap(true) {
		d.pending.Add(1)
		d.stir()
	}
}

// followTopology redirects the blocked clients whose keys are in slots that
// have moved to other nodes.
func (c *Context) followTopology() {
	if c.Router == nil {
		return
	}
	c.unsubscribeMoved()
	for _, w := range c.blocked.all() {
		if len(w.keys) == 0 { // the client waits for replicas, and not for keys
			continue
		}
		s := w.keys[0].slot
		route := c.Router.Route(s)
		decided := waitRouting(route)
		if decided == runHere {
			continue
		}
		if decided == replyUnbound && (c.Cluster == nil || !c.Cluster.Map().Serves()) {
			decided = replyDown
		}
		x := Context{Dispatcher: c.Dispatcher, Slot: s} // only for writing an error
		x.redirect(decided, route.Addr)
		w.cancel(x.Out)
	}
}

// waitRouting returns what becomes of a client that waits for a key with the
// given route. With runHere, it continues to wait.
func waitRouting(route topology.Route) routing {
	switch route.Kind {
	case topology.Moved:
		return replyMoved
	case topology.Unbound:
		return replyUnbound
	case topology.Down:
		return replyDown
	}
	return runHere
}

// waitReplicas handles WAIT. It replies with the number of replicas that have
// the client's changes. The client is blocked until enough replicas have them,
// or until the timeout has passed.
func waitReplicas(c *Context) {
	if _, following := c.upstream(); following {
		c.Error("ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica " +
			"is configured to be writable (which is not the default) writes to replicas are just local and are not propagated.")
		return
	}
	replicas, ok := c.IntArg(1)
	if !ok {
		return
	}
	timeout, ok := c.MillisArg(2, math.MaxInt64)
	if !ok {
		return
	}
	have := c.acknowledged(c.Client.changed)
	if have >= replicas || c.mode != Direct || c.detached || c.Replication == nil {
		c.Int(have)
		return
	}
	c.waiter = &Waiter{dispatcher: c.Dispatcher, TimeoutMillis: timeout, command: c.Command, args: CloneArgs(c.Args),
		replicas: replicas, changed: c.Client.changed}
}

// acknowledged returns how many replicas have applied the changes up to offset.
func (d *Dispatcher) acknowledged(offset int64) int64 {
	if d.Replication == nil {
		return 0
	}
	return int64(d.Replication.Acknowledged(offset))
}

// awaitReplicas must be called when a client has just been blocked in WAIT. It
// asks the replicas for their offsets.
func (d *Dispatcher) awaitReplicas(w *Waiter) {
	d.Replication.AskReplicas()
	w.countReplicas() // a replica may have reported its offset before the client was in blocked.waiters
}

// replicasAcknowledged must be called when a replica has reported its offset.
// It ends each WAIT for which enough replicas now have the changes.
func (d *Dispatcher) replicasAcknowledged() {
	for _, w := range d.blocked.forReplicas() {
		w.countReplicas()
	}
}

// countReplicas ends the wait if enough replicas have the client's changes.
func (w *Waiter) countReplicas() {
	if have := w.dispatcher.acknowledged(w.changed); have >= w.replicas {
		w.cancel(resp.AppendInt(nil, have))
	}
}

// forReplicas returns the clients that are blocked in WAIT.
func (b *blocked) forReplicas() (all []*Waiter) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.waits == 0 {
		return nil
	}
	for _, w := range b.waiters {
		if w.replicas > 0 {
			all = append(all, w)
		}
	}
	return all
}
