package command

import (
	"cmp"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// slotMetrics holds the metrics of CLUSTER SLOT-STATS. They are Valkey 8's
// metrics, plus memory-bytes from Redis 8.2.
var slotMetrics = []slotMetric{
	{"key-count", func(a store.Account) int64 { return a.Keys }},
	{"cpu-usec", func(a store.Account) int64 { return a.CPUNanos / 1000 }},
	{"network-bytes-in", func(a store.Account) int64 { return a.BytesIn }},
	{"network-bytes-out", func(a store.Account) int64 { return a.BytesOut }},
	{"memory-bytes", func(a store.Account) int64 { return a.Bytes }},
}

type slotMetric struct {
	name string
	of   func(store.Account) int64
}

type slotStat struct {
	slot    slot.Slot
	account store.Account
}

func slotStats(c *Context) {
	switch kind := c.Args[2]; {
	case handler.IsWord(kind, "slotsrange") && len(c.Args) == 5:
		if r, ok := c.slotRangeArg(3, slot.DefaultCount, "ERR Start slot number %d is greater than end slot number %d"); ok {
			c.replySlotStats(c.ownSlotStats(r))
		}
	case handler.IsWord(kind, "orderby"):
		c.slotStatsByMetric()
	default:
		c.Error("ERR unknown subcommand or wrong number of arguments for 'SLOT-STATS'. Try CLUSTER HELP.")
	}
}

// ownSlotStats returns the statistics of this node's slots in the range r,
// which uses protocol slot numbers. If the cluster has fewer slots than the
// protocol, each cluster slot covers several protocol slots. The result then
// has one element per cluster slot, numbered after its first protocol slot.
func (c *Context) ownSlotStats(r slot.Range) []slotStat {
	m, n := c.Cluster.Map(), c.Store.Count()
	var stats []slotStat
	for named := range slot.In([]slot.Range{r}) {
		if n < slot.DefaultCount && named%slot.Slot(slot.DefaultCount/n) != 0 {
			continue
		}
		stat, owned := slotStat{slot: named}, false
		for _, s := range n.Sharing(named) {
			if m.Owns(s) {
				owned = true
				stat.account.Add(c.Store.Account(s))
			}
		}
		if owned {
			stats = append(stats, stat)
		}
	}
	return stats
}

func (c *Context) replySlotStats(stats []slotStat) {
	c.Array(len(stats))
	for _, stat := range stats {
		c.Array(2)
		c.Int(int64(stat.slot))
		c.Map(len(slotMetrics))
		for _, metric := range slotMetrics {
			c.BulkString(metric.name)
			c.Int(metric.of(stat.account))
		}
	}
}

// slotStatsByMetric handles CLUSTER SLOT-STATS ORDERBY.
func (c *Context) slotStatsByMetric() {
	metric := lists.Find(slotMetrics, func(m *slotMetric) bool { return handler.IsWord(c.Args[3], m.name) })
	if metric == nil {
		c.Error("ERR Unrecognized sort metric for ORDERBY.")
		return
	}
	limit, direction := int64(0), 0 // 0: not given; direction 1: ascending, -1: descending
	for at := 4; at < len(c.Args); at++ {
		twice := false
		switch arg := c.Args[at]; {
		case handler.IsWord(arg, "limit") && at+1 < len(c.Args):
			at++
			n, ok := c.ValidInt(at, 1, int64(slot.DefaultCount), "ERR Limit has to lie in between 1 and 16384 (maximum number of slots).")
			if !ok {
				return
			}
			twice, limit = limit != 0, n
		case handler.IsWord(arg, "asc"):
			twice, direction = direction != 0, 1
		case handler.IsWord(arg, "desc"):
			twice, direction = direction != 0, -1
		default:
			c.Error(handler.ErrSyntax)
			return
		}
		if twice {
			c.Error("ERR Multiple filters of the same type are disallowed.")
			return
		}
	}
	limit, direction = cmp.Or(limit, handler.NoLimit), cmp.Or(direction, -1)
	stats := c.ownSlotStats(slot.Range{Last: slot.Slot(slot.DefaultCount - 1)})
	slices.SortStableFunc(stats, func(a, b slotStat) int { return direction * cmp.Compare(metric.of(a.account), metric.of(b.account)) })
	c.replySlotStats(stats[:min(limit, int64(len(stats)))])
}
