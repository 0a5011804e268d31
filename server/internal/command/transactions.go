package command

import (
	"slices"
	"strings"
)

// transactionCommands returns the transaction commands. After MULTI, the
// dispatcher queues the client's commands. EXEC locks the slots of all their
// keys in ascending order, and then runs the commands one after the other.
func transactionCommands() []Command {
	const flags = NoScript | Loading | Stale | Fast | AllowBusy
	return []Command{
		{Name: "multi", Arity: 1, Flags: flags | AtOnce, Run: multi},
		{Name: "exec", Arity: 1, Flags: flags&^(Fast|AllowBusy) | SkipSlowlog | AtOnce, Run: func(c *Context) { c.Error("ERR EXEC without MULTI") }},
		{Name: "discard", Arity: 1, Flags: flags | AtOnce, Run: discard},
		{Name: "watch", Arity: -2, Flags: flags | AtOnce, First: 1, Last: -1, KeySpec: "RO", Run: watch},
		{Name: "unwatch", Arity: 1, Flags: flags, Run: func(c *Context) { c.unwatch(); c.OK() }},
	}
}

// transaction holds the commands that a client has sent since MULTI.
type transaction struct {
	queue    []queued
	bytes    int64
	failed   bool     // a command was refused, so EXEC will run none of them
	asking   bool     // the client has sent ASKING before MULTI
	flags    Flags    // flags that at least one command has
	every    Flags    // flags that all commands have
	keys     [][]byte // keys of all commands
	channels [][]byte // shard channels of all commands
	written  [][]byte // keys of the commands that write

	// The slices begin in these arrays, which saves allocations.
	firstQueue              [shortTransaction]queued
	firstKeys, firstWritten [shortTransaction][]byte
}

// shortTransaction is the number of commands for which a new transaction has room.
const shortTransaction = 2

func newTransaction(asking bool) *transaction {
	tx := &transaction{asking: asking}
	tx.queue = tx.firstQueue[:0]
	tx.keys = tx.firstKeys[:0]
	tx.written = tx.firstWritten[:0]
	return tx
}

// queued is a command in a transaction.
type queued struct {
	args    [][]byte
	bytesIn int
}

// A queued command uses about this much memory, in addition to the bytes of its
// arguments.
const (
	queuedOverhead   = 64 // for the command
	argumentOverhead = 24 // for each argument
)

func multi(c *Context) {
	client := c.Client
	if client.tx != nil {
		c.Error("ERR MULTI calls can not be nested")
		return
	}
	client.tx = newTransaction(c.asking)
	client.state |= inTransaction
	c.OK()
}

func discard(c *Context) {
	if c.Client.tx == nil {
		c.Error("ERR DISCARD without MULTI")
		return
	}
	c.endTransaction()
	c.unwatch()
	c.OK()
}

// endTransaction removes the queued commands. The client is then no longer in a
// transaction.
func (c *Context) endTransaction() {
	c.Client.tx, c.Client.QueuedBytes = nil, 0
	c.Client.state &^= inTransaction
}

// failTransaction must be called when a command of a transaction is refused.
// EXEC will then fail. If cmd is EXEC itself, the transaction ends at once. cmd
// is nil if the command does not exist.
func (c *Context) failTransaction(cmd *Command) {
	if cmd != c.execCommand {
		c.Client.tx.failed = true
		return
	}
	why := strings.TrimPrefix(string(c.Out[c.replyAt+1:]), "ERR ")
	c.Out = append(append(c.Out[:c.replyAt], "-EXECABORT Transaction discarded because of: "...), why...)
	c.endTransaction()
	c.unwatch()
}

// exec handles EXEC.
func (c *Context) exec() Outcome {
	tx := c.Client.tx
	if !c.detached && (tx.flags&OffLoop != 0 && !tx.failed || c.manyArgumentsQueued(tx)) {
		return Detached
	}
	outcome := c.execLocking(tx)
	for _, do := range c.postponed {
		do()
	}
	c.postponed = nil
	return outcome
}

// execLocking locks the slots of a transaction, runs it, and unlocks the slots.
func (c *Context) execLocking(tx *transaction) Outcome {
	client := c.Client
	if c.detached && tx.flags&Holding != 0 { // a script may use keys that it has not declared
		if !c.scripting.roaming.lock(c, false) {
			c.Error(errBusy)
			return c.lockFailed(c.execCommand)
		}
		defer c.scripting.roaming.unlock(c)
	}
	for {
		c.transactionSlots(tx)
		if !c.detached && c.alert.Load()&alertOccupied != 0 && c.occupied.awaitVacant(c.slots, client.Resume) {
			c.slots = c.slots[:0]
			return Parked
		}
		if !c.holdUnlessBusy() {
			return c.lockFailed(c.execCommand)
		}
		var ready chan struct{}
		resume := client.Resume
		if c.detached {
			resumed := make(chan struct{})
			ready, resume = resumed, func() { close(resumed) }
		}
		inFlight := func(key []byte) bool { return c.Flights.awaitFor(tx.flags, key, resume) }
		if !slices.ContainsFunc(tx.written, inFlight) && !c.awaitLateHold(tx.flags, resume) {
			break
		}
		if !c.detached {
			c.release()
			return c.postpone()
		}
		if !c.awaitReleased(ready) {
			return Done
		}
	}
	if len(tx.written) > 0 && c.awaitPreserved() {
		c.release()
		return Parked
	}
	if !c.detached && c.heavyTransaction(tx) {
		c.release()
		return Detached
	}
	c.runTransaction(tx)
	c.release()
	return Done
}

// runUnlocked calls `do` when no slot is locked. Outside of transactions and
// scripts, it calls `do` at once. Otherwise, it calls `do` when the transaction
// or script has ended. A client gets the reply to its transaction only after
// `do` has returned.
func (c *Context) runUnlocked(do func()) {
	switch held, nested := c.Store.(*heldSlots); {
	case !nested || !held.any():
		do()
	case c.mode == InTransaction:
		c.postponed = append(c.postponed, do)
	default:
		c.Go(do)
	}
}

// transactionSlots sets c.slots to the slots that a transaction needs. These
// are the slots of its keys and of the watched keys, or all slots. A transaction
// with a script has at least one slot, so that it runs no command with the flag
// Alone while it holds the roaming lock.
func (c *Context) transactionSlots(tx *transaction) {
	c.slots = c.slots[:0]
	if tx.flags&AllSlots != 0 || (tx.flags&Holding != 0 && len(tx.keys) == 0) {
		c.allSlots()
		return
	}
	n := c.Store.Count()
	for _, keys := range [][][]byte{tx.keys, tx.channels} {
		for _, key := range keys {
			c.slots = append(c.slots, lockedSlot{slot: n.Of(key)})
		}
	}
	if w := c.Client.watch; w != nil {
		for _, k := range w.keys {
			c.slots = append(c.slots, lockedSlot{slot: k.slot})
		}
	}
	c.sortSlots()
}

// runTransaction runs the commands of a transaction and replies. The slots are
// locked.
func (c *Context) runTransaction(tx *transaction) {
	c.endTransaction()
	c.takeFooting()
	c.asking = tx.asking // ASKING before MULTI also holds for the commands that scripts call
	held := c.view()
	here := c.routeTransaction(tx, held)
	touched := c.watchedChanged(held)
	c.unwatchHeld(held)
	switch {
	case !here:
		c.stats.calls[c.execCommand.id].Rejected.Add(1)
		return
	case tx.failed:
		c.Error("EXECABORT Transaction discarded because of previous errors.")
		c.stats.calls[c.execCommand.id].Failed.Add(1)
	case touched:
		c.NullArray()
	case tx.flags&Write != 0 && c.becameReplica():
		c.stats.calls[c.execCommand.id].Failed.Add(1)
	default:
		c.runQueue(tx.queue)
		if c.detached {
			c.confirmLease(tx.flags)
		}
	}
	c.feedMonitors(c.execCommand)
	c.commands++
	c.stats.calls[c.execCommand.id].Calls.Add(1)
	c.Client.Last = c.execCommand
}

// runQueue runs the queued commands, and replies with an array of their
// replies.
func (c *Context) runQueue(queue []queued) {
	inner := c.Inner(InTransaction, c.Client)
	inner.Out, c.Out = c.Out, nil
	inner.OutLimit = c.OutLimit
	inner.Array(len(queue))
	inner.Mark()
	start := inner.group.since
	for i, q := range queue {
		inner.call(q.args, q.bytesIn)
		if !inner.Fits(0) || inner.TooLong { // the other commands must run all the same
			inner.Out = inner.Out[:c.replyAt]
			inner.OutLimit = 0
		}
		if i%GroupCommands == GroupCommands-1 {
			inner.Check()
		}
	}
	inner.Check()
	nanos := inner.group.since - start
	c.group.since += nanos
	c.stats.calls[c.execCommand.id].addTimed(nanos, 1)
	c.Out, inner.Out = inner.Out, nil
	c.TooLong = inner.TooLong
	c.Absorb(inner)
	if c.lockedView.grown { // a script has locked further slots
		c.slots = c.lockedView.slots
	}
	c.endUnit()
}

// routeTransaction reports whether this node has all keys of the transaction.
// If not, it has replied with an error or a redirection. If held is nil, no slot
// is locked, and the keys of a moving slot count as present.
func (c *Context) routeTransaction(tx *transaction, held *heldSlots) bool {
	names := append(slices.Clip(tx.keys), tx.channels...)
	if c.Router == nil || len(names) == 0 {
		return true
	}
	n := c.Store.Count()
	c.Slot = n.Of(names[0])
	route := c.routeOnFooting(c.Slot, tx.flags)
	for _, key := range names[1:] {
		if n.Of(key) != c.Slot {
			c.crossSlot(c.Slot)
			return false
		}
	}
	var here keysHere
	if moving(route) && held != nil {
		t := held.table(c.Slot)
		for _, key := range tx.keys {
			here.add(t, key)
		}
	}
	decided := decide(route.Kind, tx.asking || tx.flags&Asking != 0, here.keys, here.missing)
	if decided == runHere || c.readsCopy(route, tx.flags) {
		return true
	}
	c.redirect(decided, route.Addr)
	return false
}

// redirectedTransaction does the work of redirected for EXEC. A redirection
// ends the transaction.
func (c *Context) redirectedTransaction(tx *transaction) bool {
	c.takeFooting()
	if c.routeTransaction(tx, nil) {
		return false
	}
	c.stats.calls[c.execCommand.id].Rejected.Add(1)
	c.endTransaction()
	c.unwatch()
	return true
}
