package handler

import (
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// Host is all that a handler may ask of the dispatcher. Each method is about the
// command that is running.
type Host interface {
	Circumstances
	Keyspace
	Journal
	Waiting
}

// Circumstances says who runs the command, and under which settings.
type Circumstances interface {
	// CommandName returns the full name in lower case, such as "xinfo|stream".
	CommandName() string
	// Writes reports whether the command has the flag Write.
	Writes() bool
	// Proto returns the client's version of the protocol: 2 or 3.
	Proto() int
	// InScript reports whether a script has called the command.
	InScript() bool
	// Replayed reports whether the command comes from a primary or a file, and so
	// has run before.
	Replayed() bool
	// InCluster reports whether the server is a node of a cluster.
	InCluster() bool
	// Limits returns the largest sizes at which collections keep their compact
	// encodings.
	Limits() *value.Limits
	// LongestValue returns the greatest length of a String, in bytes.
	LongestValue() int
	// GrowReply returns a copy of a large reply in a buffer of the given size. If the process
	// has no room for that, it returns the reply itself, and false.
	GrowReply(out []byte, size int) (_ []byte, ok bool)
	// PlainBytes returns the argument for value.List.SetPlainBytes.
	PlainBytes() int
}

// Keyspace gives access to keys whose slots are locked.
type Keyspace interface {
	// Lookup and String do the work of the methods of Call with these names.
	Lookup(key []byte) (store.Entry, bool)
	String(key []byte) (value []byte, found, ok bool)
	// Load works like Lookup, but stores the value in Call.Loaded.
	Load(key []byte)
	// LockedTable returns the table of a key, which need not be among the
	// arguments.
	LockedTable(key []byte) store.Table

	// The remaining methods are for commands that have Command.Reaches.

	// Slots returns the number of slots.
	Slots() slot.Count
	// Holds reports whether a slot is locked.
	Holds(s slot.Slot) bool
	// LockMore locks further slots. It may unlock the others meanwhile, so the
	// caller must look its keys up again. If it returns false, it has replied with
	// an error, and the caller must use no key.
	LockMore(slots []slot.Slot) bool
	// InFlight reports whether MIGRATE is sending a key to another node.
	InFlight(key []byte) bool
}

// Journal takes the effects of the command. See Call.Effect.
type Journal interface {
	// Recording reports whether effects are being recorded.
	Recording() bool
	// NextEffect returns the text to which the caller must append exactly one
	// command, or nil if effects are not being recorded.
	NextEffect() *[]byte
	// NoEffect keeps the command itself out of the journal. Handlers call it if
	// the store has counted a change, but the value is the same as before.
	NoEffect()
	// BeginWrite must be called before a command without the flag Write changes
	// a key. If it returns false, clients are paused, and no key may change.
	BeginWrite() bool
}

// Waiting lets a client wait for keys without a goroutine. A handler that finds
// all its keys empty calls Block, and runs again when one of them has changed.
type Waiting interface {
	// Block makes the client wait until one of the keys has a value of the given
	// kind, or until the timeout has passed. If timeoutMillis is 0, there is no
	// timeout. Unless ifGone is "", the wait ends with that error when a key is
	// deleted or gets another type.
	//
	// If Block returns true, the handler must not reply. Block returns false if a
	// client cannot wait, such as in a transaction or a script. The handler must
	// then reply as if it had timed out.
	Block(kind store.Type, timeoutMillis int64, keys [][]byte, ifGone string) bool
	// Woken returns the one key whose change makes a blocked command run again.
	// In the first run, it returns nil.
	Woken() [][]byte
}
