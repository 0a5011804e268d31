package latency

import (
	"cmp"
	"slices"
	"time"

	"slotbench/internal/base/known"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/commandtime"
	"slotbench/internal/redis/inspect"
)

// History is what the servers had recorded before the measurement began. It explains
// nothing about the measured time.
type History struct {
	SlowLog  []SlowCommand `json:"slow_log"` // the most time first
	Counters []Counters    `json:"counters"` // of each node that has answered INFO
}

// SlowCommand sums up the entries of a node's slow log with one command and key pattern.
type SlowCommand struct {
	Node          string  `json:"node"`
	Command       string  `json:"command"`
	Key           string  `json:"key,omitempty"` // a pattern, unless whole names were asked for
	Entries       int     `json:"entries"`
	TotalMillis   float64 `json:"total_millis"`
	LongestMillis float64 `json:"longest_millis"`
	// The ages of the entries by the server's own clock, or null if it does not tell the time.
	NewestAgeSeconds *int64 `json:"newest_age_seconds"`
	OldestAgeSeconds *int64 `json:"oldest_age_seconds"`
}

// Counters holds what a node has counted since it started, or since CONFIG RESETSTAT. A
// number is null if the node does not report it.
type Counters struct {
	Node           string                `json:"node"`
	UptimeSeconds  *int64                `json:"uptime_seconds"`
	Forks          *int64                `json:"forks"`
	LatestForkUS   *int64                `json:"latest_fork_us"`
	DelayedFsyncs  *int64                `json:"delayed_fsyncs"` // null without an append-only file
	FullSyncs      *int64                `json:"full_syncs"`
	EvictedKeys    *int64                `json:"evicted_keys"`
	ExpiredKeys    *int64                `json:"expired_keys"`
	LatencyEvents  []LatencyEvent        `json:"latency_events"`
	CostlyCommands []commandtime.Command `json:"costly_commands"` // the most time first
}

// LatencyEvent is one kind of spike that a node's latency monitor has recorded.
type LatencyEvent struct {
	Name          string `json:"name"`
	LatestMillis  int64  `json:"latest_millis"`
	LongestMillis int64  `json:"longest_millis"`
	AgeSeconds    *int64 `json:"age_seconds"` // of the latest
}

// maxCostly is the number of a node's commands that Counters lists.
const maxCostly = 3

// add adds the first reading of a node. uptime may be nil.
func (h *History) add(node string, first inspect.Activity, uptime *int64, keyNames bool) {
	h.SlowLog = append(h.SlowLog, groupSlowLog(node, first.Entries[inspect.SourceSlowLog], first.ServerTime, keyNames)...)
	slices.SortStableFunc(h.SlowLog, mostTimeFirst)
	if first.Info == nil && len(first.Events) == 0 {
		return
	}
	number := func(field string) *int64 { return orNull(first.Info.Number(field)) }
	costly := commandtime.Totals(first.Info)
	c := Counters{
		Node:           node,
		UptimeSeconds:  uptime,
		Forks:          number("total_forks"),
		LatestForkUS:   number("latest_fork_usec"),
		DelayedFsyncs:  number("aof_delayed_fsync"),
		FullSyncs:      number("sync_full"),
		EvictedKeys:    number("evicted_keys"),
		ExpiredKeys:    number("expired_keys"),
		LatencyEvents:  []LatencyEvent{},
		CostlyCommands: append([]commandtime.Command{}, costly[:min(len(costly), maxCostly)]...),
	}
	for _, e := range first.Events {
		c.LatencyEvents = append(c.LatencyEvents, LatencyEvent{e.Name, e.Millis, e.LongestMillis, age(e.Second, first.ServerTime)})
	}
	h.Counters = append(h.Counters, c)
}

// groupSlowLog sums up a node's entries, which come oldest first, by command and key.
func groupSlowLog(node string, entries []inspect.LogEntry, now time.Time, keyNames bool) (groups []SlowCommand) {
	for _, e := range entries {
		key := e.KeyPattern()
		if keyNames {
			key = e.Key
		}
		g := lists.Find(groups, func(g *SlowCommand) bool { return g.Command == e.Command && g.Key == key })
		if g == nil {
			groups = append(groups, SlowCommand{Node: node, Command: e.Command, Key: key, OldestAgeSeconds: age(e.Second, now)})
			g = &groups[len(groups)-1]
		}
		millis := float64(e.Amount) / 1e3
		g.Entries++
		g.TotalMillis += millis
		g.LongestMillis = max(g.LongestMillis, millis)
		g.NewestAgeSeconds = age(e.Second, now)
	}
	return groups
}

func mostTimeFirst(a, b SlowCommand) int { return cmp.Compare(b.TotalMillis, a.TotalMillis) }

// age returns the seconds from a Unix time until now, or nil if now is unknown.
func age(second int64, now time.Time) *int64 {
	if now.IsZero() {
		return nil
	}
	return new(max(0, now.Unix()-second))
}

func orNull(v known.Value[int64]) *int64 {
	if n, err := v.Get(); err == nil {
		return &n
	}
	return nil
}
