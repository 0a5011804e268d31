// Package keyspec says what every Redis command does: where its keys are, how it changes them,
// what its arguments mean, and what else it acts on. Other packages ask for a column of its
// table, so that a new command is one row.
//
// The table contains the commands of Redis up to 8 and Valkey up to 9; a test compares it
// with real servers' replies to COMMAND. [Learn] adds those that a server has described,
// with their keys alone. The package does not execute commands.
//
// # Adding a command
//
// Add a row to table.go. Its keys are enough to send and replay it. Change lets runs and cache
// models size it, Syntax lets analyze fit imitate it, and Form lets a workload name it without
// arguments.
package keyspec

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/rdb"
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

// The combinations of flags that occur, each with an example command.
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
	Name   string // in capitals; a subcommand follows its container: "XGROUP CREATE"
	Traits Traits
	Change Change
	Group  int // with AddsMembers, the number of arguments for each member
	// Harmless lists the subcommands of an administrative command that a load may send.
	Harmless []string

	// Syntax gives the role of each argument, if a workload can be fitted to the command:
	//
	//	key, keys, pairs   one key; all further ones; keys with values. numkeys is their number
	//	value, text        bytes that the key stores as an element or as a whole; other bytes
	//	element, removed   a field or member; one that the command removes
	//	name               a field that must not be one of the preload's
	//	size, start, end   numbers that decide how much is read or kept
	//	offset, index      a position in a string; in a list
	//	score, step        a score; an increment
	//	min, max, below    the bounds of a range of scores; a bound of a range that is removed
	//	first, last        the bounds of a range of stream ids or members
	//	seconds, millis    a time to live
	//	unix, unixms       a moment of expiry
	//	=TEXT              anything, which becomes TEXT
	//	options            any number of options
	//	each               the roles after it repeat to the end; with "every", they are written out
	Syntax string
	// Form holds the arguments, as placeholders, if a workload may name the command without any.
	Form   string
	Answer Answer // to that form

	specs      []spec
	evidence   Evidence
	newOptions []string // those that it got after Redis 7.0
}

// Kind returns the type of the command's first key, or None.
func (c *Command) Kind() rdb.Kind {
	if !c.HasKeys() {
		return rdb.None
	}
	return c.specs[0].kind
}

// ArgumentsPerKey returns the size of the parts of a Splittable command, and 0 for any other.
func (c *Command) ArgumentsPerKey() int {
	if !c.Is(Splittable) {
		return 0
	}
	return c.specs[0].step
}

// Writes reports whether the command may change a key.
func (c *Command) Writes() bool { return c.any(Writes) }

// MayRemove reports whether the command may remove a key.
func (c *Command) MayRemove() bool { return c.any(MayRemove) }

// Makes reports whether the command creates a missing key.
func (c *Command) Makes() bool { return c.any(Present) }

// HasKeys reports whether the command can have keys.
func (c *Command) HasKeys() bool { return len(c.specs) > 0 }

// Script reports whether the command runs a script, whose effect on its keys is
// unknown.
func (c *Command) Script() bool { return c.Is(RunsScript) }

func (c *Command) any(bits Effect) bool {
	return slices.ContainsFunc(c.specs, func(s spec) bool { return s.effect.Has(bits) })
}

// place says how to locate the keys among a command's arguments.
type place uint8

const (
	fixed     place = iota // the keys are the arguments from first to last
	counted                // the argument at first is the number of keys, which follow it
	afterWord              // the key is the argument after the last occurrence of the word
	halfAfter              // the keys are the first half of the arguments after the word
	restAfter              // the keys are all arguments after the word
)

// spec describes the positions of some of a command's keys. The command has the
// same effect on all of them.
type spec struct {
	place       place
	first, last int // a negative last counts from the end
	step        int // distance between two keys
	word        string
	maybeEmpty  bool // an empty argument is not a key, as in MIGRATE with KEYS

	effect Effect
	kind   rdb.Kind
	value  int // distance from the key to the argument that becomes its value, or 0 if there is none
}

// maxName is the maximum length of a command or subcommand name.
const maxName = 32

// rows holds the whole table by Name. commands holds what Find returns, by the name in the
// table, and containers the commands whose keys depend on the subcommand.
var rows, commands, containers = index()

func index() (rows, commands map[string]*Command, containers map[string]bool) {
	rows = map[string]*Command{}
	commands = map[string]*Command{}
	containers = map[string]bool{}
	for _, row := range table {
		for name := range strings.FieldsSeq(row.Name) {
			c := new(row)
			c.Name = strings.ReplaceAll(name, "|", " ")
			rows[c.Name] = c
			if c.Is(traitsOnly) {
				continue
			}
			commands[name] = c
			if container, _, found := strings.Cut(name, "|"); found {
				containers[container] = true
			}
		}
	}
	return rows, commands, containers
}

// All returns the commands of the table that Find knows, in any order.
func All() iter.Seq[*Command] { return maps.Values(commands) }

var unknown = &Command{}

// Of returns the row for a name in capitals, or else that of its container, or else an empty
// one. That suits a question for a trait. A guard asks Find, since an unknown command may write.
func Of(name string) *Command {
	container, _, _ := strings.Cut(name, " ")
	return cmp.Or(rows[name], rows[container], unknown)
}

// Find returns the command that args invokes, or nil if it is unknown. args
// begins with the command's name, which is case-insensitive.
func Find(args [][]byte) *Command {
	var scratch [2*maxName + 1]byte
	if len(args) == 0 || len(args[0]) > maxName {
		return nil
	}
	name := appendUpper(scratch[:0], args[0])
	if len(args) > 1 && len(args[1]) <= maxName && containers[string(name)] {
		alone := len(name)
		name = appendUpper(append(name, '|'), args[1])
		if c := commands[string(name)]; c != nil {
			return c
		}
		name = name[:alone]
	}
	if c := commands[string(name)]; c != nil {
		return c
	}
	return findLearned(name, args)
}

// Named returns the command with a name such as "GET" or "XGROUP CREATE", in
// capitals, or nil if it is unknown.
func Named(name string) *Command { return commands[strings.Replace(name, " ", "|", 1)] }

// LeavesDatabase reports whether a command may write a key to another database or
// server. args begins with the command's name.
func LeavesDatabase(args [][]byte) bool {
	switch strings.ToUpper(string(args[0])) {
	case "MOVE", "MIGRATE":
		return true
	case "COPY":
		for i := 3; i+1 < len(args); i++ {
			if strings.EqualFold(string(args[i]), "DB") { // the caller may be in any database
				return true
			}
		}
	}
	return false
}

func appendUpper(dst, text []byte) []byte {
	for _, b := range text {
		if 'a' <= b && b <= 'z' {
			b -= 'a' - 'A'
		}
		dst = append(dst, b)
	}
	return dst
}

// Keys appends the keys of a command to dst. args begins with the command's
// name. If there are too few arguments or invalid ones, Keys returns an error
// and the keys that it could find.
func (c *Command) Keys(dst []Key, args [][]byte) ([]Key, error) {
	for i := range c.specs {
		var err error
		if dst, err = c.specs[i].keys(dst, args); err != nil {
			return dst, fmt.Errorf("%s with %d arguments: %w", c.Name, len(args)-1, err)
		}
	}
	return dst, nil
}

func (s *spec) keys(dst []Key, args [][]byte) ([]Key, error) {
	first, last := s.first, s.last
	switch s.place {
	case fixed:
		if last < 0 {
			last += len(args)
		}
	case counted:
		if first >= len(args) {
			return dst, errors.New("the numkeys argument is missing")
		}
		n, err := strconv.Atoi(string(args[first]))
		if err != nil || n < 0 || n > (len(args)-1-first)/s.step {
			return dst, fmt.Errorf("numkeys %.20q does not match the keys that follow", args[first])
		}
		first, last = first+1, first+n*s.step
	default:
		at := s.wordAt(args)
		if at == 0 {
			return dst, nil
		}
		first, last = at+1, at+1
		switch s.place {
		case halfAfter:
			last = at + (len(args)-at-1)/2
		case restAfter:
			last = len(args) - 1
		}
	}
	if last >= len(args) {
		return dst, fmt.Errorf("a key is missing at argument %d", last)
	}
	for at := first; at <= last; at += s.step {
		if s.maybeEmpty && len(args[at]) == 0 {
			continue
		}
		k := Key{Arg: at, Effect: s.effect, Kind: s.kind}
		if s.value > 0 && at+s.value < len(args) {
			k.Value = at + s.value
		}
		dst = append(dst, k)
	}
	return dst, nil
}

// optionArguments maps the options that may precede a spec's word to their
// argument counts. wordAt skips those arguments, because they may look like the
// word.
var optionArguments = map[string]int{"BY": 1, "GET": 1, "LIMIT": 2, "COUNT": 1, "BLOCK": 1, "AUTH": 1, "AUTH2": 2}

// wordAt returns the position of the spec's word, or 0 if it is missing or has
// no argument. If a command names several destinations, the server uses the last
// one, and so does wordAt.
func (s *spec) wordAt(args [][]byte) (at int) {
	for i := s.first; i < len(args)-1; i++ {
		if len(args[i]) > maxName {
			continue
		}
		var scratch [maxName]byte
		option := appendUpper(scratch[:0], args[i])
		switch {
		case string(option) != s.word:
			i += optionArguments[string(option)]
		case s.place != afterWord:
			return i
		default:
			at = i
			i++ // skip the key, which may look like the word
		}
	}
	return at
}
