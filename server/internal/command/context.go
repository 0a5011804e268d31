package command

import (
	"math"
	"math/rand/v2"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// Context holds everything that the dispatcher needs to run a command. An event loop
// uses the same Context for all its commands. A command off the loop gets a
// Context of its own.
type Context struct {
	*Dispatcher  // the same for all contexts
	handler.Call // the part that the commands of the data types see

	Client  *Client
	Command *Command
	Text    []byte      // Args as received on the wire, valid until the handler returns; nil: not available
	Hint    *store.Hint // what Prefetch has found out about the first key; nil: nothing

	// Followed means that the same Grouped command runs again before this reply is sent.
	// Work that is due before a reply can be left to the last one.
	Followed bool

	// Store holds the keys. If the Context belongs to a transaction or a
	// script, Store is a view of the locked slots, whose Lock and Unlock do
	// nothing.
	Store store.Store

	Slot slot.Slot // the slot of Table

	stats    *Stats
	prepared Prepared
	slots    []lockedSlot // locked slots, in ascending order
	sample   uint64       // state of the random generator that picks which commands are timed
	hits     int64        // hits, misses and commands are counts that have not yet been added to stats
	misses   int64
	commands int64
	bytesIn  int // size of the received command

	group        group // commands that are timed together, since each one is too short
	fast         fastPath
	evictor      *store.Evictor // nil until KeepMaxMemory needs it
	seen         int64          // see Seen
	seenBefore   int64          // value of seen before the running command
	mode         Mode
	detached     bool      // the command runs off the event loop
	asking       bool      // the client has sent ASKING before this command
	replyAt      int       // position in Out at which the command's reply begins
	inner        *Context  // Context of the commands inside a transaction or script; nil until the first one
	outer        *Context  // the Context whose inner one this is; nil: none
	lockedView   heldSlots // value of inner.Store
	onVacant     func()    // called when an occupied slot becomes free; nil: Client.Resume
	waiter       *Waiter   // describes the wait of a blocked client
	readyKey     [1][]byte // the key whose change woke the blocked command
	replyIsPush  bool      // the reply is a push, so CLIENT REPLY does not suppress it
	stillBlocked bool      // the blocked command has run again, and the client must continue to wait

	spareScript *scriptRun // a finished run, kept so that the next script can reuse its memory
	script      *scriptRun // the script that runs the commands of this Context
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
	c := &Context{Dispatcher: d, Store: d.Config.Store, stats: stats, sample: 1}
	c.Host = host{c}
	c.Random = rand.Uint64
	c.OutLimit = math.MaxInt
	c.unit = &c.ownUnit
	c.footing = &c.ownFooting
	c.fast = fastPath{get: d.byName["get"], set: d.byName["set"]}
	c.fast.arena = d.arena
	return c
}

// lockedSlot is a locked slot with its keys.
type lockedSlot struct {
	slot  slot.Slot
	table store.Table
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
