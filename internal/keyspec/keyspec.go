// Package keyspec describes the keys of every Redis command: their positions
// among the arguments, the command's effect on them, and their type. The table
// contains the commands of Redis up to 8 and Valkey up to 9; a test compares it
// with COMMAND of real servers. The package runs no command.
//
//	table.go   the commands
//	find.go    the positions of a command's keys
package keyspec

import (
	"slices"
	"strings"

	"slotbench/internal/rdb"
)

// Effect is a set of flags for the effect of a command on a key. It is 0 if the
// command only reads the key.
type Effect uint8

// The flags of an Effect.
const (
	Writes    Effect = 1 << iota // the command may change the key or its value
	Present                      // the key exists afterwards
	Replaces                     // the old value is replaced completely
	MayRemove                    // the key may be removed, for example with its last element
	Removes                      // the key is removed
	Expires                      // the key or a part of it gets an expiry time
)

// Has reports whether all of the given flags are set.
func (e Effect) Has(bits Effect) bool { return e&bits == bits }

// The combinations of flags that occur, each with a command as an example.
const (
	reads    Effect = 0
	edits           = Writes                       // changes an existing key: PERSIST
	fills           = Writes | Present             // creates the key if necessary: INCR
	sets            = fills | Replaces             // SET
	drains          = Writes | MayRemove           // SREM
	stores          = drains | Replaces            // stores a result, which may be empty: SINTERSTORE
	removes         = Writes | MayRemove | Removes // DEL
	expires         = Writes | MayRemove | Expires // EXPIRE, which removes the key if the time has passed
	anything        = Writes | MayRemove           // scripts
)

// Key is one key of a command.
type Key struct {
	Arg    int // position among the arguments; 0 is the command's name
	Effect Effect
	// Kind is the type of the key's value, or None if the command accepts any
	// type.
	Kind rdb.Kind
	// Value is the position of the argument that becomes the key's whole value,
	// or 0 if there is none.
	Value int
}

// Command describes a command, or a subcommand of a container such as XGROUP.
type Command struct {
	Name  string // in capitals; a subcommand follows its container: "XGROUP CREATE"
	specs []spec
}

// Writes reports whether the command may change a key.
func (c *Command) Writes() bool { return c.any(Writes) }

// MayRemove reports whether the command may remove a key.
func (c *Command) MayRemove() bool { return c.any(MayRemove) }

// Makes reports whether the command creates a key if it does not exist.
func (c *Command) Makes() bool { return c.any(Present) }

// HasKeys reports whether the command can have keys.
func (c *Command) HasKeys() bool { return len(c.specs) > 0 }

// Script reports whether the command runs a script, whose effect on its keys is
// unknown.
func (c *Command) Script() bool {
	return strings.HasPrefix(c.Name, "EVAL") || strings.HasPrefix(c.Name, "FCALL")
}

func (c *Command) any(bits Effect) bool {
	return slices.ContainsFunc(c.specs, func(s spec) bool { return s.effect.Has(bits) })
}
