package wire

import (
	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// From the reply to its WATCH until the reply to its transaction, an iteration holds that connection.
// The load must have pipeline 1, so that no request follows the WATCH before its reply.
//
// The transaction is only ever written to that connection. Anywhere else, it would commit without a guard.
// An iteration that holds a connection never waits in a queue, so holders cannot block each other.

// watching is the state of an iteration that holds a connection.
type watching struct {
	held     *conn // if its holder is no longer this iteration, it was lost
	heldAt   int64
	heldSlot slot.Slot
	asked    bool // the node imports the slot, so each step needs ASKING
}

var (
	unwatch   = resp.AppendCommand(nil, "UNWATCH")
	nullArray = []byte("*-1\r\n")
)

// hold gives a connection to the iteration of a request, if that is a WATCH which has succeeded.
func (c *core) hold(k *conn, f *flight, now int64) {
	if it := f.iteration; it != nil && request.WatchRoleOf(&f.Request) == request.Watches && f.Status.Succeeded() {
		it.watching = watching{held: k, heldAt: now, heldSlot: f.Slot, asked: f.asking}
		k.holder = it
		f.Lookups = request.NewLookups(keyspec.Found{}) // it has read no key
	}
}

// leavesSlot reports whether a step would go to the held connection with a key of another slot.
func (c *core) leavesSlot(it *iteration, f *flight) bool {
	return it.held != nil && c.owners != nil && f.branch().Watch >= request.Watched && f.KeyLen > 0 && f.Slot != it.heldSlot
}

// sendHeld writes started requests to the connection that their iteration holds. They fail if that was lost.
func (c *core) sendHeld(it *iteration, all []*flight, now int64) {
	k := it.held
	isLost := k.holder != it
	for _, f := range all {
		if isLost {
			f.Status, f.Err, f.Node = request.Failed, targets.ClassClosed, -1
			c.finish(f, now)
			continue
		}
		f.node, f.detour, f.asking = int16(k.node.index), false, it.asked
		k.push(f)
		c.markDirty(k)
	}
}

// sendBesideHeld sends redirected steps of a holder in an open loop. If a node has no free connection,
// they use one that is busy. That does not end another iteration's WATCH, since they are no transactions.
func (c *core) sendBesideHeld(it *iteration, all []*flight, now int64) {
	var k *conn
	for _, f := range all {
		if n := c.nodes[f.node]; k == nil || k.node != n {
			if k = n.nextRoom(); k == nil {
				k = c.connOf(n, it.held.client)
			}
		}
		k.push(f)
		c.kick(k, now)
		c.markRoom(k)
	}
}

// abortsByRedirect reports whether an error is the redirect of a guarded transaction. It then
// replaces the reply with that of an aborted one. After any error, that request is not sent again.
func (c *core) abortsByRedirect(k *conn, f *flight, reply *resp.Reply, now int64) bool {
	if f.iteration == nil || f.iteration.held == nil || request.WatchRoleOf(&f.Request) != request.Guarded {
		return false
	}
	f.hops = MaxHops
	c.follow(k, f, reply.Text, now) // it only counts the redirect, and notes the new owner
	if !f.Redirected() {
		return false
	}
	reply.Raw = nullArray
	f.classify(reply.Raw)
	c.noteReply(f, reply.Raw)
	return true
}

// endWatch frees the held connection after a step, unless the next one needs it.
func (c *core) endWatch(f *flight, now int64) {
	it := f.iteration
	isTransaction := f.branch().Watch == request.Guarded
	if isTransaction && f.Status.Succeeded() && f.Named == request.Aborted { // for the sinks, it has neither written nor missed a key
		f.Status = request.OK
		f.Write = false
		f.Lookups = request.NewLookups(keyspec.Found{})
	}
	next := it.later.head
	if isTransaction || it.Failed || !f.Status.Succeeded() || next == nil || next.branch().Watch < request.Watched {
		it.HeldNanos += now - it.heldAt
		c.releaseHeld(it, !isTransaction || !f.Status.Succeeded() || f.Redirected())
	}
}

// releaseHeld frees the connection that an iteration holds. If the server may still watch keys for it, it
// gets an UNWATCH, which is no request of the load.
func (c *core) releaseHeld(it *iteration, stillWatches bool) {
	k := it.held
	it.held = nil
	if k.holder != it {
		return
	}
	k.holder = nil
	switch {
	case !stillWatches:
	case c.stage != stageEnded:
		f := c.pool.take()
		f.Request = request.Request{Frame: append(f.Frame[:0], unwatch...)}
		c.pool.filled(f)
		f.iteration = &c.unrecorded
		f.client = k.client
		f.node = int16(k.node.index)
		f.started = true
		c.pending++
		if c.closed {
			c.clients[k.client].out++
		}
		k.push(f)
		c.markDirty(k)
	case k.inFlight() == 0: // core.end closes the others
		c.close(k)
	}
	c.markRoom(k)
}

// endRefusedUnwatch closes a connection whose UNWATCH has failed. Its watch would abort the transactions of others.
func (c *core) endRefusedUnwatch(k *conn, f *flight, now int64) {
	cause := f.Err
	c.finish(f, now)
	c.lost(k, cause, "", now)
}
