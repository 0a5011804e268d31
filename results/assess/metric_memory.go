package assess

import (
	"regexp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

// keyLengthsDiffer is MethodsDiffer for memory. That of a local and an existing server differs for a graver reason.
func keyLengthsDiffer(a, b *results.Record) string {
	if a.Target.Launched != b.Target.Launched || slices.Equal(addedKeyBytes(a), addedKeyBytes(b)) {
		return ""
	}
	return "loadgen's key prefixes gave the keys different lengths"
}

// seedInPrefix matches the stem of a prefix that loadgen makes from the seed. Its digits do not count
// as a longer key, since the runs of one command have the seeds 9 and 10.
var seedInPrefix = regexp.MustCompile(`^slotbench:\d+:`)

// addedKeyBytes returns the distinct lengths that a run's prefix added to its keys. A key_size
// includes the prefix, unless that leaves the keys in their slots.
func addedKeyBytes(r *results.Record) []int {
	prefix := []byte(r.Config.KeyPrefix)
	length := len(seedInPrefix.ReplaceAllLiteral(prefix, []byte("slotbench:1:")))
	families, _ := r.Config.Workload["families"].([]any)
	if len(families) == 0 || slot.CRC16(prefix) == 0 {
		return []int{length}
	}
	added := lists.Map(families, func(family any) int {
		if fields, _ := family.(map[string]any); fields["key_size"] != nil {
			return 0
		}
		return length
	})
	slices.Sort(added)
	return slices.Compact(added)
}
