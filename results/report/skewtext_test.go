package report

import (
	"strings"
	"testing"

	"slotbench/internal/text/plot"
	"slotbench/results"
)

// skewedRun has eight slots on two nodes, of which the first owns some.
func skewedRun(owned int, skew results.NodeSkew, slots ...int64) *results.Record {
	return &results.Record{
		Nodes: []results.Node{
			{Addr: "a", SlotsStart: owned, Ranges: []results.SlotRange{{0, owned - 1}}},
			{Addr: "b", SlotsStart: 8 - owned, Ranges: []results.SlotRange{{owned, 7}}},
		},
		Skew: results.Skew{Slots: slots, Ops: skew},
	}
}

func slotsFindingOf(rec *results.Record) string {
	return slotsPicture(rec)[0].Image.(plot.Slots).Finding
}

func TestUnequalSlotsAreNoChance(t *testing.T) {
	for bandHigh, want := range map[float64]string{
		1.1: "busiest node / mean of the generated load; by chance ≤1.100; unequal slots alone give 1.500",
		1.6: "busiest node / mean of the generated load; unequal slots alone give 1.500", // an older record
	} {
		rec := skewedRun(6, results.NodeSkew{Nodes: 2, MaxOverMean: 1.5, BandHigh: bandHigh}, 9, 9, 9, 9, 9, 9, 9, 9)
		rec.Target.Launched = true
		if got := skewRemark(rec, false, false); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := skewText(rec) + slotsFindingOf(rec); strings.Contains(got, "by chance") || !strings.HasSuffix(got, "it owns more slots.") {
			t.Errorf("with a band up to %g: %s", bandHigh, got)
		}
	}
}

func TestTheSkewOfAGeneratedLoadIsNotTheUsers(t *testing.T) {
	for _, replay := range []*results.Replay{nil, {}} {
		rec := skewedRun(4, results.NodeSkew{Nodes: 2, MaxOverMean: 1.5, BandHigh: 1.1}, 81, 9, 9, 9, 9, 9, 9, 9)
		rec.Skew.HottestTags = []results.HotTag{{Tag: "t", Ops: 80}}
		rec.Replay = replay
		generated := replay == nil
		for _, text := range []string{skewRemark(rec, false, false), slotsFindingOf(rec)} {
			if strings.Contains(text, "generated load") != generated {
				t.Errorf("generated %t: %s", generated, text)
			}
		}
		if got := slotsFindingOf(rec); strings.Contains(got, "{t}") == generated || strings.Contains(got, "analyze keys URL") != generated {
			t.Errorf("generated %t: %s", generated, got)
		}
	}
}

func TestOneKeyWithAllRequestsIsNoChance(t *testing.T) {
	for key, want := range map[string]string{"config": `the key "config" gets 100 %`, "": "slot 2 gets 100 %"} {
		rec := skewedRun(4, results.NodeSkew{Nodes: 2, MaxOverMean: 2, BandHigh: 2}, 0, 0, 900, 0, 0, 0, 0, 0)
		rec.Skew.HottestSlot = []results.HotSlot{{Slot: 2, Ops: 900, Share: 1, Key: key}}
		for _, text := range []string{skewRemark(rec, false, false), skewText(rec), slotsFindingOf(rec)} {
			if strings.Contains(text, "chance") || !strings.Contains(text, want) {
				t.Errorf("got %q, want %q", text, want)
			}
		}
	}
}
