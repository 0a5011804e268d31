package inspect

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/serverinfo"
)

// LogEntry is an entry of SLOWLOG or COMMANDLOG. Of the command's arguments it keeps only
// the first key, so that no value can reach a report.
type LogEntry struct {
	ID     int64
	Second int64 // Unix time by the server's clock
	// Amount is the duration in microseconds, or in a log of large requests or replies
	// the size in bytes.
	Amount     int64
	Command    string // in capitals, with the subcommand of a container such as CONFIG
	Key        string // the first key, or the pattern of KEYS; show [LogEntry.KeyPattern] instead
	Script     string // the name of a function, or the beginning of a script's SHA-1
	ClientAddr string
	ClientName string
	ManyArgs   bool // the log has cut the list of arguments
	LocksAll   bool // it is a script that has locked all keys of a Dragonfly
}

// Renamed stands for the name that rename-command has given a command. That name is a secret.
const Renamed = "(renamed command)"

// hideNewName replaces the entry's command by Renamed unless the name is public: that of a
// command of Redis, or one that the server's statistics list, as they do those of modules.
func (e *LogEntry) hideNewName(info serverinfo.Info) {
	name, _, _ := strings.Cut(e.Command, " ")
	listed := info["cmdstat_"+strings.ToLower(name)] != ""
	if !listed && keyspec.Named(name) == nil && !keyspec.IsKeylessContainer(name) {
		e.Command = Renamed
	}
}

// shownOfSHA is the length of what Script shows of a SHA-1.
const shownOfSHA = 8

// KeyPattern returns the entry's key without anything that may identify a user, or "".
func (e LogEntry) KeyPattern() string { return discreet.KeyPattern(e.Key) }

// parseLog returns the entries in a reply to SLOWLOG GET or COMMANDLOG GET, oldest first.
// It leaves out what has another form.
func parseLog(reply any) (entries []LogEntry) {
	rows, _ := reply.([]any)
	for _, row := range slices.Backward(rows) {
		if e, ok := parseLogEntry(row); ok {
			entries = append(entries, e)
		}
	}
	return entries
}

func parseLogEntry(row any) (e LogEntry, ok bool) {
	fields, _ := row.([]any)
	if len(fields) < 4 {
		return e, false
	}
	for i, to := range []*int64{&e.ID, &e.Second, &e.Amount} {
		if *to, ok = integer(fields[i]); !ok {
			return e, false
		}
	}
	// Redis Enterprise has a further field before the arguments.
	at := slices.IndexFunc(fields, func(field any) bool {
		words, _ := field.([]any)
		return len(words) > 0
	})
	if at < 0 {
		return e, false
	}
	var args [][]byte
	for _, word := range fields[at].([]any) {
		text, _ := word.(string)
		args = append(args, []byte(text))
	}
	e.describe(args)
	if client := fields[at+1:]; len(client) >= 2 {
		e.ClientAddr, _ = client[0].(string)
		e.ClientName, _ = client[1].(string)
	}
	return e, true
}

var shaPattern = regexp.MustCompile(`^[0-9a-f]{40}$`)

// describe sets the fields that come from a command's arguments.
func (e *LogEntry) describe(args [][]byte) {
	e.Command = strings.ToUpper(string(args[0]))
	const loggedArgs = 32
	e.ManyArgs = len(args) >= loggedArgs
	if len(args) < 2 {
		return
	}
	switch second := string(args[1]); {
	case keyspec.IsKeylessContainer(e.Command):
		e.Command += " " + strings.ToUpper(second)
	case e.Command == "KEYS":
		e.Key = second
	case strings.HasPrefix(e.Command, "EVAL") && len(args) > 2 && bytes.HasPrefix(args[2], []byte("num_cmds: ")):
		// Dragonfly logs the SHA-1 of any script, and then its statistics.
		if shaPattern.MatchString(second) {
			e.Script = second[:shownOfSHA]
		}
		for len(args) > 2 && bytes.Contains(args[2], []byte(": ")) {
			e.LocksAll = e.LocksAll || string(args[2]) == "tx_mode: 1"
			args = slices.Delete(args, 2, 3)
		}
	case strings.HasPrefix(e.Command, "EVALSHA"):
		e.Script = second[:min(len(second), shownOfSHA)]
	case strings.HasPrefix(e.Command, "FCALL"):
		e.Script = second
	}
	if command := keyspec.Find(args); command != nil && command.HasKeys() {
		e.Command = command.Name
		if keys, _ := command.Keys(nil, args); len(keys) > 0 { // the log cuts long lists of arguments, which is an error here
			e.Key = string(args[keys[0].Arg])
		}
	}
}
