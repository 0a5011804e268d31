package keyspec

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/redis/rdb"
)

// Traits is a set of properties of a command.
type Traits uint64

// The traits.
const (
	// What it acts on, apart from keys.

	Administers   Traits = 1 << iota // changes the server, or all of its keys
	Reshapes                         // may change the owners of slots, or the roles of nodes
	Wipes                            // deletes some keys without naming them
	Reports                          // reads the state of the server
	Lists                            // returns the names of keys
	Trivial                          // has no key, and hardly any cost or effect
	OfConnection                     // changes the state of its connection
	Internal                         // is sent by servers and tools, not by applications
	Publishes                        // its first argument is a channel
	Subscribes                       // its arguments are channels, which it joins or leaves
	Consumes                         // belongs to a stream's consumers
	Transacts                        // begins or ends a transaction
	Watches                          // sets the conditions of a transaction
	RunsScript                       // calls a script or a function
	ByHash                           // names the script by its SHA1
	BySource                         // carries the text of the script
	StoresScripts                    // manages scripts or functions

	// How it treats its keys.

	Splittable    // cluster clients divide it by slot
	OnBits        // takes a string for a bitmap
	Peeks         // does not count as a use for eviction
	Describes     // scanners of a keyspace use it to describe a key
	ReturnsValues // answers with one value for each key or field
	Combines      // its reply depends on how its collections overlap
	AtSeconds     // a Unix time follows its key
	AtMillis      // likewise, in milliseconds
	AtOption      // takes a Unix time with EXAT, PXAT or ABSTTL

	// What takes its time.

	Waits        // may wait for other clients, or for replicas
	WaitsIfAsked // likewise, with the option BLOCK
	Quick        // hardly anything, once it has found its key
	Frees        // freeing the keys that it deletes
	FreesOld     // freeing the value that it replaces
	Forks        // starting a child process
	Sleeps       // may block the server without using its CPU

	// What is unknown about it.

	Learned    // is not in the table: a server has said where its keys are, but not what it does to them
	Unconfined // is Learned, and may wait, or act on more than its keys

	// traitsOnly hides a row from all but Of: the command's keys are unknown, or it goes by its container's name.
	traitsOnly
)

// Is reports whether the command has any of some traits.
func (c *Command) Is(traits Traits) bool { return c.Traits&traits != 0 }

// Change says how a write changes the size of a value.
type Change uint8

// The changes. With none, only the Effect is known, and a write that does not remove may add any amount.
const (
	SetsString       Change = iota + 1 // to an argument
	Counts                             // the string is a number
	Appends                            // to a string
	SetsRange                          // at an offset, up to which the string grows
	SetsBit                            // likewise
	Sketches                           // adds to a HyperLogLog
	AddsMembers                        // or fields, unless they are there; see Command.Group
	Pushes                             // its arguments into a list
	SetsElement                        // in place of another
	AddsEntry                          // to a stream, which it may trim too
	MayAdd                             // although its Effect only says that it may remove
	Moves                              // one element from its first key to its second
	RemovesMembers                     // or fields, which it names
	Pops                               // one element, or as many as its argument says
	PopsOne                            // whatever its arguments say
	KeepsRanks                         // and removes the elements outside that range
	RemovesRanks                       // within a range
	RemovesEntries                     // of a stream, which it names
	MayRemoveEntries                   // depending on the consumer groups
	TrimsStream                        // to a length or an id
	Delivers                           // changes a stream's groups or ids, but no entry
	Acknowledges                       // only shortens a list of pending entries
	SetsTTL                            // of the whole key
	Persists                           // removes a time to live
)

// Member returns the position of the member or field within a Group.
func (c *Command) Member() int {
	if c.Kind() == rdb.Hash {
		return 0
	}
	return c.Group - 1
}

// Answer says which parts of a reply are stored values.
type Answer uint8

// The answers.
const (
	NoValues    Answer = iota
	OneValue           // the reply is a value
	Values             // each element is one
	NamedValues        // every second element is one, after its name
	ValuePerKey        // element i is the value of key i
)

// Blocks reports whether a command may wait for other clients, or for replicas.
// args begins with the command's name.
func Blocks(args [][]byte) bool { return cmp.Or(Find(args), unknown).Blocks(args) }

// Blocks reports whether the command may wait, given these arguments.
func (c *Command) Blocks(args [][]byte) bool {
	return c.Is(Waits) || (c.Is(WaitsIfAsked) && slices.ContainsFunc(args, func(arg []byte) bool { return strings.EqualFold(string(arg), "BLOCK") }))
}

// IsHarmless reports whether args has one of the Harmless subcommands.
func (c *Command) IsHarmless(args [][]byte) bool {
	return len(args) > 1 && slices.Contains(c.Harmless, strings.ToUpper(string(args[1])))
}
