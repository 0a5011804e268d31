package timeline

import (
	"errors"
	"slices"
	"strings"

	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/resp"
)

// The text of a command event keeps the name and the subcommand of each of its commands, and a digest:
//
//	command node=0 run='CONFIG SET masterauth s3cret'   ──▶   command node=0 run='CONFIG SET …#7c1e'
//
// If the options cannot be read, any of them may be a part of a command, and a digest stands for all.

var (
	errCommandOptions = errors.New("want node=, run= and perhaps undo=, each once and with its whole command in quotes, " +
		"as in command node=0 run='CONFIG SET maxmemory 0' undo=none")
	errCommandHidden = errors.New("the arguments of a command are not stored, since they may hold secrets: put the whole command in place of " + discreet.Mark)
)

// hideCommands returns the options of a command event as they may be shown and stored.
func hideCommands(options string) string {
	if discreet.IsDigest(options) {
		return options
	}
	parts, closed := resp.SplitWords([]byte(options), nil)
	if !closed {
		return discreet.Digest([]byte(options))
	}
	var shown []string
	hasArguments := false
	for _, part := range parts {
		name, value, found := strings.Cut(string(part), "=")
		if !found || !requestable(Command).has(name) {
			return discreet.Digest([]byte(options))
		}
		if name != "node" && value != "" {
			whole, err := words(value)
			if err != nil {
				return discreet.Digest([]byte(options))
			}
			public := discreet.Command(whole)
			hasArguments = hasArguments || !slices.Equal(public, whole)
			value = JoinWords(public)
		}
		shown = append(shown, name+"="+quoted(value))
	}
	if !hasArguments {
		return options
	}
	return strings.Join(shown, " ")
}

// isHidden reports whether a command lacks its arguments, since it comes from the text of an event.
func isHidden(command []string) bool { return slices.ContainsFunc(command, discreet.IsDigest) }
