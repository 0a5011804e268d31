package counters

import (
	"slices"
	"strings"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/serverinfo"
)

// Candidates returns how many of the commands between two readings may have been requests of a
// load, or nil if that is unknown. A total cannot show that there were none, because it includes
// statistics, handshakes and replication. So commands without keys are left out, unless sent
// names them.
//
// The readings are the primaries' INFO with commandstats, and the statistics of the replicas
// that may have answered reads.
func Candidates(before, after []serverinfo.Info, sent []string, replicasBefore, replicasAfter []serverinfo.Stats) *int64 {
	if len(before) == 0 || len(before) != len(after) || len(replicasBefore) != len(replicasAfter) {
		return nil
	}
	found := grown(replicasBefore, replicasAfter, func(n serverinfo.Stats) int64 { return n.Hits + n.Misses })
	if found == nil {
		return nil
	}
	const totalField = "total_commands_processed"
	for i := range before {
		total := after[i].Int(totalField) - before[i].Int(totalField)
		if before[i].Int(totalField) < 0 || total <= 0 {
			return nil
		}
		var possible, unrelated int64
		for field := range after[i] {
			name, is := strings.CutPrefix(field, "cmdstat_")
			if !is {
				continue
			}
			calls := after[i].Subfields(field).Int("calls") - max(0, before[i].Subfields(field).Int("calls"))
			switch {
			case calls < 0:
				return nil
			case mayBeRequest(name, sent):
				possible += calls
			default:
				unrelated += calls
			}
		}
		*found += max(possible, total-unrelated) // a product may leave commands out of either count
	}
	return found
}

// WithKeys returns how many commands with keys the primaries ran between two readings, at least.
func WithKeys(before, after []serverinfo.Info) (calls int64) {
	for i := range min(len(before), len(after)) {
		for field := range after[i] {
			name, is := strings.CutPrefix(field, "cmdstat_")
			if command := keyspec.Named(strings.ToUpper(name)); is && command != nil && command.HasKeys() {
				calls += after[i].Subfields(field).Int("calls") - max(0, before[i].Subfields(field).Int("calls"))
			}
		}
	}
	return calls
}

// mayBeRequest reports whether a load may have sent a command, given its name in commandstats.
func mayBeRequest(name string, sent []string) bool {
	container, subcommand, _ := strings.Cut(name, "|")
	command := keyspec.Find([][]byte{[]byte(container), []byte(subcommand)})
	return command == nil || command.HasKeys() || slices.ContainsFunc(sent, func(words string) bool {
		first, _, _ := strings.Cut(words, " ")
		return strings.EqualFold(first, container)
	})
}
