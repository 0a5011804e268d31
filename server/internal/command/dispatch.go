package command

import (
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
)

// Outcome is the result of Context.Run. It says what the event loop must do
// next.
type Outcome uint8

// The values of Outcome.
const (
	// Done means that the reply is in Out.
	Done Outcome = iota
	// Parked means that the command has not run yet, and has no reply. The
	// event loop must call Run again for the same command after Client.Resume
	// was called.
	Parked
	// Detached means that the command is slow. The event loop must start a
	// goroutine that calls RunDetached.
	Detached
	// Blocked means that the command waits until another client changes a key.
	// The reply will be passed to Client.Deliver.
	Blocked
)

// Prepared holds what Prepare has found out about a command.
type Prepared struct {
	cmd       *Command // nil: there is no such command
	container *Command
	slot      slot.Slot // slot of the key at keyAt
	keyAt     uint8     // position of the first key, if the command has any; 0: unknown
}

// Unknown reports whether the server does not have the command or subcommand.
func (p Prepared) Unknown() bool { return p.cmd == nil }

// Keyed reports whether Prepare has found the command's first key.
func (p Prepared) Keyed() bool { return p.keyAt != 0 }

// FillHint describes a command to Prefetch. Keyed must be true, and h zero.
func (p Prepared) FillHint(h *store.Hint, args [][]byte) {
	h.Slot = p.slot
	h.Key = args[p.keyAt]
	if at := p.cmd.Element; at != 0 && at < len(args) {
		h.Element = args[at]
	}
}

// Prepare looks up a command before it runs.
func (d *Dispatcher) Prepare(args [][]byte) (p Prepared) {
	p.cmd, p.container = d.find(args)
	switch {
	case p.cmd == nil:
	case p.cmd.First == 1 && len(args) > 1 && p.cmd.Flags&OffLoop == 0:
		p.keyAt = 1
	case p.cmd.Flags&Holding != 0 && len(args) > 3 && string(args[2]) != "0": // EVAL script numkeys key
		p.keyAt = 3
	}
	if p.Keyed() {
		p.slot = d.slotCount.Of(args[p.keyAt])
	}
	return p
}

// Run runs the command in c.Args. p is the result of Prepare for that command,
// and bytesIn is its size on the wire.
func (c *Context) Run(p Prepared, bytesIn int) Outcome {
	c.Failed, c.replyIsPush, c.bytesIn, c.prepared, c.replyAt = false, false, bytesIn, p, len(c.Out)
	if c.fast.gets+c.fast.sets > 0 { // the command may read these statistics
		c.publishFastCounts()
	}
	c.seenBefore, c.seen = c.seen, seenAll
	c.asking = c.Client.Asking
	c.Client.Asking = false
	outcome := c.run()
	if c.pending.Load() != 0 {
		c.SeeAll()
		c.settle()
	}
	if outcome == Done {
		if c.Failed {
			c.stats.countError(c.ErrorText)
		}
		if c.Client.Reply != ReplyOn {
			c.dropSkippedReply(c.replyAt)
		}
		return Done
	}
	if outcome == Detached {
		c.Client.Last = c.Command
	}
	if outcome == Parked || outcome == Detached {
		c.Client.Asking = c.asking
	}
	return outcome
}

// postpone parks a client that INFO counts as blocked. One that waits for a busy slot does
// not count: callers take blocked_clients as proof that their BLPOP or XREAD has run.
func (c *Context) postpone() Outcome {
	c.Client.Postponed = true
	return Parked
}

// dropSkippedReply removes the reply from c.Out if CLIENT REPLY suppresses it.
// The reply begins at replyAt.
func (c *Context) dropSkippedReply(replyAt int) {
	if c.Client.SkipReply() && !c.replyIsPush {
		c.Out = c.Out[:replyAt]
		c.TooLong = false
	}
}

func (c *Context) run() Outcome {
	cmd := c.admit()
	if cmd == nil {
		return Done
	}
	c.Command = cmd
	if c.Client.state != 0 || c.alert.Load()&alertDiverts != 0 {
		if outcome, diverted := c.divert(cmd); diverted {
			return outcome
		}
	}
	if cmd.First == 0 && cmd.Keys == nil {
		offLoop := cmd.Flags&OffLoop != 0 && (cmd.Light == nil || !cmd.Light(c))
		if offLoop || cmd.LeavesLoop != nil && cmd.LeavesLoop(c.Args) {
			return Detached
		}
		c.execute(cmd)
		if c.waiter != nil {
			return c.park()
		}
		return Done
	}
	if c.bytesIn > lightBytes && c.manyArguments(cmd) {
		return Detached
	}
	if cmd.Flags&Holding != 0 {
		return c.startScript(cmd)
	}
	if !c.lockSlots(cmd) {
		return c.lockFailed(cmd)
	}
	outcome := c.runLocked(cmd)
	c.release()
	return outcome
}

// runLocked runs a command whose slots have been locked.
func (c *Context) runLocked(cmd *Command) Outcome {
	if c.Router != nil && len(c.KeyPositions) > 0 && !c.routeHere(cmd, c.asking) {
		c.reject(cmd)
		return Done
	}
	if cmd.Flags&(OffLoop|hasWork) != 0 && (cmd.Flags&OffLoop != 0 || c.heavy(cmd)) {
		return Detached
	}
	if cmd.Flags&Write != 0 {
		if c.becameReplica() || cmd.Flags&DenyOOM != 0 && c.slotFull() {
			c.reject(cmd)
			return Done
		}
		switch {
		case c.awaitFlight():
			return c.postpone()
		case c.awaitPreserved():
			return Parked
		case c.awaitLateHold(cmd.Flags, c.Client.Resume):
			return c.postpone()
		}
	}
	nanos := c.execute(cmd)
	if c.waiter != nil {
		return c.park()
	}
	if cmd.Flags&ReadOnly != 0 && c.recording() && c.pending.Load() == 0 {
		c.seeOnlySlots()
	}
	c.charge(cmd, nanos, len(c.Out)-c.replyAt)
	return Done
}
