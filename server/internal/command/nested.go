package command

import (
	"math"
	"slices"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// Mode says who has started a command: a client, a transaction or a script.
type Mode uint8

// The values of Mode.
const (
	// Direct means that a client has sent the command.
	Direct Mode = iota
	// InTransaction means that the command is part of a transaction, which EXEC
	// runs.
	InTransaction
	// InScript means that a script has called the command.
	InScript
	// InReadOnlyScript means that a script has called the command, and that the
	// script must not change keys.
	InReadOnlyScript
	// Retried means that a blocked command runs again, because one of its keys
	// has changed.
	Retried
)

// Called is the result of Context.RunInner.
type Called uint8

// The values of Called.
const (
	// Ran means that the command has run. Its reply is in Out. It may be an
	// error.
	Ran Called = iota
	// Refused means that the command has not run. The error is in Out.
	Refused
	// Beyond means that the command has not run, since it needs slots that are
	// not locked. The error is in Out. The caller may call HoldAll and try
	// again.
	Beyond
)

// Inner returns a context for the commands that the running command calls, such
// as those of a script. These commands use the slots that c has locked. c has
// only one inner context, and each call of Inner resets it. An inner context
// can have an inner context of its own. This is how a script calls a command:
//
//	inner := c.Inner(InScript, &client) // client: a copy of *c.Client with the script's Proto
//	inner.Out = inner.Out[:0]
//	switch inner.RunInner(args) { … } // the reply is in inner.Out
//	c.Absorb(inner)               // after the last call
func (c *Context) Inner(mode Mode, client *Client) *Context {
	inner := c.inner
	if inner == nil {
		inner = c.NewContext(c.stats)
		inner.outer = c
		c.inner = inner
	}
	inner.script = nil
	inner.Client = client
	inner.mode = mode
	inner.OutLimit = math.MaxInt
	inner.TooLong = false
	inner.Store = c.view()
	inner.NowMillis = c.NowMillis
	inner.Random = c.Random
	inner.detached = c.detached
	inner.asking = c.asking
	inner.unit, inner.trusted = c.unit, c.trusted
	inner.footing = c.footing
	return inner
}

// Absorb adds the counters of an inner context to those of c.
func (c *Context) Absorb(inner *Context) {
	c.commands += inner.commands
	c.hits += inner.hits
	c.misses += inner.misses
	inner.commands = 0
	inner.hits = 0
	inner.misses = 0
	c.postponed, inner.postponed = append(c.postponed, inner.postponed...), nil
}

// RunInner runs a command in an inner context, and appends its reply to Out. It
// makes the same checks as Run, and two more: the mode of the context must
// permit the command, and the slots of its keys must be locked. INFO counts the
// command separately. A command that could block replies as if it had timed out.
func (c *Context) RunInner(args [][]byte) Called { return c.call(args, 0) }

// call does the work of RunInner. bytesIn is the size of the encoded command, or 0
// if it is unknown.
func (c *Context) call(args [][]byte, bytesIn int) Called {
	c.Args = args
	c.bytesIn = bytesIn
	c.Failed = false
	c.replyAt = len(c.Out)
	c.prepared = Prepared{}
	c.prepared.cmd, c.prepared.container = c.find(args)
	cmd := c.admitInner()
	if cmd == nil {
		c.stats.countError(c.ErrorText)
		return Refused
	}
	c.Command = cmd
	if called := c.findHeldSlots(cmd); called != Ran {
		c.stats.calls[cmd.id].Rejected.Add(1)
		c.stats.countError(c.ErrorText)
		return called
	}
	if cmd.Flags&Holding != 0 {
		c.feedMonitors(cmd) // MONITOR must show a script before the commands that it calls
	}
	if cmd.Flags&hasWork != 0 {
		c.detachHeavy(cmd)
	}
	nanos := c.execute(cmd)
	if c.Failed {
		c.stats.countError(c.ErrorText)
	}
	c.nested += nanos
	c.charge(cmd, nanos, len(c.Out)-c.replyAt)
	c.slots, c.Table = c.slots[:0], nil
	return Ran
}

// admitInner makes the same checks as admit, for a command of a transaction or
// script. If a check fails, admitInner replies with Redis's error for this
// case, and returns nil.
func (c *Context) admitInner() *Command {
	cmd := c.prepared.cmd
	if c.mode == InTransaction {
		if cmd = c.admit(); cmd == nil {
			return nil
		}
	}
	standing := c.footing.standing
	if !c.Store.(*heldSlots).any() { // nothing waits for a script without slots, so the node's role may have changed
		standing = c.standing.Load()
	}
	restricted := c.mode >= InScript && standing != nil && !c.trusted
	message := ""
	switch {
	case c.prepared.container != nil && c.prepared.container.Absent[lowerName(c.Args[1])] != "":
		c.Error("ERR This Redis command is not allowed from script")
		return nil
	case cmd == nil:
		c.Error("ERR Unknown Redis command called from script")
		return nil
	case !cmd.arityOK(len(c.Args)):
		message = "ERR Wrong number of args calling Redis command from script"
	case c.mode != InTransaction && cmd.Flags&NoScript != 0 && !(cmd.Name == "debug" && c.scripting.allowDebug.Load()):
		message = "ERR This Redis command is not allowed from script"
	case restricted && cmd.Flags&Stale == 0 && standing.stale():
		message = "ERR Can not execute the command on a stale replica"
	case c.mode == InReadOnlyScript && cmd.Flags&(Write|MayWrite) != 0:
		message = "ERR Write commands are not allowed from read-only scripts."
	case c.mode >= InScript && c.alert.Load()&alertFull != 0 && !c.trusted && c.script.outOfMemory(cmd):
		message = errOOM
	case cmd.Flags&Alone != 0 && c.Store.(*heldSlots).any():
		message = "ERR " + cmd.full + " cannot run together with commands that have keys, in one transaction or script"
	case restricted && cmd.Flags&Write != 0:
		if message = standing.refusal(Write, Stale|Loading, false); message == "" {
			return cmd
		}
	default:
		return cmd
	}
	c.Error(message)
	c.stats.calls[cmd.id].Rejected.Add(1)
	return nil
}

// findHeldSlots finds the keys of the command in the slots that are locked. The
// result is Ran if the command may run.
func (c *Context) findHeldSlots(cmd *Command) Called {
	held := c.Store.(*heldSlots)
	c.slots, c.Table = c.slots[:0], nil
	if cmd.needsAllSlots(c.Args) && !held.all() && (c.script == nil || !c.script.reachAll()) {
		if c.Failed {
			return Refused
		}
		c.Error("ERR Script attempted to access keys that it did not declare")
		return Beyond
	}
	var ok bool
	if c.KeyPositions, ok = cmd.appendKeys(c.KeyPositions[:0], c.Args); !ok {
		c.KeyPositions = c.KeyPositions[:0]
		if cmd.Keys != nil { // the arguments are invalid, and the handler replies with the error
			return Ran
		}
		c.wrongCount(cmd)
		return Refused
	}
	for _, at := range c.KeyPositions {
		s := held.Count().Of(c.Args[at])
		place, known := c.held(s)
		if known {
			continue
		}
		if c.Router != nil && len(c.slots) > 0 && !c.trusted {
			c.Error(c.notLockedError())
			return Refused
		}
		t := held.table(s)
		if t == nil && c.script != nil {
			if t = c.script.reach(s, c.Args[at]); t == nil && c.Failed {
				return Refused
			}
		}
		if t == nil {
			c.Error(c.notLockedError())
			return Beyond
		}
		c.slots = slices.Insert(c.slots, place, lockedSlot{s, t})
	}
	if len(c.slots) == 1 {
		c.Slot, c.Table = c.slots[0].slot, c.slots[0].table
	}
	if c.mode >= InScript && c.Router != nil && len(c.KeyPositions) > 0 && !c.hasKeysHere(cmd) {
		return Refused
	}
	if c.mode >= InScript && cmd.Flags&Write != 0 && c.anyKeyInFlight() { // the script has waited only for its declared slots
		c.Error(c.notLockedError())
		return Refused
	}
	if cmd.Flags&DenyOOM != 0 && c.slotFull() {
		return Refused
	}
	return Ran
}

// notLockedError returns the text of the error for a key whose slot is not
// locked.
func (c *Context) notLockedError() string {
	if c.Router != nil {
		return "ERR Script attempted to access a non local key in a cluster node"
	}
	return "ERR Script attempted to access a key that it did not declare"
}

// hasKeysHere reports whether this node runs a command that a script calls. If
// not, it has replied with Redis's error. The node may lack the keys while the
// slot is moving, and the script may not have declared them.
func (c *Context) hasKeysHere(cmd *Command) bool {
	route := c.routeOnFooting(c.Slot, cmd.Flags)
	if route.Kind == topology.Mine || c.trusted || c.readsCopy(route, cmd.Flags) {
		return true
	}
	switch c.decideHere(cmd, route, c.asking) {
	case runHere:
		return true
	case replyReadsOnly:
		c.Error("ERR Script attempted to execute a write command while the cluster is down and readonly")
	case replyDown:
		c.Error("ERR Script attempted to execute a command while the cluster is down")
	default:
		c.Error(c.notLockedError())
	}
	return false
}

// HoldAll locks all slots. It is for a command that runs off the event loop and
// has so far locked only the slots of its keys. A script needs this if it uses
// other keys.
//
// HoldAll first unlocks the old slots, so other clients may change keys.
// Therefore, the command must not have changed anything before, and must
// restart afterwards. If HoldAll returns false, the command cannot continue,
// and HoldAll has replied with an error or a redirection.
func (c *Context) HoldAll() bool {
	if c.mode != Direct || !c.detached {
		c.Error("ERR This command needs all slots, which a transaction cannot lock later")
		return false
	}
	wanted := c.KeyPositions
	c.release()
	if !c.holdAll() {
		return false
	}
	c.KeyPositions = wanted
	c.takeFooting()
	if c.Router != nil && len(wanted) > 0 {
		c.Table = c.view().table(c.Slot)
		here := c.routeHere(c.Command, c.asking)
		c.Table = nil
		return here
	}
	return true
}

// heldSlots is the Store of an inner context. It contains only the slots that
// the outer context has locked.
type heldSlots struct {
	store.Store
	slots []lockedSlot // in ascending order
	grown bool         // h.slots is a copy, so h.add may modify it
}

// view returns a store limited to the slots that c has locked.
func (c *Context) view() *heldSlots {
	if held, nested := c.Store.(*heldSlots); nested {
		return held
	}
	c.lockedView = heldSlots{Store: c.Store, slots: c.slots}
	return &c.lockedView
}

// add adds a slot that was locked later. A script may add thousands of slots.
func (h *heldSlots) add(more lockedSlot) {
	if !h.grown {
		h.slots, h.grown = slices.Clone(h.slots), true
	}
	at, _ := findLocked(h.slots, more.slot)
	h.slots = slices.Insert(h.slots, at, more)
}

// table returns the keys of a slot, or nil if the slot is not locked.
func (h *heldSlots) table(s slot.Slot) store.Table {
	if h.all() {
		return h.slots[s].table
	}
	if len(h.slots) == 1 && h.slots[0].slot == s {
		return h.slots[0].table
	}
	if at, ok := findLocked(h.slots, s); ok {
		return h.slots[at].table
	}
	return nil
}

// all reports whether every slot is locked.
func (h *heldSlots) all() bool { return len(h.slots) == int(h.Count()) }

// any reports whether any slot is locked.
func (h *heldSlots) any() bool { return len(h.slots) > 0 }

// Lock returns the keys of a slot. The slot must already be locked.
func (h *heldSlots) Lock(s slot.Slot, _ int64) store.Table {
	t := h.table(s)
	if t == nil {
		panic("command: a handler called Lock on a slot that is not held; its Command needs the AllSlots flag")
	}
	return t
}

// Unlock does nothing. The goroutine that has locked the slot unlocks it later.
func (h *heldSlots) Unlock(slot.Slot) {}
