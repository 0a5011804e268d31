package command

import (
	"slices"
	"strconv"

	"slotbench/internal/resp"
)

// The effects of a command are the commands that make the same change on a
// replica. Usually, the only effect is the command itself. If the result
// depends on chance, on time or on blocked clients, the handler calls Effect
// with other commands.
//
// The effects of a command, or of a whole transaction or script, form a unit.
// The journal receives a unit at once.

// Effect records a command in the journal instead of the one that is running.
// Several calls record several commands. name may be "" if args begins with the
// name. If nothing reads the journal, Effect does nothing.
func (c *Context) Effect(name string, args ...[]byte) {
	if !c.recording() {
		return
	}
	c.recordExpired()
	c.unit.named = true
	c.unit.add(name, args)
}

// effectAsIs records the running command, even if it has changed no key.
func (c *Context) effectAsIs() { c.Effect("", c.Args...) }

// recording reports whether effects are recorded at present. Handlers call it
// before they do work that only effects need.
func (c *Context) recording() bool { return c.alert.Load()&alertRecorded != 0 && !c.trusted }

// prepare must be called before a command changes keys. It gives a snapshot the
// old content of the command's slots, and resets the state that record reads.
func (c *Context) prepare(cmd *Command) {
	if cmd.Flags&Write == 0 {
		return
	}
	c.preserve(c.slots)
	c.unit.named = false
	c.changesBefore = c.changes()
}

// changes returns how often the tables of the command's slots have changed so
// far.
func (c *Context) changes() (sum int64) {
	for _, locked := range c.slots {
		sum += locked.table.Changes()
	}
	return sum
}

// record adds the effects of a command to the unit, if the command has changed
// keys. The caller holds the slot locks.
func (c *Context) record(cmd *Command) {
	if c.trusted {
		return
	}
	switch {
	case cmd.Flags&Write != 0:
		c.recordExpired()
		switch {
		case c.unit.named || c.changes() == c.changesBefore:
		case c.unit.commands == 0 && c.unit == &c.ownUnit && resp.IsCommand(c.Text, c.Args):
			c.Client.changed = c.Journal.Append(c.Text)
			c.tellDepartures(c.Text)
		default:
			c.unit.add("", c.Args)
		}
	// Outside of transactions and scripts, Unlock records the expired keys.
	case c.unit != &c.ownUnit:
		c.recordExpired()
	}
	c.endUnit()
}

// recordExpired records a DEL for each key that has expired and was deleted
// because the command looked at it. Call it before the effects of the command
// are recorded.
func (c *Context) recordExpired() {
	for _, locked := range c.slots {
		for _, key := range locked.table.TakeShed() {
			c.unit.add("DEL", [][]byte{key})
		}
	}
}

// endUnit appends the unit to the journal. It does nothing if c runs inside a
// transaction or script that has not ended.
func (c *Context) endUnit() {
	if c.unit == &c.ownUnit && c.unit.commands > 0 {
		c.tellDepartures(c.unit.text[len(unitBegin):])
		c.Client.changed = c.unit.flush(c.Journal)
	}
}

// noEffect makes record ignore the running command. Handlers call it if the
// store has counted a change, but the value is the same as before.
func (c *Context) noEffect() { c.unit.named = true }

// effectOfSet records that the running command has set a key to a String with
// an expiry.
func (c *Context) effectOfSet(key, value []byte, atMillis int64) {
	if c.recording() {
		c.Effect("SET", key, value, []byte("PXAT"), strconv.AppendInt(c.scratch[:0], atMillis, 10))
	}
}

// effectWithoutGet records the running SET, but without the option GET.
func (c *Context) effectWithoutGet() {
	if c.recording() {
		options := slices.DeleteFunc(slices.Clone(c.Args[3:]), func(word []byte) bool { return isWord(word, "get") })
		c.Effect("SET", slices.Concat(c.Args[1:3], options)...)
	}
}
