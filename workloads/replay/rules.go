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
	command *keyspec.Command // nil if it is unknown
	name    string           // in capitals, without a subcommand
	role    role
	refusal skip
	writes  bool
	perKey  int // arguments for each key, if the command can be sent key by key
}

var roles = byCommand(map[role]string{
	roleKeyless:   "PING ECHO TIME DBSIZE UNWATCH SCRIPT",
	roleListing:   "KEYS SCAN RANDOMKEY",
	roleSelect:    "SELECT",
	roleMulti:     "MULTI",
	roleExec:      "EXEC DISCARD",
	rolePublish:   "PUBLISH SPUBLISH",
	roleSubscribe: "SUBSCRIBE UNSUBSCRIBE PSUBSCRIBE PUNSUBSCRIBE SSUBSCRIBE SUNSUBSCRIBE",
})

// refusals lists the commands that are not replayed. So is any other without a key or a role.
var refusals = byCommand(map[skip]string{
	skipAdmin:            "MIGRATE PFDEBUG RESTORE-ASKING",
	skipConnection:       "ASKING AUTH CLIENT HELLO QUIT READONLY READWRITE RESET",
	"waits for replicas": "WAIT WAITAOF",
})

// argumentsPerKey lists the commands that cluster clients divide by slot.
var argumentsPerKey = byCommand(map[int]string{1: "MGET DEL UNLINK EXISTS TOUCH WATCH", 2: "MSET"})

// byCommand inverts a table whose values are lists of commands.
func byCommand[T comparable](table map[T]string) map[string]T {
	all := map[string]T{}
	for value, names := range table {
		for name := range strings.FieldsSeq(names) {
			all[name] = value
		}
	}
	return all
}

// newRule returns the rule for a command, which is nil if it is unknown.
func newRule(c *keyspec.Command) *rule {
	if c == nil {
		return &rule{role: roleRefused, refusal: "unknown command"}
	}
	name, _, _ := strings.Cut(c.Name, " ")
	r := &rule{command: c, name: name, role: roles[name], refusal: refusals[name], writes: c.Writes(), perKey: argumentsPerKey[name]}
	if r.refusal == "" && r.role == roleKeyed && !c.HasKeys() {
		r.refusal = skipAdmin
	}
	switch {
	case r.refusal != "":
		r.role = roleRefused
	case c.Script():
		r.role = roleScript
	}
	return r
}

// refusal returns why no replay sends a line, or "".
func (l *line) refusal() skip {
	switch l.name {
	case "SCRIPT":
		if !l.has(1, "LOAD") && !l.has(1, "EXISTS") {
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
	return (l.name[0] == 'B' || l.name[0] == 'X') && !l.queued && !l.called && keyspec.Blocks(l.args)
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
