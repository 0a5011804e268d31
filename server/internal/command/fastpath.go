package command

import (
	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// The fast path runs "GET key" and "SET key value" without the dispatcher, since
// most workloads consist mainly of these. The event loop calls these functions,
// from left to right:
//
//	FastPathOpen → Prefetch → FastGet, FastSet → Publish
//
// In unusual cases, the fast path changes nothing, and the event loop calls Run
// instead. Examples are a transaction, a subscriber, MONITOR, a moving slot,
// and a key of another type. Both paths have the same effects on keys, replies
// and statistics.

// fastPath holds what a Context needs to run fast-path commands.
type fastPath struct {
	arena      *store.Arena // nil: the store does not support fast-path commands
	get, set   *Command
	gets, sets int64 // number of commands that publishFastCounts has not yet added to stats
}

// If one of these bits is set in Dispatcher.alert, GET or SET must use Run.
const (
	getNeedsRun = alertDiverts &^ alertOccupied // lockFast checks whether the command's own slot is occupied
	setNeedsRun = getNeedsRun | alertPreserved
)

// FastPathOpen reports whether GET and SET, respectively, may currently use the fast
// path.
func (c *Context) FastPathOpen() (gets, sets bool) {
	timesAll := c.slow.slowNanos.Load() < exactBelowNanos || c.latency.thresholdNanos.Load() != 0
	if c.fast.arena == nil || timesAll || c.pending.Load() != 0 {
		return false, false
	}
	alert := c.alert.Load()
	return alert&getNeedsRun == 0 && c.timedOnce(c.fast.get), alert&setNeedsRun == 0 && c.timedOnce(c.fast.set)
}

// timedOnce reports whether at least one call of a command was timed. The first
// call must use Run, which always times it.
func (c *Context) timedOnce(cmd *Command) bool { return c.stats.calls[cmd.id].durations.Load() != nil }

// MayUseFastPath reports whether the state of the client permits the fast path for its
// next command.
func (c *Client) MayUseFastPath() bool {
	return c.state == 0 && c.Authenticated && !c.Asking && !c.NoTouch && c.Reply == ReplyOn
}

// Prefetch loads the memory that some commands will need into the processor's
// cache.
func (c *Context) Prefetch(hints []store.Hint) {
	if c.journalRead.Load() {
		for i := range hints {
			c.changedAt[hints[i].Slot].Load() // the processor waits for all these loads at the same time
		}
	}
	c.Store.Prefetch(hints)
}

// lockFast locks the slot of a fast-path command. `leave` holds the alert bits
// that forbid the fast path. If ok is false, the slot is not locked, and the
// caller must use Run.
func (c *Context) lockFast(h *store.Hint, leave uint32) (b store.FastTable, ok bool) {
	if b, ok = c.fast.arena.TryLockFast(h); !ok {
		return b, false
	}
	// Check these settings only after the lock is taken, as Run does. A
	// goroutine that changes them takes the same lock afterwards, and so waits
	// for commands that still use the old settings.
	alert := c.alert.Load()
	if alert&leave != 0 ||
		(alert&alertOccupied != 0 && c.occupied.has(h.Slot)) ||
		(c.Router != nil && c.Router.Route(h.Slot).Kind != topology.Mine) {
		b.Unlock()
		return b, false
	}
	return b, true
}

// LargeValueBytes is the size from which FastGet offers a value to Client.SendValue. In a
// pipeline, each such value costs a system call, which is dearer than the copy of a smaller one.
const LargeValueBytes = 64 << 10

// FastGet runs a GET and appends its reply to out, except for what Client.SendValue
// has sent. If ok is false, nothing has changed, and the caller must use Run.
func (c *Context) FastGet(client *Client, h *store.Hint, text, out []byte) (_ []byte, ok bool) {
	b, ok := c.lockFast(h, getNeedsRun)
	if !ok {
		return out, false
	}
	timed, start := c.sampled(fastSamplePeriod), int64(0)
	if timed {
		start = c.Clock()
	}
	value, found, ok := b.Get(h, c.NowMillis)
	if !ok {
		b.Unlock()
		return out, false
	}
	if c.alert.Load()&alertRecorded == 0 {
		c.seen = seenAll // a replica's journal does not say which slots have changed
	} else if c.seen != seenAll {
		c.seen = max(c.seen, c.changedAt[h.Slot].Load())
	}
	before, sentBytes := len(out), 0
	if len(value) >= LargeValueBytes && client.SendValue != nil { // after c.seen is set, which may forbid sending
		began := c.Clock()
		out, sentBytes = client.SendValue(value, out)
		writing := c.Clock() - began // neither the statistics nor the slow log count the time of the network
		start += writing
		c.group.since += writing
	}
	if found {
		if sentBytes == 0 {
			out = handler.AppendBulk(out, value)
		}
		c.hits++
	} else {
		out = resp.AppendNull(out, client.Proto)
		c.misses++
	}
	replyBytes := sentBytes + len(out) - before
	nanos := int64(0)
	if timed {
		nanos = c.noteFastDuration(c.fast.get, start)
	}
	b.ChargeRead(int64(len(text)), int64(replyBytes), nanos)
	b.Unlock()
	c.fast.gets++
	client.Last = c.fast.get
	c.group.add(c.fast.get, client, nil, text, len(text)+replyBytes)
	return out, true
}

// FastSet runs a SET and appends its reply to out. If ok is false, nothing
// has changed, and the caller must use Run.
func (c *Context) FastSet(client *Client, h *store.Hint, value, text, out []byte) (_ []byte, ok bool) {
	b, ok := c.lockFast(h, setNeedsRun)
	if !ok {
		return out, false
	}
	timed, start := c.sampled(fastSamplePeriod), int64(0)
	if timed {
		start = c.Clock()
	}
	recorded := c.alert.Load()&alertRecorded != 0
	if (c.Flights.active.Load() && c.Flights.busy.has(h.Slot)) ||
		(recorded && !c.journalsVerbatim(h, value, text)) ||
		!b.Set(h, value, c.NowMillis, int64(len(text))) {
		b.Unlock()
		return out, false
	}
	c.seen = seenAll
	if recorded && c.journalRead.Load() {
		client.changed = c.Journal.AppendIn(c.stats.lane, text)
		c.changedAt[h.Slot].Store(client.changed)
	}
	nanos := int64(0)
	if timed {
		nanos = c.noteFastDuration(c.fast.set, start)
	}
	b.ChargeWrite(int64(len(text)), int64(len(handler.OKReply)), nanos)
	b.Unlock()
	c.fast.sets++
	client.Last = c.fast.set
	c.group.add(c.fast.set, client, nil, text, len(text)+len(handler.OKReply))
	return append(out, handler.OKReply...), true
}

// journalsVerbatim reports whether a SET needs no other record than its text in
// the journal. That text must be well-formed, which the parser does not ensure,
// and the slot must not be on its way to another node.
func (c *Context) journalsVerbatim(h *store.Hint, value, text []byte) bool {
	if listening := c.departing.Load(); listening != nil && listening.to.Wants(h.Slot) != NoChanges {
		return false
	}
	return resp.IsCommand(text, [][]byte{[]byte("SET"), h.Key, value})
}

// noteFastDuration adds the duration of a timed command to the statistics.
// Only one command in fastSamplePeriod is timed, so it returns the duration
// multiplied by fastSamplePeriod, as an estimate for all of them.
func (c *Context) noteFastDuration(cmd *Command, start int64) int64 {
	nanos := c.Clock() - start
	c.stats.calls[cmd.id].addTimed(nanos, fastSamplePeriod)
	return nanos * fastSamplePeriod
}

// publishFastCounts adds the fast-path commands that ran since its last call to the
// statistics.
func (c *Context) publishFastCounts() {
	b := &c.fast
	if b.gets+b.sets == 0 {
		return
	}
	c.stats.calls[b.get.id].Calls.Add(b.gets)
	c.stats.calls[b.set.id].Calls.Add(b.sets)
	c.commands += b.gets + b.sets
	b.gets, b.sets = 0, 0
}

// One fast-path command in fastSamplePeriod is timed, since reading the clock twice
// takes longer than the command.
const fastSamplePeriod = 64
