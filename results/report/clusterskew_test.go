package report

import (
	"strings"
	"testing"

	"slotbench/results"
)

// reshardedAmongOthers returns a run of seven seconds, which moves one of four slots to an empty node
// in its fourth. It sends 100 requests a second to that slot. The application's commands go from
// 3,200 and 800 a second to 1,600, 800 and 1,600, and its keys from 600 and 200 to 300, 200 and 300.
func reshardedAmongOthers() *results.Record {
	rec := scaledOutAndIn(2)
	rec.Target.Launched = false
	rec.Target.Shared = true
	rec.Events, rec.Phases = nil, nil
	rec.Migrations = rec.Migrations[:1]
	rec.Migrations[0].AtSeconds, rec.Migrations[0].Seconds = 3.1, 0.5
	rec.Totals.Requests, rec.Totals.Seconds = 700, 7
	rec.Skew.Slots = []int64{700, 0, 0, 0}
	rec.Skew.Ops.Nodes = 3
	rec.Skew.Keys.Total = 80
	rec.Integrity.Keys = 80
	rec.Nodes = []results.Node{
		{Addr: "a", SlotsStart: 2, RangesStart: []results.SlotRange{{0, 1}}, KeysStart: 600, Slots: 1, Ranges: []results.SlotRange{{1, 1}}, Keys: 300},
		{Addr: "b", SlotsStart: 2, RangesStart: []results.SlotRange{{2, 3}}, KeysStart: 200, Slots: 2, Ranges: []results.SlotRange{{2, 3}}, Keys: 200},
		{Addr: "c", Slots: 1, Ranges: []results.SlotRange{{0, 0}}, Keys: 300},
	}
	history := func(addr string, before, after float64) results.NodeHistory {
		return results.NodeHistory{Addr: addr, CommandsPerSec: []*float64{new(before + 500), &before, &before, new(9e4), new(after + 900), &after, &after}}
	}
	rec.NodeSeries = &results.NodeSeries{
		StepSeconds: 1, Nodes: []results.NodeHistory{history("a", 3300, 1600), history("b", 800, 800), history("c", 0, 1700)},
	}
	return rec
}

func TestAReshardingShowsTheSkewOfTheWholeCluster(t *testing.T) {
	const keys, commands = "slot skew of all keys 1.500 → 1.125", "of others' commands 1.600 → 1.200"
	for name, c := range map[string]struct {
		change       func(*results.Record)
		want, unwant []string
	}{
		"among others": {func(*results.Record) {}, []string{keys, commands, "2 → 3 nodes", "are test keys", "80 test keys", "other keys were not checked"}, nil},
		"counted without the test keys": {func(r *results.Record) {
			for i, keys := range [][2]int64{{570, 270}, {30, 30}, {0, 300}} {
				r.Nodes[i].OthersKeysStart, r.Nodes[i].OthersKeys = &keys[0], &keys[1]
			}
		}, []string{"of all keys 1.900 → 1.500", "without the test keys"}, []string{"are test keys"}},
		"on an empty cluster":     {func(r *results.Record) { r.Target.Shared = false }, nil, []string{keys, commands, "test key", "not checked"}},
		"the test load dominates": {func(r *results.Record) { r.Totals.Requests = 60_000 }, []string{keys}, []string{"others' commands"}},
		"no time before":          {func(r *results.Record) { r.Migrations[0].AtSeconds = 1 }, []string{keys}, []string{"others' commands"}},
		"a node has not told":     {func(r *results.Record) { r.Nodes[1].Keys = -1 }, []string{"slot skew of test load"}, []string{"of all keys"}},
	} {
		rec := reshardedAmongOthers()
		c.change(rec)
		text := strings.Join(strings.Fields(summary(t, rec, Options{})), " ")
		for _, want := range c.want {
			if !strings.Contains(text, want) {
				t.Errorf("%s: no %q in %s", name, want, text)
			}
		}
		for _, unwant := range c.unwant {
			if strings.Contains(text, unwant) {
				t.Errorf("%s: %q in %s", name, unwant, text)
			}
		}
	}
}
