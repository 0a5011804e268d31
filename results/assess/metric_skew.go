package assess

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

var skewSynonyms = []string{"imbalance", "slot-skew"}

func opsSkew(r *results.Record) (float64, bool)  { return skew(&r.Skew.Ops) }
func keysSkew(r *results.Record) (float64, bool) { return skew(&r.Skew.Keys) }
func skewAfter(r *results.Record) (float64, bool) {
	return skew(cmp.Or(r.Skew.OpsAfter, &results.NodeSkew{}))
}

func skew(s *results.NodeSkew) (float64, bool) {
	return s.MaxOverMean, s.Nodes > 1 && s.MaxOverMean > 0
}

func threadSkew(r *results.Record) (float64, bool) {
	if r.Skew.Threads == nil {
		return 0, false
	}
	return r.Skew.Threads.MaxOverMean, r.Skew.Threads.MaxOverMean > 0
}

var prefixMovesThreads = notice.Define("prefix_moves_threads", unlisted)

// judgeThreadSkew doubts the thread skew of keys with a prefix. The prefix keeps their slots, but
// threads have another hash function.
func judgeThreadSkew(rec *results.Record) []finding {
	if rec.Skew.Threads == nil || rec.Config.KeyPrefix == "" {
		return nil
	}
	n := prefixMovesThreads.New("the run's prefix moves keys to other threads; --keep --key-prefix= leaves it out")
	return []finding{{Notice: n, cause: ByMethod, leaves: voids.on("skew.threads")}}
}

// blendedOps is Metric.outdated for operations. Older versions counted the replies of each node.
func blendedOps(r *results.Record) string {
	hadOutage := slices.ContainsFunc(r.Events, func(e results.Event) bool { return e.Outage != nil })
	if r.Skew.Method == "" && (len(r.Migrations) > 0 || hadOutage) {
		return "an older loadgen blended the skews before and after a migration or an outage"
	}
	return blendedKeys(r)
}

// blendedKeys is Metric.outdated for keys.
func blendedKeys(r *results.Record) string {
	switch {
	case r.Skew.Method != "":
	case r.NodesAtStart() < len(r.Nodes):
		return "an older loadgen blended the skews before and after a node joined"
	case slices.ContainsFunc(r.Notices, func(n results.Notice) bool { return n.Code == "trace_altered" && n.Subject == "databases" }):
		return "an older loadgen moved the keys of further databases to other slots"
	}
	return ""
}

// keyShift returns what a run's prefix did to the slots of its keys. Equal values put equal
// keys into the same slot, and 0 leaves them where they were.
func keyShift(r *results.Record) uint16 {
	families, _ := r.Config.Workload["families"].([]any)
	if len(families) > 0 && !slices.ContainsFunc(families, lacksTag) {
		return 0
	}
	return slot.CRC16([]byte(r.Config.KeyPrefix))
}

// lacksTag reports whether the keys of a recorded workload's family have no hash tag.
func lacksTag(family any) bool {
	fields, _ := family.(map[string]any)
	key, _ := fields["key"].(string)
	_, tagged := slot.Tag([]byte(key))
	return !tagged
}

// skewsDiffer is MethodsDiffer for a skew.
func (m *Metric) skewsDiffer(a, b *results.Record) string {
	if x, y := m.outdated(a), m.outdated(b); (x == "") != (y == "") {
		return x + y
	}
	if keyShift(a) != keyShift(b) {
		return fmt.Sprintf("key prefixes that put the keys into different slots (%q and %q)", a.Config.KeyPrefix, b.Config.KeyPrefix)
	}
	return ""
}

// OutdatedSkew says why today's version would give a stored run another slot skew, or returns "".
func OutdatedSkew(r *results.Record) string {
	if r.Skew.Method == "" && keyShift(r) != 0 {
		return "the run's prefix moved keys without a hash tag to other slots"
	}
	return blendedOps(r)
}
