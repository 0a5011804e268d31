package writers

import (
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/serverinfo"
)

// groupCommand matches the commands that can change a stream without a report of its name. Most
// are those of consumer groups.
var groupCommand = regexp.MustCompile(`(?i)\bX(READGROUP|ACK|ACKDEL|NACK|CLAIM|AUTOCLAIM|GROUP|SETID|CFGSET)\b`)

// UsesGroups reports whether one of some commands or scripts names a command of consumer groups.
func UsesGroups(texts []string) bool { return slices.ContainsFunc(texts, groupCommand.MatchString) }

// calls returns how often a server has run, without an error, the commands whose names match.
func calls(info serverinfo.Info, matches func(name string) bool) (n int64) {
	for field := range info {
		if name, is := strings.CutPrefix(field, "cmdstat_"); is && matches(name) {
			counts := info.Subfields(field)
			n += counts.Int("calls") - max(0, counts.Int("failed_calls"))
		}
	}
	return n
}

// showsNoWrites reports whether a server counts its commands, and has run no write but one DEL
// and one SET for each write of a lock. It counts the commands within scripts and transactions too.
func showsNoWrites(info serverinfo.Info, lockWrites int64) bool {
	named := func(want string) int64 { return calls(info, func(name string) bool { return name == want }) }
	writes := calls(info, func(name string) bool {
		container, subcommand, _ := strings.Cut(name, "|")
		command := keyspec.Find([][]byte{[]byte(container), []byte(subcommand)})
		return command == nil || (command.Writes() && !command.Script())
	})
	return named("info") > 0 && writes == min(named("set"), lockWrites)+min(named("del"), lockWrites)
}
