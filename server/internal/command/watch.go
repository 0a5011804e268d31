package command

import (
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// watching holds the keys that a client has named in WATCH.
type watching struct {
	dirty atomic.Bool // a key has changed, so EXEC must fail
	over  atomic.Bool // the store no longer reports changes, or will soon stop
	keys  []watchedKey
	bytes int64           // approximate memory that the keys use
	known map[string]bool // names of the keys; nil if there are only a few
}

type watchedKey struct {
	key     string
	slot    slot.Slot
	existed bool // the key existed at the time of WATCH
}

var _ store.Watcher = (*watching)(nil)

// With at most fewWatched keys, watching.has uses a linear search instead of a
// map.
const fewWatched = 16

// has reports whether the client already watches the key.
func (w *watching) has(key []byte) bool {
	if len(w.keys) <= fewWatched {
		return slices.ContainsFunc(w.keys, func(k watchedKey) bool { return k.key == string(key) })
	}
	if w.known == nil {
		w.known = make(map[string]bool)
		for _, k := range w.keys {
			w.known[k.key] = true
		}
	}
	return w.known[string(key)]
}

func (w *watching) add(k watchedKey) {
	w.keys = append(w.keys, k)
	w.bytes += int64(len(k.key) + heldOverhead)
	if w.known != nil {
		w.known[k.key] = true
	}
}

// Touch is called by the store when a watched key changes.
func (w *watching) Touch() { w.dirty.Store(true) }

// watch handles WATCH. The slots of the keys are locked.
func watch(c *Context) {
	client := c.Client
	if client.tx != nil {
		c.Error("ERR WATCH inside MULTI is not allowed")
		return
	}
	if client.watch == nil {
		client.watch = new(watching)
	}
	w := client.watch
	for _, key := range c.Args[1:] {
		if w.has(key) {
			continue
		}
		t := c.TableOf(key)
		_, existed := t.Peek(key) // if the key has expired, Peek deletes it now, before the watch begins
		t.Watch(key, w)
		w.add(watchedKey{string(key), c.Store.Count().Of(key), existed})
	}
	c.OK()
}

// watchedChanged reports whether EXEC must fail because of WATCH. This is so if
// a watched key has changed or expired, or if its slot has moved to another
// node. The caller has locked the slots of all watched keys.
func (c *Context) watchedChanged(held *heldSlots) bool {
	w := c.Client.watch
	if w == nil {
		return false
	}
	for _, k := range w.keys {
		// If the key has expired, Peek usually deletes it and calls Touch. But
		// during a pause, or on a replica, the store keeps such keys.
		if _, existed := held.table(k.slot).Peek([]byte(k.key)); !existed && k.existed {
			return true
		}
		if c.Router != nil {
			if kind := c.Router.Route(k.slot).Kind; kind == topology.Moved || kind == topology.Unbound {
				return true
			}
		}
	}
	return w.dirty.Load()
}

// unwatchHeld ends the client's WATCH. The slots of all watched keys are
// locked.
func (c *Context) unwatchHeld(held *heldSlots) {
	if w := c.Client.watch; w != nil {
		if w.over.Swap(true) { // the connection has ended meanwhile
			return
		}
		for _, k := range w.keys {
			held.table(k.slot).Unwatch([]byte(k.key), w)
		}
		c.Client.watch = nil
	}
}

// unwatch ends the client's WATCH. The caller must have locked no slot, or the
// slots of all watched keys.
func (c *Context) unwatch() {
	if c.Client.watch != nil {
		c.Client.watch.forget(c.Dispatcher, c.NowMillis)
		c.Client.watch = nil
	}
}

// forget makes the store stop reporting changes of the keys. If there are many
// keys, Tick does this later.
func (w *watching) forget(d *Dispatcher, nowMillis int64) {
	if w.over.Swap(true) {
		return
	}
	if len(w.keys) > maxForgetOnLoop {
		d.oldWatches.mu.Lock()
		d.oldWatches.watching = append(d.oldWatches.watching, w)
		d.oldWatches.mu.Unlock()
		return
	}
	w.forgetNow(d, nowMillis)
}

// oldWatches holds ended WATCHes with too many keys to unwatch on an event
// loop. Tick unwatches them.
type oldWatches struct {
	mu       sync.Mutex
	watching []*watching
}

// maxForgetOnLoop is the largest number of keys that forget handles on an event
// loop.
const maxForgetOnLoop = 1000

// forgetOldWatches handles the WATCHes in oldWatches.
func (d *Dispatcher) forgetOldWatches(nowMillis int64) {
	d.oldWatches.mu.Lock()
	old := d.oldWatches.watching
	d.oldWatches.watching = nil
	d.oldWatches.mu.Unlock()
	for _, w := range old {
		w.forgetNow(d, nowMillis)
	}
}

// forgetNow makes the store stop reporting changes of the keys. For an occupied
// slot, this happens as soon as the slot is free.
func (w *watching) forgetNow(d *Dispatcher, nowMillis int64) {
	for _, k := range w.keys {
		d.whenVacant(k.slot, nowMillis, func(t store.Table) { t.Unwatch([]byte(k.key), w) })
	}
}

// whenVacant locks a slot and calls `do`. If the slot is occupied, this happens
// as soon as it is free.
func (d *Dispatcher) whenVacant(s slot.Slot, nowMillis int64, do func(store.Table)) {
	slots := [1]lockedSlot{{slot: s}}
	for {
		if d.alert.Load()&alertOccupied != 0 &&
			d.occupied.awaitVacant(slots[:], func() { d.whenVacant(s, nowMillis, do) }) {
			return
		}
		if t, ok := d.Store.TryLock(s, nowMillis); ok {
			do(t)
			d.Store.Unlock(s)
			return
		}
		// Do not wait for the lock. It may belong to a script on another event
		// loop, which may keep it for a long time.
		runtime.Gosched()
	}
}

// Leave must be called when the connection of a client has ended. It ends the
// client's subscriptions, transaction, WATCH and so on.
func (d *Dispatcher) Leave(client *Client, nowMillis int64) {
	if w := client.Waiter; w != nil {
		client.Waiter = nil
		w.cancel(nil)
	}
	if client.watch != nil {
		client.watch.forget(d, nowMillis)
		client.watch = nil
	}
	client.tx = nil
	d.endMonitor(client)
	if client.isReplica() {
		client.Replica.Feed.Leave()
		client.Replica = nil
	}
	if client.Intake != nil {
		client.Intake.Leave()
		client.Intake = nil
	}
	if client.sub != nil {
		d.pubsub.leave(client.sub)
	}
}
