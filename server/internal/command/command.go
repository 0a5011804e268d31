// Package command implements the server's commands. A table holds the metadata
// of each command. A dispatcher checks, routes and runs the commands. Handlers
// are grouped as in the Redis manual, and each file name begins with the name
// of its group. The commands of the data types are in package datatypes, and see
// the dispatcher only through package handler; host.go is this side of that door.
//
// The package declares an interface for each part of the node that it uses. It
// does not open client sockets or read the system's clock: the event loops
// provide input, time and buffers.
//
// Some words have a fixed meaning here. An event loop is a goroutine that
// serves many connections. A command "off the loop" runs on a goroutine of its
// own, since it is slow. A slot is "open" while its keys move to another
// node one by one, between CLUSTER SETSLOT MIGRATING or IMPORTING and SETSLOT
// NODE.
//
// A command that may take more than about a millisecond runs off the loop, while its
// connection is parked and its replies keep their order. datatypes/work_rows.go
// estimates the time of each command.
//
// EXEC and scripts lock all slots of their keys in ascending order, or every slot for
// commands that name no keys, such as KEYS. They run their commands on an inner context,
// whose store treats these slots as locked (nested.go). Off the loop, the slots are marked
// occupied: loops park the connections that need them instead of waiting for a lock.
// lockorder.go has the order of all locks.
//
// # Adding a command
//
// A command is a row in its group's table (name, arity, flags, keys), and a handler in a file of
// the group. A command of a data type lies in package datatypes and takes a *handler.Call; if it
// can be slow, it also gets a row in work_rows.go there. Any other lies here and takes a *Context.
// Both need a description in commands.txt, and forms in forms_*_test.go, from which the
// differential test generates commands. "scripts/trials differential 100000" must find no difference.
package command

import "slotbench/server/internal/command/handler"

// Flags is a set of properties of a command. COMMAND shows most of them.
type Flags = handler.Flags

// These flags are explained in package handler.
const (
	Write       = handler.Write
	ReadOnly    = handler.ReadOnly
	DenyOOM     = handler.DenyOOM
	Admin       = handler.Admin
	NoScript    = handler.NoScript
	Fast        = handler.Fast
	MovableKeys = handler.MovableKeys
	Blocking    = handler.Blocking
	OffLoop     = handler.OffLoop
	MayWrite    = handler.MayWrite
)

// No command of a data type has these flags. Those up to Dangerous, and
// NoMandatoryKeys, come from Redis. The rest exist only in this server.
const (
	Loading Flags = handler.FirstFreeFlag << iota
	Stale
	SkipMonitor
	SkipSlowlog
	Asking
	NoAuth
	NoMulti
	NoAsyncLoading
	AllowBusy
	Pubsub
	Dangerous // an ACL category, and not a flag of COMMAND

	// AnyPlace marks MIGRATE. If a slot is open, MIGRATE runs on both of its
	// nodes, even if the keys are not there.
	AnyPlace

	// AllSlots marks a command that uses keys not named in its arguments.
	// A transaction or script that contains it must lock all slots.
	AllSlots

	// Alone marks a command that waits for other event loops, or locks slots
	// itself. It must not run while slots are locked.
	Alone

	// Holding marks an OffLoop command that locks the slots of its keys. These
	// are the commands that run scripts.
	Holding

	// AtOnce marks a command that runs immediately even between MULTI and EXEC.
	AtOnce

	// WhenSubscribed marks a command that a RESP2 client may send while it has
	// subscriptions.
	WhenSubscribed

	// WhenReplica marks a command that a connected replica may send. The
	// replica gets no reply.
	WhenReplica

	// Gossips marks a command that exists only in a cluster whose nodes
	// exchange gossip messages.
	Gossips

	// NoMandatoryKeys marks a command that has keys only with some arguments.
	// COMMAND shows this as no_mandatory_keys.
	NoMandatoryKeys
)

// flagNames holds the names of the flags, in the order in which COMMAND shows
// them.
var flagNames = []struct {
	flag Flags
	name string
}{
	{Write, "write"}, {ReadOnly, "readonly"}, {DenyOOM, "denyoom"}, {Admin, "admin"},
	{Pubsub, "pubsub"}, {NoScript, "noscript"}, {Blocking, "blocking"}, {Loading, "loading"},
	{Stale, "stale"}, {SkipMonitor, "skip_monitor"}, {SkipSlowlog, "skip_slowlog"}, {Asking, "asking"},
	{Fast, "fast"}, {NoAuth, "no_auth"}, {NoAsyncLoading, "no_async_loading"}, {NoMulti, "no_multi"},
	{NoMandatoryKeys, "no_mandatory_keys"}, {MovableKeys, "movablekeys"}, {AllowBusy, "allow_busy"},
}

// Doc describes a command for COMMAND DOCS and HELP.
type Doc struct {
	Group      string // group of the Redis manual
	Syntax     string // the arguments, without the command's name
	Summary    string
	Since      string // version of Redis that introduced the command
	Complexity string

	DeprecatedSince, ReplacedBy string   // "": the command is not deprecated
	Internal                    bool     // true: not meant for applications
	Tips                        []string // COMMAND's hints for cluster clients, such as how to combine replies
}

// Command describes a command or subcommand. COMMAND, argument validation and
// routing all use this description.
type Command struct {
	Name  string // in lower case; for a subcommand, without the name of the container
	Arity int    // number of arguments, including the command and subcommand names as in Redis; -n: at least n
	Flags Flags
	// First, Last and Step are the positions of the first and the last key
	// among the arguments, and the distance between keys. First 0 means that
	// the command has no keys, or that the Keys function finds them. A negative
	// Last counts from the end. Last 0 means that there is one key. Step 0
	// means 1.
	First, Last, Step int
	// Element is the position of the argument that usually names a field or a
	// member, or 0. Only prefetching uses it.
	Element int
	// KeySpec holds the flags of the keys in COMMAND INFO, such as "RO ACCESS".
	KeySpec string
	// Keys finds the keys if First, Last and Step cannot describe their
	// positions. It appends the positions, and returns false if the arguments
	// are invalid.
	Keys func(positions []int, args [][]byte) ([]int, bool)
	// Reaches reports whether the command uses keys that the given arguments do
	// not name. The command then locks the slots of those keys while it runs;
	// on a standalone server, these may be all slots. Nil means that the
	// command never uses such keys. Commands with the flag AllSlots do not need
	// Reaches.
	Reaches func(args [][]byte) bool
	// LeavesLoop reports whether a command without keys must run off the event
	// loop with the given arguments. If it is nil, the flags decide.
	LeavesLoop func(args [][]byte) bool
	// Brief marks an OffLoop command that mostly ends or begins to wait within
	// microseconds, which is sooner than another thread could start it.
	Brief bool
	// Grouped marks an OffLoop command without keys whose repetitions in a pipeline
	// leave the loop together, and are answered together: see Context.Followed.
	Grouped bool
	// Light reports whether an OffLoop command without keys may stay on the event
	// loop this time. It may be nil.
	Light func(*Context) bool

	Categories string // ACL categories, separated by spaces; "": those of the group
	Doc               // from commands.txt

	// Run handles the command. A container has no Run, only subcommands.
	Run func(*Context)
	// Subcommands makes this command a container. The subcommand HELP is added
	// automatically.
	Subcommands []Command
	// Absent holds the subcommands that Redis has and this server lacks, with
	// the reasons. The names are in lower case.
	Absent map[string]string

	// Work estimates how long the command in c.Args takes, in steps of about 30
	// ns. It reads the values of the command's keys, whose slots are locked.
	// Nil means that the command is always fast. The functions are in workRows.
	Work func(c *Context) int

	handle func(*handler.Call) // instead of Run, for a command of package datatypes

	full string              // full name, such as "client|list"
	rank int64               // unboundedWork if even short arguments can make the command slow, otherwise 0
	id   int                 // index of the command in the statistics
	subs map[string]*Command // Subcommands by name
}

// runs reports whether the command has a handler.
func (c *Command) runs() bool { return c.Run != nil || c.handle != nil }

// run calls the command's handler.
func (c *Command) run(x *Context) {
	if c.handle != nil {
		c.handle(&x.Call)
		x.Loaded.Object = nil // the garbage collector must be able to free it
		return
	}
	c.Run(x)
}

// arityOK reports whether the command accepts n arguments.
func (c *Command) arityOK(n int) bool {
	if c.Arity >= 0 {
		return n == c.Arity
	}
	return n >= -c.Arity
}

// appendKeys appends the positions of the keys in args. It returns false if
// there are too few arguments, or invalid ones.
func (c *Command) appendKeys(positions []int, args [][]byte) ([]int, bool) {
	if c.Keys != nil {
		return c.Keys(positions, args)
	}
	if c.First == 0 {
		return positions, true
	}
	last := c.Last
	if last < 0 {
		last += len(args)
	}
	for at := c.First; at <= last; at += c.Step {
		if at >= len(args) {
			return positions, false
		}
		positions = append(positions, at)
	}
	return positions, true
}
