package report

import (
	"slices"
	"testing"

	"slotbench/internal/text/plot"
	"slotbench/results"
)

// TestSlotChartNamesTheCause has two nodes with four slots each, and chance explains a skew of 1.1.
func TestSlotChartNamesTheCause(t *testing.T) {
	const busiest = "The busiest of 2 nodes is b, with "
	for _, c := range []struct {
		slots  []int64 // of b; a has 40 requests
		tagOps int64   // in b's second slot
		want   string
	}{
		{[]int64{10, 130, 10, 10}, 120, "80.0 % of the requests. Cause: the hash tag {t}."},
		{[]int64{10, 130, 10, 10}, 60, "80.0 % of the requests. Cause: slot 5."},
		{[]int64{30, 70, 30, 30}, 0, "80.0 % of the requests. Cause: slot 5."},
		{[]int64{35, 55, 35, 35}, 0, "80.0 % of the requests."}, // spread over all slots, half of it would stay on b
		{[]int64{90, 90, 90, 90}, 90, "90.0 % of the requests."},
		{[]int64{10, 12, 10, 10}, 12, "51.2 % of the requests."},
	} {
		ops := c.slots[0] + c.slots[1] + c.slots[2] + c.slots[3]
		rec := &results.Record{
			Target: results.Target{Launched: true},
			Nodes: []results.Node{
				{Addr: "a", Ops: 40, Ranges: []results.SlotRange{{0, 3}}},
				{Addr: "b", Ops: 5, Ranges: []results.SlotRange{{4, 7}}},
			},
			Replicas: []results.Replica{{Of: "b", Ops: ops - 5}},
			Skew: results.Skew{
				Slots:       slices.Concat([]int64{10, 10, 10, 10}, c.slots),
				Ops:         results.NodeSkew{Nodes: 2, BandHigh: 1.1, MaxOverMean: 2 * float64(ops) / float64(ops+40)},
				HottestTags: []results.HotTag{{Tag: "t", Slot: 5, Ops: c.tagOps}},
			},
		}
		if got := slotsPicture(rec)[0].Image.(plot.Slots).Finding; got != busiest+c.want {
			t.Errorf("%v: got %q, want %q", c.slots, got, busiest+c.want)
		}
		// All slots of b move to a node that joins.
		rec.Nodes = append(rec.Nodes, results.Node{Addr: "c", Joined: true, Ops: ops, Ranges: rec.Nodes[1].Ranges})
		rec.Nodes[0].RangesStart = rec.Nodes[0].Ranges
		rec.Nodes[1] = results.Node{Addr: "b", RangesStart: rec.Nodes[1].Ranges}
		want := "Before the moves, t" + busiest[1:] + c.want
		if got := slotsPicture(rec)[0].Image.(plot.Slots).Finding; got != want {
			t.Errorf("%v: got %q, want %q", c.slots, got, want)
		}
	}
}
