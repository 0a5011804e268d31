package metrics

import (
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/tables"
)

// interference lists activities of servers that affect their latencies. For
// each activity, it holds a function that returns how often it occurred, and
// the text of a warning.
var interference = []struct {
	count           func(serverinfo.Stats) int64 // occurrences since the server started; negative: unknown
	kind            notice.Kind
	text            string // its format, given the node's address and the counted noun
	noun            string
	causes          timeline.Traits // each event with this trait causes the activity once
	followsFailover bool            // a former primary may do it in the full sync after a failover
	normalForCache  bool            // the activity is normal where evictions are expected
}{
	{
		count:  func(n serverinfo.Stats) int64 { return n.ForkedSaves },
		kind:   serverForked,
		text:   "node %s made %s in the measurement (RDB, AOF rewrite, full sync or atomic migration): this affects the latencies",
		noun:   "fork",
		causes: timeline.Forks,

		followsFailover: true,
	},
	{
		count:          func(n serverinfo.Stats) int64 { return n.Evicted },
		kind:           serverEvicted,
		text:           "node %s evicted %s in the measurement",
		noun:           "key",
		normalForCache: true,
	},
	{
		count: func(n serverinfo.Stats) int64 { return n.FullSyncs },
		kind:  serverFullSync,
		text:  "node %s sent %s a full copy in the measurement: this affects the latencies",
		noun:  "replica",

		followsFailover: true,
	},
	{
		count:  func(n serverinfo.Stats) int64 { return n.AOFRewrites },
		kind:   serverRewroteAOF,
		text:   "node %s made %s of its append-only file in the measurement: this affects the latencies",
		noun:   "rewrite",
		causes: timeline.RewritesLog,

		followsFailover: true,
	},
	{
		// The counter does not tell the cause. Beside maxclients, protected mode rejects the
		// connections that clients have given up while the server was frozen.
		count: func(n serverinfo.Stats) int64 { return n.Rejected },
		kind:  connectionsRejected,
		text:  "node %s rejected %s in the measurement (rejected_connections)",
		noun:  "connection",
	},
}

// stealWarning is the share of CPU time above which the record warns that the
// hypervisor took it.
const stealWarning = 0.02

// Interference warns if the servers or the machine did other work during the
// measurement. It does not count what the run's own events or a failover caused; eventsOn returns
// how many events with a trait were carried out on a node.
func (r Run) Interference(before, after []serverinfo.Stats, stealShare float64, events []results.Event,
	eventsOn func(node int, trait timeline.Traits) int64,
) (notices notice.List) {
	for i, node := range before {
		if i >= len(after) || after[i].Addr == "" {
			continue
		}
		wasReplaced := slices.ContainsFunc(events, func(e results.Event) bool { return e.Target == node.Addr && e.Successor != "" })
		for _, activity := range interference {
			if activity.followsFailover && wasReplaced {
				continue
			}
			first, last := activity.count(node), activity.count(after[i])
			if more := last - first - eventsOn(i, activity.causes); first >= 0 && more > 0 {
				kind := activity.kind
				if activity.normalForCache && r.expectsEvictions() {
					kind = cacheEvicted
				}
				notices.Addf(kind, activity.text, after[i].Addr, human.Counted(more, activity.noun))
			}
		}
	}
	if stealShare > stealWarning {
		notices.Addf(tables.CPUStolen, "the hypervisor took %.1f %% of the CPU time in the measurement", 100*stealShare)
	}
	return notices
}

// Evictions counts the evictions of a run, given the nodes before and after its measurement. It returns nil if there were none.
func (r Run) Evictions(before, after []serverinfo.Stats) *results.Evictions {
	var counted results.Evictions
	r.Target.Evictions(before, func(_ serverinfo.Stats, keys int64) { counted.Before += keys })
	for i := range min(len(before), len(after)) {
		if after[i].Addr != "" && before[i].Evicted >= 0 {
			counted.Measured += max(0, after[i].Evicted-before[i].Evicted)
		}
	}
	if counted == (results.Evictions{}) {
		return nil
	}
	return &counted
}
