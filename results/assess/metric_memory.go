package assess

import (
	"regexp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/gate"
	"slotbench/results"
)

// usedMemoryMetric returns memory.used. Tables show it for existing servers, whose resident memory depends on their past.
func usedMemoryMetric() *Metric {
	return &Metric{
		Name: "memory.used", Title: "used memory", Unit: gate.Bytes, Help: "used_memory of all primaries",
		Place: MainRow, Hidden: true, Unlisted: true, value: usedMemory,
		whyNone: because("the record lacks the used_memory of a primary"),
		shows:   func(r *results.Record) bool { return !r.Target.Launched },
	}
}

// usedMemory returns the memory that the primaries count as used at the end of the run. It leaves out
// a node that has lost all its slots, which after a failover holds a second copy of the keys.
func usedMemory(r *results.Record) (bytes float64, known bool) {
	for _, node := range r.Nodes {
		if node.Slots == 0 && (node.SlotsStart > 0 || node.Joined) {
			continue
		}
		if node.UsedBytes == nil {
			return 0, false
		}
		bytes += float64(*node.UsedBytes)
	}
	return bytes, bytes > 0
}

// keyLengthsDiffer is MethodsDiffer for memory. That of a local and an existing server differs for a graver reason.
func keyLengthsDiffer(a, b *results.Record) string {
	if a.Target.Launched != b.Target.Launched || slices.Equal(addedKeyBytes(a, longerSeed(a, b)), addedKeyBytes(b, 0)) {
		return ""
	}
	return "loadgen's key prefixes gave the keys different lengths"
}

// seedStem matches the stem of a prefix that loadgen makes from the seed.
var seedStem = regexp.MustCompile(`^slotbench:\d+:`)

// longerSeed returns by how many digits the seed in a's prefix is longer than b's, if the runs of
// one command can differ so, as the seeds 1 and 100 do. Otherwise it returns 0.
func longerSeed(a, b *results.Record) int {
	first, second := len(seedStem.FindString(a.Config.KeyPrefix)), len(seedStem.FindString(b.Config.KeyPrefix))
	if max(first-second, second-first) > len("100")-len("1") {
		return 0
	}
	return first - second
}

// addedKeyBytes returns the distinct lengths that a run's prefix added to its keys. A key_size
// includes the prefix, unless that leaves the keys in their slots.
func addedKeyBytes(r *results.Record, excused int) []int {
	prefix := []byte(r.Config.KeyPrefix)
	length := len(prefix) - excused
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
