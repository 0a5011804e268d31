package metrics

import (
	"testing"

	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
)

// TestCostLacksTheOverhead has 50 reads with one hit, and two renewals of a lock.
func TestCostLacksTheOverhead(t *testing.T) {
	rec := Counts{Counters: &results.Counters{Commands: new(int64(59)), Hits: new(int64(3)), Misses: new(int64(49))}}
	rec.Driver = results.DriverGoRedis
	rec.Totals.Requests = 50
	rec.Totals.BytesIn = 7 // without the protocol
	m := &Measurement{
		Before: Snapshot{Nodes: []serverinfo.Stats{{SocketReads: 100}}, Overhead: Overhead{4, 1, 1}},
		After:  Snapshot{Nodes: []serverinfo.Stats{{SocketReads: 153}}, Overhead: Overhead{12, 3, 3}},
	}
	want := traffic.Cost{Requests: 50, Commands: 50, BytesIn: -1, BytesOut: -1, SocketReads: 50, Hits: 1, Misses: 49}
	if got := CostOf(rec, m); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	rec.HadEvents = true
	rec.Totals = results.Totals{Requests: 50, Hits: 10, Misses: 40, HitRatio: new(0.2)}
	want = traffic.Cost{Requests: 50, Commands: -1, BytesIn: -1, BytesOut: -1, SocketReads: -1, Hits: 10, Misses: 40}
	if got := CostOf(rec, m); got != want {
		t.Errorf("with a migration: got %+v, want %+v", got, want)
	}
}

func TestImitation(t *testing.T) {
	type cost = traffic.Cost
	original := cost{Requests: 500, Commands: 500, BytesIn: 500, BytesOut: 500, SocketReads: 500, Hits: 9, Misses: 1, Nodes: 3, BusiestShare: 0.6}
	for i, test := range []struct {
		change      func(*cost)
		replay, fit string // the metric that differs
	}{
		{func(c *cost) { c.Commands = 1040 }, "", ""},
		{func(c *cost) { c.Commands = 1060 }, "commands", ""},
		{func(c *cost) { c.BytesIn = 760 }, "bytes_in", ""},
		{func(c *cost) { c.BytesOut = 740 }, "bytes_out", "bytes_out"},
		{func(c *cost) { c.BytesOut = -1 }, "", ""},
		{func(c *cost) { c.SocketReads = 1490 }, "", ""},
		{func(c *cost) { c.SocketReads = 660 }, "socket_reads", "socket_reads"},
		{func(c *cost) { c.Misses = 135 }, "hit_ratio", ""},
		{func(c *cost) { c.Misses = 170 }, "hit_ratio", "hit_ratio"},
		{func(c *cost) { c.Errors = 9 }, "", ""},
		{func(c *cost) { c.Errors = 11 }, "errors", "errors"},
		{func(c *cost) { c.BusiestShare = 0.54 }, "busiest_node", "busiest_node"},
		{func(c *cost) { c.BusiestShare, c.Nodes = 1, 1 }, "", ""},
	} {
		sent := cost{Requests: 1000, Commands: 1000, BytesIn: 1000, BytesOut: 1000, SocketReads: 1000, Hits: 900, Misses: 100, Nodes: 3, BusiestShare: 0.56}
		test.change(&sent)
		for tolerance, want := range map[Tolerance]string{OfReplay(): test.replay, OfFit(): test.fit} {
			rows, notices := Imitation(original, sent, tolerance)
			got := ""
			for _, row := range rows {
				if row.Differs {
					got += row.Metric
				}
			}
			if got != want || notices.Has(imitationDiffers) != (want != "") {
				t.Errorf("case %d, %+v: %q differs, with the notices %v; want %q", i, tolerance, got, notices, want)
			}
		}
	}
}
