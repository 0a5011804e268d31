package command

import (
	"slices"
	"strings"

	"slotbench/server/internal/command/handler"
)

// An event loop must not run slow commands. After a command's slots are locked,
// the dispatcher estimates its work from the arguments and the sizes of the
// values. If it is too much, the command runs off the event loop. Most commands
// are always short, and need no estimate.

// hasWork marks a command that has a Work function.
const hasWork Flags = 1 << 31

// workRows says how to estimate the work of this package's slow commands.
func workRows() []handler.WorkRow {
	return []handler.WorkRow{
		{Commands: "dump", Steps: 8, Units: handler.ValueSteps},
		{Commands: "copy", Steps: 1, Units: handler.ValueSteps},
		{Commands: "restore", Steps: 4, Units: restoredElements},
	}
}

const (
	// argumentSteps is the work for an argument, a key or an element.
	argumentSteps = 8
	// A command of at most lightBytes bytes cannot have too many arguments, so they
	// need not be counted.
	lightBytes = 16 << 10
)

// maxWorkUnits limits the result of handler.WorkRow.Units, so that the work cannot overflow.
const maxWorkUnits = 1 << 40

// attachWork sets the Work field of the commands in rows.
func (t *table) attachWork(rows []handler.WorkRow) {
	for _, row := range rows {
		for name := range strings.FieldsSeq(row.Commands) {
			at := slices.IndexFunc(t.all, func(cmd *Command) bool { return cmd.full == name })
			if at < 0 || t.all[at].Work != nil {
				panic("command: unknown or duplicate command in workRows: " + name)
			}
			t.all[at].Work = func(c *Context) int { return min(row.Units(&c.Call), maxWorkUnits) * row.Steps }
		}
	}
	for _, cmd := range t.all {
		if cmd.Work != nil {
			cmd.Flags |= hasWork
		}
	}
}

// arguments returns the approximate work for the arguments of the command.
func (c *Context) arguments() int { return argumentSteps*len(c.Args) + c.bytesIn/handler.StepBytes }

// manyArguments reports whether a command has so many arguments that it must
// run off the event loop. The slots are not yet locked.
func (c *Context) manyArguments(cmd *Command) bool {
	switch {
	case cmd.Flags&(Pubsub|Blocking) != 0: // these commands change state that belongs to the event loop
		return false
	case cmd.Flags&(OffLoop|Holding) == OffLoop: // these commands run off the event loop in any case, after further checks
		return false
	}
	return c.arguments() > handler.LoopWork
}

// heavy reports whether a command is too much work for an event loop, or may
// have to wait for further slots. Its slots are locked.
func (c *Context) heavy(cmd *Command) bool {
	return c.arguments()+cmd.Work(c) > handler.LoopWork || (cmd.Reaches != nil && cmd.Reaches(c.Args))
}

// detachHeavy makes the running script leave the event loop if the command that
// it is about to call is too much work.
func (c *Context) detachHeavy(cmd *Command) {
	if c.script != nil && !c.detached && c.heavy(cmd) {
		c.script.runner.Detach()
	}
}

// manyArgumentsQueued reports whether a transaction has so many arguments that
// it must run off the event loop.
func (c *Context) manyArgumentsQueued(tx *transaction) bool {
	n := len(tx.queue) + len(tx.keys)
	if w := c.Client.watch; w != nil {
		n += len(w.keys)
	}
	return argumentSteps*n+int(tx.bytes)/handler.StepBytes > handler.LoopWork
}

// heavyTransaction reports whether a transaction is too much work for an event
// loop. It adds up the estimates for all commands, with the current values of
// the keys. The slots are locked.
func (c *Context) heavyTransaction(tx *transaction) bool {
	if tx.flags&hasWork == 0 || tx.failed {
		return false
	}
	x, steps := c.Inner(InTransaction, c.Client), 0
	for _, q := range tx.queue {
		if cmd, _ := c.find(q.args); cmd != nil && cmd.Flags&hasWork != 0 {
			steps += x.workInside(cmd, q.args)
		}
		if steps > handler.LoopWork {
			return true
		}
	}
	return false
}

// workInside returns the work of a command in a transaction. The slots are
// locked.
func (c *Context) workInside(cmd *Command, args [][]byte) (steps int) {
	c.Args, c.Command, c.bytesIn = args, cmd, 0
	c.WithoutReply(func() {
		if c.findHeldSlots(cmd) == Ran {
			steps = cmd.Work(c)
		}
	})
	c.slots, c.Table = c.slots[:0], nil
	return steps
}
