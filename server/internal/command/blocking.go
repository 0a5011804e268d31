package command

import (
	"slices"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// Blocking commands wait for keys without a goroutine. A handler that finds all
// keys empty calls Block. The connection then runs no further commands until
// one of the keys changes. Then the handler runs again for the blocked client.
//
// The second run begins directly after the command that changed the key, or
// after its whole transaction or script. The slots stay locked between the two,
// so no other command can use the key first. If several clients wait for a key,
// the one that blocked first is served first. A handler has this form:
//
//	func blpop(c *handler.Call) {
//		timeout, ok := c.TimeoutArg(len(c.Args) - 1)
//		if !ok {
//			return
//		}
//		keys := c.Args[1 : len(c.Args)-1]
//		for _, key := range c.Candidates(keys) {
//			… reply WRONGTYPE, or pop and reply, and return
//		}
//		if !c.Host.Block(store.List, timeout, keys, "") {
//			c.NullArray() // in a transaction or a script nothing waits
//		}
//	}
//
// In the first run, Candidates returns all keys. In a later run, it returns
// only the key that has changed. The handler does not run again if the new
// value has the wrong type. The slots of the command's other keys, such as the
// destination of BLMOVE, are locked in each run. A blocking command needs the
// flags Write|Blocking in the table of commands.
//
// This file and blocking_queues.go do the rest. They reply with the null array after
// the timeout. They also end the wait after CLIENT UNBLOCK or CLIENT KILL, when
// the connection ends, and when the slot moves to another node.

// block does the work of handler.Waiting.Block.
func (c *Context) block(kind store.Type, timeoutMillis int64, keys [][]byte, ifGone string) bool {
	if c.mode == Retried {
		c.stillBlocked = true
		return true
	}
	if c.mode != Direct || c.detached || c.trusted {
		return false
	}
	w := &Waiter{dispatcher: c.Dispatcher, kind: kind, gone: ifGone, TimeoutMillis: timeoutMillis}
	w.command = c.Command
	w.args = CloneArgs(c.Args)
	for _, at := range c.KeyPositions {
		key := w.args[at]
		isKey := func(k []byte) bool { return string(k) == string(key) }
		switch {
		case !slices.ContainsFunc(keys, isKey):
			w.others = append(w.others, key)
		case !slices.ContainsFunc(w.keys, func(k waitedKey) bool { return isKey(k.key) }):
			w.keys = append(w.keys, waitedKey{waiter: w, key: key, slot: c.Store.Count().Of(key)})
		}
	}
	c.waiter = w
	return true
}

// CloneArgs copies the arguments of a command to new memory.
func CloneArgs(args [][]byte) [][]byte {
	total := 0
	for _, arg := range args {
		total += len(arg)
	}
	flat := make([]byte, 0, total)
	clones := make([][]byte, len(args))
	for i, arg := range args {
		at := len(flat)
		flat = append(flat, arg...)
		clones[i] = flat[at:len(flat):len(flat)]
	}
	return clones
}

// park blocks the client whose command has called Block. It adds the client to
// the queue of each key that the command waits for.
func (c *Context) park() Outcome {
	w := c.waiter
	c.waiter = nil
	w.client, w.deliver = *c.Client, c.Client.Deliver
	c.Client.Waiter = w
	for i := range w.keys {
		key := &w.keys[i]
		c.blocked.enqueue(c.Dispatcher, key, c.TableOf(key.key))
	}
	c.blocked.add(w)
	if w.replicas > 0 {
		c.awaitReplicas(w)
	}
	if len(w.keys) > 0 && c.Router != nil && waitRouting(c.Router.Route(w.keys[0].slot)) != runHere {
		c.topologyChanged() // followTopology may have run since the command was routed, and missed the client
	}
	return Blocked
}

// serveHeld serves the clients blocked on keys that have changed, provided that
// c has locked all the slots they need. The key that changed first is served
// first.
func (c *Context) serveHeld() {
	held := c.view()
	for q := c.nextReady(held); q != nil; q = c.nextReady(held) {
		c.serveQueue(q)
	}
}

// settle serves the blocked clients that serveHeld could not serve, since they
// need further slots. If the topology has changed, settle also ends the wait
// for keys that have moved to other nodes. The caller must not hold any slot
// lock.
func (c *Context) settle() {
	if c.rerouted.Swap(false) {
		c.pending.Add(-1)
		c.followTopology()
	}
	for q := c.nextReady(nil); q != nil; q = c.nextReady(nil) {
		c.settleQueue(q)
	}
}

// settleQueue locks the slots that the clients in a queue need, serves the
// clients, and unlocks the slots.
func (c *Context) settleQueue(q *waitQueue) {
	c.slots = append(c.slots[:0], lockedSlot{slot: q.slot})
	for _, key := range c.blocked.othersOf(q) {
		c.slots = append(c.slots, lockedSlot{slot: c.Store.Count().Of(key)})
	}
	c.sortSlots()
	if !c.detached && c.alert.Load()&alertOccupied != 0 && c.occupied.awaitVacant(c.slots, q.wake) {
		c.slots = c.slots[:0]
		return
	}
	c.onVacant = q.wake
	held := c.holdSlots()
	c.onVacant = nil
	if !held { // another goroutine holds a slot, and serves the queue afterwards
		c.waits = false
		return
	}
	c.serveQueue(q)
	c.release()
}

// serveQueue serves the clients that wait for the key of q: it runs their
// commands again. The caller must hold the slot locks.
func (c *Context) serveQueue(q *waitQueue) {
	held := c.view()
	t := held.table(q.slot)
	var tried *Waiter // the last client that stays blocked despite the change
	for {
		w := c.blocked.next(q, tried, t)
		if w == nil {
			return
		}
		e, found := t.Peek(q.key)
		switch {
		case e.Type != w.kind && w.gone != "":
			if !w.cancel(c.goneReply(w, q.slot)) { // false: the client is being served for another of its keys
				tried = w
			}
			continue
		case !found && w.kind == store.Stream: // another client in the queue may wait for a consumer group, and then needs an error
			tried = w
			continue
		case !found:
			return
		case e.Type != w.kind:
			tried = w
			continue
		case slices.ContainsFunc(w.others, func(key []byte) bool { return held.table(held.Count().Of(key)) == nil }):
			q.postpone()
			return
		case c.Flights.active.Load() && c.awaitFlights(w, q), c.awaitLateHold(w.command.Flags, q.wake):
			return
		}
		if !c.serveWaiter(w, q, held) {
			tried = w
		}
	}
}

// serveWaiter runs the command of a blocked client again, and reports whether that has
// ended its wait.
func (c *Context) serveWaiter(w *Waiter, q *waitQueue, held *heldSlots) bool {
	w.retrying.Lock()
	defer w.retrying.Unlock()
	if !w.claim() {
		return false
	}
	reply, served := c.retry(w, q, held)
	if served {
		w.end(reply)
	} else {
		w.unclaim()
	}
	return served
}

// goneReply returns the error for a client whose key no longer exists. If the key has
// left with its slot, that is a redirection: the keys of a moved slot may be dropped
// before followTopology has run.
func (c *Context) goneReply(w *Waiter, s slot.Slot) []byte {
	x := Context{Dispatcher: c.Dispatcher, Slot: s} // only for writing an error
	if c.Router != nil {
		if route := c.Router.Route(s); route.Kind == topology.Moved {
			x.redirect(replyMoved, route.Addr)
			return x.Out
		}
	}
	return resp.AppendError(nil, w.gone)
}

// awaitFlights reports whether MIGRATE is moving one of the keys that the
// blocked command would write. If so, the queue is served after that MIGRATE
// has ended.
func (c *Context) awaitFlights(w *Waiter, q *waitQueue) bool {
	return c.Flights.Await(q.key, q.wake) ||
		slices.ContainsFunc(w.others, func(key []byte) bool { return c.Flights.Await(key, q.wake) })
}

// retry runs the command of a blocked client again. If served is false, the
// client stays blocked.
func (c *Context) retry(w *Waiter, q *waitQueue, held *heldSlots) (reply []byte, served bool) {
	inner := c.Inner(Retried, &w.client)
	inner.Command = w.command
	inner.Args = w.args
	inner.Out = nil
	inner.Failed = false
	inner.stillBlocked = false
	inner.readyKey[0] = q.key
	inner.bytesIn, inner.replyAt = 0, 0
	inner.slots = append(inner.slots[:0], lockedSlot{q.slot, held.table(q.slot)})
	inner.KeyPositions = append(inner.KeyPositions[:0], 0) // charge uses only the number of positions, not their values
	for _, key := range w.others {
		s := held.Count().Of(key)
		inner.KeyPositions = append(inner.KeyPositions, 0)
		if !slices.ContainsFunc(inner.slots, func(l lockedSlot) bool { return l.slot == s }) {
			inner.slots = append(inner.slots, lockedSlot{s, held.table(s)})
		}
	}
	inner.Slot, inner.Table = q.slot, nil
	if len(inner.slots) == 1 {
		inner.Table = inner.slots[0].table
	}
	start := c.Clock()
	if c.alert.Load()&(alertRecorded|alertPreserved) != 0 {
		inner.prepare(w.command)
	}
	w.command.run(inner)
	if c.alert.Load()&alertRecorded != 0 {
		inner.record(w.command)
		c.endUnit()
	}
	nanos := c.Clock() - start
	c.group.since += nanos
	if !inner.stillBlocked {
		c.noteSlow(w.command, &w.client, w.args, nanos)
		calls := &c.stats.calls[w.command.id]
		calls.exact.nanos.Add(nanos) // the call was counted when it blocked
		if inner.Failed {
			calls.Failed.Add(1)
			c.stats.countError(inner.ErrorText)
		}
		inner.charge(w.command, nanos, len(inner.Out))
	}
	reply, inner.Out = inner.Out, nil
	inner.slots, inner.Table = inner.slots[:0], nil
	c.Absorb(inner)
	return reply, !inner.stillBlocked
}
