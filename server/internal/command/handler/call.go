// Package handler is the door between the dispatcher and the code of a command.
// A handler gets a Call: its arguments, the tables of its keys, and methods that
// parse an argument, write the reply and record an effect. Everything else that
// it may ask of the server is a method of Host.
//
// The package knows no connection, routing, statistics or replication. Before a
// handler runs, the dispatcher has checked the number of arguments and locked
// the slots of the keys.
package handler

import "slotbench/server/internal/store"

// Call is one run of a command. The dispatcher reuses it for the next command,
// so a handler must keep none of its slices. What every command needs is a
// field or a concrete method, which the compiler can inline.
type Call struct {
	Args         [][]byte // begins with the command's name
	KeyPositions []int    // positions of the keys in Args
	Out          []byte   // the reply; handlers append to it
	NowMillis    int64    // Unix time

	// OutLimit is the length that Out may reach. A reply that would be longer loses its
	// strings, and TooLong is set; the command itself goes on. Such a reply must not be sent.
	OutLimit int
	TooLong  bool

	// Table holds the keys of the command's slot, which is locked. Table is nil
	// if the command has no keys, if it runs off the loop, or if its keys are
	// in several slots. The last case is possible only on a standalone server.
	// Handlers that must support that case call TableOf.
	Table store.Table

	Loaded store.Entry // the result of Load

	Host   Host
	Random func() uint64 // returns 64 random bits

	Failed    bool   // the command has replied with an error
	ErrorText string // the error's text

	Scratch [32]byte // room for the text of a number
	Pack    []byte   // buffer for building listpacks; see RecyclePack
}

// TableOf returns the table that holds one of the command's keys. Its slot is
// locked.
func (c *Call) TableOf(key []byte) store.Table {
	if c.Table != nil {
		return c.Table
	}
	return c.Host.LockedTable(key)
}

// Lookup returns the value of one of the command's keys. If the command only
// reads, Lookup counts a hit or a miss for INFO.
func (c *Call) Lookup(key []byte) (store.Entry, bool) { return c.Host.Lookup(key) }

// Load works like Lookup, but does not copy the Entry, which takes as long as
// finding it. The result is valid until the next Load, and its Type is None if
// the key does not exist.
func (c *Call) Load(key []byte) *store.Entry {
	c.Host.Load(key)
	return &c.Loaded
}

// String returns the value of a key that must hold a String. If the key does
// not exist, found is false. If the value has another type, ok is false, and
// String has replied with an error.
func (c *Call) String(key []byte) (value []byte, found, ok bool) { return c.Host.String(key) }

// maxPackBytes is the capacity of the largest buffer that RecyclePack keeps.
const maxPackBytes = 64 << 10

// RecyclePack keeps the buffer in which a command has built a listpack, so that
// the next command can use it again.
func (c *Call) RecyclePack(pack []byte) {
	if cap(pack) <= maxPackBytes {
		c.Pack = pack
	}
}

// Candidates returns the keys that a blocking command must check. In the first
// run, these are all keys. In a later run, it is only the key that has changed.
func (c *Call) Candidates(keys [][]byte) [][]byte {
	if woken := c.Host.Woken(); woken != nil {
		return woken
	}
	return keys
}
