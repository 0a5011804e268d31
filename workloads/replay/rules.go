package replay

import (
	"bytes"
	"slices"
	"strings"

	"slotbench/internal/redis/keyspec"
)

// role says how a command of a MONITOR log is replayed.
type role uint8

const (
	roleKeyed     role = iota // sent to the owner of its keys
	roleRefused               // not sent
	roleKeyless               // sent to the node that its client used last
	roleListing               // like roleKeyless, but its cost depends on the keys of others
	roleSelect                // repeats the database that its connection has anyway
	roleScript                // calls a script or a function
	roleMulti                 // begins a transaction
	roleExec                  // ends one
	rolePublish               // its first argument is a channel
	roleSubscribe             // its arguments are channels
)

// rule holds what a replay knows about a command.
type rule struct {
	command *keyspec.Command
	name    string // in capitals, without a subcommand
	role    role
	refusal skip
	writes  bool
	perKey  int // arguments for each key, if the command can be sent key by key
}

// newRule returns the rule for a command, which is nil if it is unknown.
func newRule(c *keyspec.Command) *rule {
	if c == nil {
		return &rule{command: new(keyspec.Command), role: roleRefused, refusal: "unknown command"}
	}
	name, _, _ := strings.Cut(c.Name, " ")
	r := &rule{command: c, name: name, writes: c.Writes(), perKey: c.ArgumentsPerKey()}
	r.role, r.refusal = roleOf(c)
	return r
}

// roleOf returns how a command is replayed, or why it is not.
func roleOf(c *keyspec.Command) (role, skip) {
	switch {
	case c.Is(keyspec.Internal | keyspec.Administers):
		return roleRefused, skipAdmin
	case c.Is(keyspec.Unconfined):
		return roleRefused, "unknown command that may block, or reach other keys"
	case c.Script():
		return roleScript, ""
	case c.HasKeys():
		return roleKeyed, ""
	case c.Name == "SELECT":
		return roleSelect, ""
	case c.Name == "MULTI":
		return roleMulti, ""
	case c.Is(keyspec.Transacts):
		return roleExec, ""
	case c.Is(keyspec.Trivial), c.Name == "SCRIPT":
		return roleKeyless, ""
	case c.Is(keyspec.Lists):
		return roleListing, ""
	case c.Is(keyspec.Publishes):
		return rolePublish, ""
	case c.Is(keyspec.Subscribes):
		return roleSubscribe, ""
	case c.Is(keyspec.OfConnection):
		return roleRefused, skipConnection
	case c.Is(keyspec.Waits):
		return roleRefused, "waits for replicas"
	}
	return roleRefused, skipAdmin
}

// sentinelChannel is where Sentinels tell each other which server is the primary. Those of the
// target would believe a recorded message.
const sentinelChannel = "__sentinel__:hello"

// refusal returns why no replay sends a line, or "".
func (l *line) refusal() skip {
	switch l.name {
	case "SCRIPT":
		if !l.command.IsHarmless(l.args) {
			return skipAdmin
		}
	case "PUBLISH":
		if l.has(1, sentinelChannel) {
			return skipAdmin
		}
	case "COPY", "MOVE":
		if keyspec.LeavesDatabase(l.args) {
			return "writes to another database"
		}
	case "SORT", "SORT_RO":
		for i := 2; i+1 < len(l.args); i++ {
			if (l.has(i, "BY") || l.has(i, "GET")) && slices.Contains(l.args[i+1], '*') {
				return "derives its keys from values by a pattern"
			}
		}
	}
	return l.rule.refusal
}

// has reports whether an argument is a keyword.
func (l *line) has(arg int, word string) bool {
	return arg < len(l.args) && bytes.EqualFold(l.args[arg], []byte(word))
}

// blocks reports whether a command may wait for other clients.
func (l *line) blocks() bool {
	return l.command.HasKeys() && !l.queued && !l.called && l.command.Blocks(l.args)
}

// channels returns the arguments of a command that are channels.
func channels(role role, args [][]byte) [][]byte {
	switch role {
	case rolePublish:
		return args[1:min(2, len(args))]
	case roleSubscribe:
		return args[1:]
	}
	return nil
}
