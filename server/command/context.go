package command

import (
	"math/rand/v2"

	"slotbench/internal/redis/slot"
	"slotbench/server/store"
)

// Context holds everything that a handler needs to run a command. An event loop
// uses the same Context for all its commands. A command off the loop gets a
// Context of its own.
type Context struct {
	*Dispatcher // the same for all contexts

	Client    *Client
	Command   *Command
	Args      [][]byte // begins with the command's name; valid until the handler returns
	Text      []byte   // Args as received on the wire, valid until the handler returns; nil: not available
	Out       []byte   // the reply; handlers append to it
	NowMillis int64    // Unix time

	// Store holds the keys. If the Context belongs to a transaction or a
	// script, Store is a view of the locked slots, whose Lock and Unlock do
	// nothing.
	Store store.Store

	// Table holds the keys of the command's slot, which is locked. Table is nil
	// if the command has no keys, if it runs off the loop, or if its keys are
	// in several slots. The last case is possible only on a standalone server.
	// Handlers that must support that case call TableOf.
	Table store.Table
	Slot  slot.Slot // the slot of Table

	// Random returns 64 random bits.
	Random func() uint64

	stats     *Stats
	prepared  Prepared
	positions []int        // positions of the keys in Args
	slots     []lockedSlot // locked slots, in ascending order
	sample    uint64       // state of the random generator that picks which commands are timed
	hits      int64        // hits, misses and commands are counts that have not yet been added to stats
	misses    int64
	commands  int64
	failed    bool   // the command has replied with an error
	errorText string // the error's text
	bytesIn   int    // size of the received command
	scratch   [32]byte

	group        group // commands that are timed together, since each one is too short
	brief        briefs
	mode         Mode
	detached     bool      // the command runs off the event loop
	asking       bool      // the client has sent ASKING before this command
	replyAt      int       // position in Out at which the command's reply begins
	inner        *Context  // Context of the commands inside a transaction or script; nil until the first one
	lockedView   heldSlots // value of inner.Store
	onVacant     func()    // called when an occupied slot becomes free; nil: Client.Resume
	waiter       *Waiter   // describes the wait of a blocked client
	readyKey     [1][]byte // the key whose change woke the blocked command
	pushed       bool      // the reply is a push, so CLIENT REPLY does not suppress it
	stillBlocked bool      // the blocked command has run again, and the client must continue to wait
	pack         []byte    // buffer for building listpacks

	spareScript   *scriptRun // a finished run, kept so that the next script can reuse its memory
	script        *scriptRun // the script that runs the commands of this Context
	roamingLocked bool       // the running script holds the lock named "roaming"
	// restartScript means that the script must start over, because it needs
	// more slots or uses undeclared keys.
	restartScript bool
	nested        int64 // total duration of the inner commands, in nanoseconds
	trusted       bool  // the Context belongs to an Applier: it ignores restrictions, and records nothing in the journal
	unit          *unit // the unit that records the command's effects for the journal
	ownUnit       unit  // value of unit if no outer Context has one

	footing    *footing // what the running script or transaction knows of the node
	ownFooting footing  // value of footing if no outer Context has one

	changesBefore int64 // change count of the command's tables before the command ran

	postponed []func() // functions to call after the transaction, when no slot is locked

	waits bool // the command could not lock a slot; the client will be resumed
}

// NewContext returns a Context that counts its commands in stats.
func (d *Dispatcher) NewContext(stats *Stats) *Context {
	c := &Context{Dispatcher: d, Store: d.Config.Store, Random: rand.Uint64, stats: stats, sample: 1}
	c.unit = &c.ownUnit
	c.footing = &c.ownFooting
	c.brief = briefs{get: d.byName["get"], set: d.byName["set"]}
	c.brief.arena = d.arena
	return c
}

// lockedSlot is a locked slot with its keys.
type lockedSlot struct {
	slot  slot.Slot
	table store.Table
}

// TableOf returns the table that holds one of the command's keys. Its slot is
// locked.
func (c *Context) TableOf(key []byte) store.Table {
	if c.Table != nil {
		return c.Table
	}
	return c.tableOf(c.Store.Count().Of(key))
}

// Lookup returns the value of one of the command's keys. If the command only
// reads, Lookup counts a hit or a miss for INFO.
func (c *Context) Lookup(key []byte) (store.Entry, bool) {
	var e store.Entry
	var found bool
	table := c.TableOf(key)
	if c.Client.NoTouch {
		e, found = table.Peek(key)
	} else {
		e, found = table.Get(key)
	}
	c.countLookup(found)
	return e, found
}

// countLookup counts a hit or a miss if the command only reads. As in Redis,
// the writes that return a string's value count too.
func (c *Context) countLookup(found bool) {
	switch {
	case c.Command.Flags&ReadOnly == 0 && c.Command.full != "getex" && c.Command.full != "getdel" && c.Command.full != "getset":
	case found:
		c.hits++
	default:
		c.misses++
	}
}

// String returns the value of a key that must hold a String. If the key does
// not exist, found is false. If the value has another type, ok is false, and
// String has replied with an error.
func (c *Context) String(key []byte) (value []byte, found, ok bool) {
	if c.Client.NoTouch {
		e, found := c.Lookup(key)
		return c.onlyString(e.Value, e.Type, found)
	}
	value, kind, found := c.TableOf(key).GetString(key)
	c.countLookup(found)
	return c.onlyString(value, kind, found)
}

// onlyString checks that a value is a String. If it is not, onlyString replies
// with an error and returns ok = false.
func (c *Context) onlyString(value []byte, kind store.Type, found bool) (_ []byte, _, ok bool) {
	if found && kind != store.String {
		c.WrongType()
		return nil, true, false
	}
	return value, found, true
}
