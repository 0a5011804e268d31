package command

import (
	"strings"

	"slotbench/server/internal/command/handler"
)

// admit looks up the command and makes all checks that do not depend on keys.
// If a check fails, admit replies with the error and returns nil.
func (c *Context) admit() *Command {
	cmd := c.prepared.cmd
	if cmd == nil {
		c.unknown(c.prepared.container)
		if c.Client.tx != nil && c.mode == Direct {
			c.failTransaction(nil)
		}
		return nil
	}
	switch {
	case !cmd.arityOK(len(c.Args)):
		c.wrongCount(cmd)
	case !c.Client.Authenticated && cmd.Flags&NoAuth == 0:
		c.Error("NOAUTH Authentication required.")
	default:
		return cmd
	}
	c.reject(cmd)
	return nil
}

// reject counts a command that was refused. The caller has already replied with
// the error.
func (c *Context) reject(cmd *Command) {
	c.stats.calls[cmd.id].Rejected.Add(1)
	if (c.Client.tx != nil || cmd == c.execCommand) && c.mode == Direct {
		c.failTransaction(cmd)
	}
}

// unknown replies with the error for an unknown command. If container is not
// nil, the error is about an unknown subcommand of container.
func (c *Context) unknown(container *Command) {
	if container != nil {
		if why, absent := container.Absent[lowerName(c.Args[1])]; absent {
			c.Errorf("ERR %s %s is not supported: %s", strings.ToUpper(container.Name), strings.ToUpper(string(c.Args[1])), why)
			return
		}
		c.Errorf("ERR unknown subcommand '%s'. Try %s HELP.",
			handler.Excerpt(c.Args[1]), strings.ToUpper(container.Name))
		return
	}
	var begin []byte
	for _, arg := range c.Args[1:] {
		if len(begin) >= handler.MaxExcerptBytes {
			break
		}
		room := handler.MaxExcerptBytes - len(begin)
		begin = append(begin, '\'')
		begin = append(begin, handler.CString(arg[:min(len(arg), room)])...)
		begin = append(begin, "' "...)
	}
	c.Errorf("ERR unknown command '%s', with args beginning with: %s", handler.Excerpt(c.Args[0]), begin)
}

// divert checks for rare conditions that affect a command, such as a
// transaction, a subscription, a pause or an occupied slot. If diverted is
// true, the command must not run now and its outcome is o.
func (c *Context) divert(cmd *Command) (o Outcome, diverted bool) {
	client, alert := c.Client, c.alert.Load()
	tx := client.tx
	switch {
	case client.state&replicating != 0 && cmd.Flags&WhenReplica == 0: // a connection to a replica carries changes, so it cannot carry replies
		client.CloseAfterReply = true
		return Done, true
	case tx != nil && cmd.Flags&NoMulti != 0:
		c.Error("ERR Command not allowed inside a transaction")
		c.reject(cmd)
		return Done, true
	case alert&(alertOccupied|alertBusy) != 0 && c.refusedAsBusy(cmd):
		c.reject(cmd)
		return Done, true
	case tx != nil && cmd.Flags&AtOnce == 0 && !c.queueable(cmd):
		return c.lockFailed(cmd), true
	case alert&alertFull != 0 && c.outOfMemory(cmd):
		return c.refuse(cmd, errOOM), true
	}
	if alert&alertStanding != 0 {
		if refusal := c.refusalByStanding(cmd); refusal != "" {
			return c.refuse(cmd, refusal), true
		}
	}
	switch {
	case cmd.Flags&WhenSubscribed == 0 && client.Proto == 2 && c.Subscribed(client):
		c.Errorf("ERR Can't execute '%s': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context", cmd.full)
		c.reject(cmd)
		return Done, true
	case alert&alertPaused != 0 && client.state&replicating == 0 && c.awaitPause(cmd):
		client.Paused = true
		return c.postpone(), true
	case tx != nil && cmd == c.execCommand:
		return c.exec(), true
	case tx != nil && cmd.Flags&AtOnce == 0:
		c.enqueue(cmd)
		return Done, true
	case alert&alertOccupied != 0 && c.awaitOccupied(cmd):
		return Parked, true
	}
	return Done, false
}

// refuse replies to a command with an error, unless the command belongs to
// another node.
func (c *Context) refuse(cmd *Command, refusal string) Outcome {
	if o, elsewhere := c.redirected(cmd); elsewhere {
		return o
	}
	c.Error(refusal)
	c.reject(cmd)
	return Done
}

// awaitOccupied reports whether the command needs slots that are locked by a
// command running outside the event loops. If so, the client will be resumed
// when the slots are free.
func (c *Context) awaitOccupied(cmd *Command) bool {
	switch {
	case cmd.Flags&OffLoop != 0:
		return false
	case cmd.First == 0 && cmd.reaches(c.Args):
		return c.occupied.anyOccupied(c.Client.Resume)
	case cmd.First == 0 && cmd.Keys == nil:
		return false
	}
	occupied := false
	c.WithoutReply(func() { occupied = c.findSlots(cmd) && c.occupied.awaitVacant(c.slots, c.Client.Resume) })
	c.slots = c.slots[:0]
	return occupied
}

// queueable reports whether this node has the keys of a command that follows
// MULTI. If not, queueable has replied with an error or a redirection.
func (c *Context) queueable(cmd *Command) bool {
	c.KeyPositions = c.KeyPositions[:0]
	if cmd.First == 0 && cmd.Keys == nil {
		return true
	}
	if c.Router == nil {
		var ok bool
		if c.KeyPositions, ok = cmd.appendKeys(c.KeyPositions, c.Args); !ok {
			c.KeyPositions = c.KeyPositions[:0]
		}
		return true
	}
	if !c.lockSlots(cmd) {
		return false
	}
	c.takeFooting()
	here := len(c.KeyPositions) == 0 || c.routeHere(cmd, c.Client.tx.asking)
	c.release()
	return here
}

// enqueue adds a command to the transaction, after queueable has returned true.
func (c *Context) enqueue(cmd *Command) {
	tx := c.Client.tx
	if !tx.failed && (c.Client.watch == nil || !c.Client.watch.dirty.Load()) { // otherwise EXEC will run none of the commands
		args := CloneArgs(c.Args)
		tx.queue = append(tx.queue, queued{args, c.bytesIn})
		tx.bytes += int64(c.bytesIn + queuedOverhead + argumentOverhead*len(args))
		flags := c.flagsFor(cmd, args)
		tx.flags |= flags
		if len(tx.queue) == 1 {
			tx.every = flags
		}
		tx.every &= flags
		if cmd.needsAllSlots(args) {
			tx.flags |= AllSlots
		}
		for _, at := range c.KeyPositions {
			if cmd.Flags&Pubsub != 0 {
				tx.channels = append(tx.channels, args[at])
				continue
			}
			tx.keys = append(tx.keys, args[at])
			if cmd.Flags&(Write|MayWrite) != 0 {
				tx.written = append(tx.written, args[at])
			}
		}
		c.Client.QueuedBytes = tx.bytes
	}
	c.Simple("QUEUED")
}
