package aof

import (
	"bytes"
	"maps"
	"slices"
	"strconv"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
)

// Command is one command of a log. Args begins with its name.
type Command struct {
	Args [][]byte
	// Lengths holds the original lengths of the arguments, because long ones
	// may have been truncated. It is nil if none was.
	Lengths []uint64
}

// length returns the original length of an argument.
func (c *Command) length(i int) uint64 {
	if i < len(c.Lengths) {
		return c.Lengths[i]
	}
	return uint64(len(c.Args[i]))
}

// is reports whether an argument exists and equals a word, ignoring case.
func (c *Command) is(i int, word string) bool {
	return i < len(c.Args) && len(c.Args[i]) == len(word) && bytes.EqualFold(c.Args[i], []byte(word))
}

// option searches the arguments for a word, beginning at c.Args[from]. It
// returns the word's position, or 0 if the word is missing.
func (c *Command) option(from int, word string) int {
	for i := from; i < len(c.Args); i++ {
		if c.is(i, word) {
			return i
		}
	}
	return 0
}

// number returns an argument as a number, or fallback if it is missing or not a
// number.
func (c *Command) number(i, fallback int) int {
	if i < len(c.Args) {
		if n, err := strconv.Atoi(string(c.Args[i])); err == nil {
			return n
		}
	}
	return fallback
}

// handler applies a command to the keys. A command with too few arguments is
// ignored.
type handler struct {
	args int // minimum number of arguments, including the command's name
	do   func(*Keyspace, *Command)
}

// handlers maps the names of commands to their handlers, which compute the
// exact effect.
var handlers = joined(genericCommands, expiryCommands, stringCommands, hashCommands, listCommands, setCommands, sortedSetCommands, geoCommands, streamCommands)

func joined(all ...map[string]handler) map[string]handler {
	sum := map[string]handler{}
	for _, some := range all {
		maps.Copy(sum, some)
	}
	return sum
}

// Do applies a command to the keys. spec is the command's description in
// package keyspec, or nil if it has none.
func (s *Keyspace) Do(spec *keyspec.Command, c *Command) {
	if spec == nil {
		if len(c.Args) > 0 {
			s.noteUnfollowed(string(bytes.ToUpper(c.Args[0][:min(len(c.Args[0]), maxNameBytes)])))
		}
		return
	}
	if s.emptied != nil && spec.HasKeys() {
		s.sweep()
	}
	if f, known := handlers[spec.Name]; known {
		if len(c.Args) >= f.args {
			f.do(s, c)
		}
		return
	}
	s.found, _ = spec.Keys(s.found[:0], c.Args)
	for _, k := range s.found {
		s.assume(c.Args[k.Arg], k)
	}
	changesKey := func(k keyspec.Key) bool { return k.Effect.Has(keyspec.Writes) && !k.Effect.Has(keyspec.Removes) }
	if slices.ContainsFunc(s.found, changesKey) {
		s.noteUnfollowed(spec.Name)
	}
}

// The limits for the names of unfollowed commands. A damaged log may have any.
const (
	maxNameBytes  = 40
	maxUnfollowed = 100
)

func (s *Keyspace) noteUnfollowed(name string) {
	if s.unfollowed[name] > 0 || len(s.unfollowed) < maxUnfollowed {
		s.unfollowed[name]++
	}
}

// Unfollowed counts by name the commands that may have changed keys in a way that the Keyspace does not model.
func (s *Keyspace) Unfollowed() map[string]uint64 { return s.unfollowed }

// assume updates a key for a command that has no handler. It applies the
// generic effect listed in keyspec, such as "may remove the key".
func (s *Keyspace) assume(name []byte, k keyspec.Key) {
	now, there := s.find(name)
	if now.kind == rdb.String && k.Effect.Has(keyspec.Writes) {
		now.roughLength = true
		s.put(s.selected, name, now)
	}
	switch e := k.Effect; {
	case !e.Has(keyspec.Writes):
	case e.Has(keyspec.Removes):
		s.remove(s.selected, name)
	case e.Has(keyspec.Present):
		if !there || now.kind != k.Kind && k.Kind != rdb.None {
			s.put(s.selected, name, key{kind: k.Kind, roughLength: true})
		}
	case e.Has(keyspec.MayRemove):
		if !there && k.Kind != rdb.None {
			return // the command only removes elements, and there are none
		}
		now.unsure = true
		s.put(s.selected, name, now)
	}
}
