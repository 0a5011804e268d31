package command

import (
	"math"

	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command/handler"
)

// Journal records changes to keys, for replicas and the append-only file. It
// records them as commands in the Redis protocol, as Redis does. The type
// journal.Log implements it.
type Journal interface {
	// Append copies one or more whole commands to the end of the journal. It
	// returns the journal's new length. A goroutine that changes
	// keys must call Append before it unlocks their slots. The changes of a
	// slot are then recorded in the right order. Append must not use the store.
	Append(changes []byte) (end int64)
	// AppendIn works like Append. Goroutines that append often use different
	// lanes, which may be any numbers from 0 up.
	AppendIn(lane int, changes []byte) (end int64)
	// End returns the length of the journal.
	End() int64
}

// RecordChanges switches the recording of changes on or off. Recording is
// initially off. Call it inside Moment.
func (d *Dispatcher) RecordChanges(on bool) {
	on = on && d.Journal != nil
	if on {
		d.Store.OnShed(d.recordShed)
	} else {
		d.Store.OnShed(nil)
	}
	d.setAlert(alertRecorded, on)
}

// ReadJournal tells the Dispatcher whether a replica or the append-only file
// reads the journal. If nothing reads it, changes are only passed to the
// Departures. Call it inside Moment.
func (d *Dispatcher) ReadJournal(on bool) { d.journalRead.Store(on) }

// Changes returns a number that grows with each change of a key. Compare it
// with the result of an earlier call. Expired keys do not count.
func (d *Dispatcher) Changes() int64 { return d.Store.Changes() }

// recordShed records a DEL for keys that the server has deleted by itself, such
// as expired keys. All the keys are in one slot, and the caller holds its lock.
func (d *Dispatcher) recordShed(keys [][]byte) {
	if !(storeHost{d}).NeedsShed(d.Store.Count().Of(keys[0])) {
		return
	}
	var text []byte
	for _, key := range keys {
		text = handler.AppendCommand(text, "DEL", key)
	}
	if d.journalRead.Load() {
		d.Journal.Append(text)
	}
	d.tellDepartures(text)
}

// unit collects the effects of a command, or of a whole transaction or script.
// The journal receives them together, so no other change can come between them.
type unit struct {
	text     []byte // MULTI, and the effects so far
	commands int
	named    bool // the running command has called Effect
	emptied  bool // the unit contains FLUSHALL, after which the snapshot file is out of date
}

const (
	unitBegin = "*1\r\n$5\r\nMULTI\r\n"
	unitEnd   = "*1\r\n$4\r\nEXEC\r\n"

	// maxUnitBytes is the capacity of the largest buffer that take keeps for
	// the next unit.
	maxUnitBytes = 64 << 10
)

// add adds a command to the unit. If name is "", args begins with the name.
func (u *unit) add(name string, args [][]byte) {
	text := u.next()
	*text = handler.AppendCommand(*text, name, args...)
}

// next counts one more command, and returns the text to which the caller must
// append it.
func (u *unit) next() *[]byte {
	if u.commands == 0 {
		u.text = append(u.text[:0], unitBegin...)
	}
	u.commands++
	return &u.text
}

// take empties the unit, and returns its text, which is valid until the next
// add. If the unit has several commands, they are enclosed in MULTI and EXEC.
// The unit must not be empty.
func (u *unit) take() (changes []byte) {
	changes = u.text[len(unitBegin):]
	if u.commands > 1 {
		u.text = append(u.text, unitEnd...)
		changes = u.text
	}
	u.commands = 0
	if cap(u.text) > maxUnitBytes {
		u.text = nil
	}
	return changes
}

// appendChanges adds changes of the locked slots to the journal, if something
// reads that.
func (c *Context) appendChanges(changes []byte) {
	if !c.journalRead.Load() {
		return
	}
	end := c.Journal.AppendIn(c.stats.lane, changes)
	c.Client.changed = end
	for _, locked := range c.slots {
		c.changedAt[locked.slot].Store(end)
	}
}

// seenAll is the result of Seen if the replies may depend on any change.
const seenAll = math.MaxInt64

// Seen returns the offset in the journal up to which changes must be stored
// before the commands since ForgetSeen are answered. A command that only reads
// keys depends on the last changes of their slots: a client must not see a value
// that a crash could still take back. Any other command depends on all changes.
func (c *Context) Seen() int64 { return c.seen }

// SeeAll makes the replies depend on all changes.
func (c *Context) SeeAll() { c.seen = seenAll }

// ForgetSeen must be called when the changes up to Seen are stored.
func (c *Context) ForgetSeen() { c.seen = 0 }

// seeOnlySlots notes that the running command has only read its locked slots.
func (c *Context) seeOnlySlots() {
	c.seen = c.seenBefore
	for _, locked := range c.slots {
		c.seen = max(c.seen, c.changedAt[locked.slot].Load())
	}
}

// recording reports whether effects are currently being recorded.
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
			c.appendChanges(c.Text)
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

// recordExpired records a DEL for each expired key that was deleted when the
// command accessed it. Call it before the effects of the command are recorded.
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
		c.appendChanges(c.unit.take())
	}
}
