package assess

import (
	"slices"
	"strings"
	"testing"

	"slotbench/results"
)

// skewedRun returns a local run whose busiest node and hottest slot have these shares of the requests.
func skewedRun(nodes int, busiest, hottest float64, changes ...func(*results.Record)) []*results.Record {
	rec := &results.Record{Nodes: make([]results.Node, nodes)}
	rec.Target.Launched = true
	rec.Skew.Ops = results.NodeSkew{Nodes: nodes, MaxOverMean: busiest * float64(nodes), BandHigh: float64(nodes)}
	rec.Skew.HottestSlot = []results.HotSlot{{Slot: 77, Share: hottest}}
	const requests, otherSlots = 120_000, 600
	rec.Skew.Slots = append(slices.Repeat([]int64{int64((1 - hottest) * requests / otherSlots)}, otherSlots), int64(hottest*requests))
	for _, change := range changes {
		change(rec)
	}
	return []*results.Record{rec}
}

// hotSlots gives all requests of a run to a number of slots, in equal parts.
func hotSlots(n int) func(*results.Record) {
	return func(rec *results.Record) { rec.Skew.Slots = slices.Repeat([]int64{1000}, n) }
}

func TestSkewLimit(t *testing.T) {
	type systems = [][]*results.Record
	three := skewedRun(3, 0.45, 0.01)
	balanced := func(rec *results.Record) { rec.Config.Topology = results.TopologyBalanced }
	existing := func(rec *results.Record) { rec.Target.Launched = false }
	otherSeed := func(rec *results.Record) { rec.Skew.HottestSlot[0].Slot++ }
	logged := func(rec *results.Record) { rec.Replay = &results.Replay{Format: "monitor"} }
	amplified := func(rec *results.Record) { rec.Config.Workload = map[string]any{"amplify": 2.0} }
	const noAdvice = "41 % of the requests."
	for name, c := range map[string]struct {
		systems systems
		end     string // of the text; "": there is none
	}{
		"the layout":               {systems{three, skewedRun(4, 0.41, 0.01, logged)}, "With --topology balanced, it may get as little as 25 %."},
		"the layout, then a slot":  {systems{three, skewedRun(4, 0.9, 0.4)}, "With --topology balanced, it may get as little as 40 %."},
		"one slot":                 {systems{three, skewedRun(4, 0.41, 0.35)}, "Slot 77 alone gets 35 %, and no number of nodes or --topology can divide a slot."},
		"one slot for each seed":   {systems{three, append(skewedRun(4, 0.41, 0.3), skewedRun(4, 0.41, 0.4, otherSeed)...)}, "One slot alone gets 35 %, and no number of nodes or --topology can divide a slot."},
		"five hot slots":           {systems{three, skewedRun(4, 0.41, 0.2, hotSlots(5))}, "so another --topology does not help much."},
		"balanced already":         {systems{three, skewedRun(4, 0.41, 0.2, balanced)}, noAdvice},
		"copies refuse the flag":   {systems{three, skewedRun(4, 0.41, 0.2, logged, amplified)}, noAdvice},
		"even enough":              {systems{three, skewedRun(4, 0.31, 0.3)}, ""},
		"an even one is beside it": {systems{three, skewedRun(4, 0.41, 0.01), skewedRun(4, 0.26, 0.01, balanced)}, ""},
		"equal numbers of nodes":   {systems{three, three, nil}, ""},
		"an existing cluster":      {systems{three, skewedRun(4, 0.41, 0.01, existing)}, ""},
		"no runs":                  {nil, ""},
	} {
		if got := SkewLimit(c.systems); !strings.HasSuffix(got, c.end) || (got == "") != (c.end == "") {
			t.Errorf("%s: got %q, want the end %q", name, got, c.end)
		}
	}
}
