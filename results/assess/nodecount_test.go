package assess

import (
	"testing"

	"slotbench/results"
)

func TestNodeCountAnswer(t *testing.T) {
	type systems = [][]*results.Record
	run := func(nodes int, topology string, busiest, hottest float64, changes ...func(*results.Record)) []*results.Record {
		return skewedRun(nodes, busiest, hottest, append(changes, func(rec *results.Record) {
			rec.Config.Topology = topology
			rec.Skew.Ops.Total = 1000
		})...)
	}
	three, four := run(3, "", 0.5, 0.01), run(4, "", 0.41, 0.01)
	balanced := run(4, results.TopologyBalanced, 0.25, 0.01)
	const quarter = "the busiest node gets 25 % of the requests on 4 nodes with balanced slots, against "
	for name, c := range map[string]struct {
		systems systems
		want    string
	}{
		"a node and a rebalancing": {systems{three, four, balanced}, "More nodes help: " + quarter + "50 % on 3 nodes, or 33 % if those were balanced."},
		"both are balanced": {systems{balanced, three, run(3, results.TopologyBalanced, 0.34, 0.2)},
			"More nodes help: " + quarter + "34 % on 3 nodes with balanced slots."},
		"four tenants on three nodes": {systems{run(3, "", 0.75, 0.25, hotSlots(4)), balanced},
			"More nodes help: " + quarter + "75 % on 3 nodes, or 50 % if those were balanced."},
		"three tenants": {systems{run(3, "", 0.67, 0.33, hotSlots(3)), run(4, results.TopologyBalanced, 0.33, 0.33, hotSlots(3))},
			"A rebalancing helps as much as more nodes: the busiest node gets 33 % of the requests on 4 nodes with balanced slots, " +
				"against 67 % on 3 nodes, or 33 % if those were balanced."},
		"one slot has most": {systems{run(3, "", 0.61, 0.6), run(4, results.TopologyBalanced, 0.6, 0.6)},
			"More nodes do not help: the busiest node gets 60 % of the requests on 4 nodes with balanced slots, against 61 % on 3 nodes."},
		"a poor plan": {systems{run(3, "", 0.34, 0.01), run(4, "plan.json", 0.6, 0.01)},
			"With these slots, more nodes do not help: the busiest node gets 60 % of the requests on 4 nodes with slots of plan.json, against 34 % on 3 nodes."},
		"from one node":          {systems{run(1, "", 0, 0.01), balanced}, "More nodes help: " + quarter + "100 % on 1 node."},
		"only equal ranges":      {systems{three, four}, ""},
		"equal numbers of nodes": {systems{four, balanced, nil}, ""},
	} {
		if got := NodeCountAnswer(c.systems); got != c.want {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}
