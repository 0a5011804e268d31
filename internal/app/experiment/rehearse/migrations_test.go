package rehearse

import (
	"slices"
	"testing"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// TestDragonflyIsExtrapolatedByMigrations plants servers whose migrations have a fixed cost and a speed,
// and none for a slot. The plan moves 4,000 slots to each of two nodes, which takes two migrations.
func TestDragonflyIsExtrapolatedByMigrations(t *testing.T) {
	const slots = 4000
	before := slot.Even(slot.DefaultCount, make([]slot.Node, 1))
	before.Nodes = make([]slot.Node, 3)
	after := before.Clone()
	after.SetRange(slot.Range{First: 0, Last: slots - 1}, 1)
	after.SetRange(slot.Range{First: slots, Last: 2*slots - 1}, 2)
	for name, c := range map[string]struct {
		emptySeconds, bytesPerSecond, slotBytes float64
		sampled                                 []int // the slots of each migration of the rehearsal
		timesOneSlot                            bool
		tolerance                               float64
	}{
		"all measured":             {6, 40e6, 1000, []int{slots, slots}, false, 0.001},
		"half measured":            {6, 40e6, 1000, []int{slots}, false, 0.001},
		"a busy machine":           {6, 10e6, 1000, []int{14, 14}, true, 0.1},
		"busy, and cut short":      {6, 10e6, 100, []int{14, 14}, false, 0.25},
		"a slow server":            {0.2, 5e6, 20_000, []int{28, 28, 28}, true, 0.05},
		"a fast server, cut short": {0.03, 100e6, 50_000, []int{2000}, false, 0.05},
	} {
		each := Volume{Slots: 1, Bytes: c.slotBytes}
		takes := func(slots int) float64 { return c.emptySeconds + float64(slots)*c.slotBytes/c.bytesPerSecond }
		r := &rehearsal{
			e: &Experiment{}, report: &Report{}, plan: &plan.Report{File: rebalance.NewPlan(before, after)},
			from:   &source{loads: make([][]float64, 1+max(plan.Keys, plan.Bytes))},
			sample: &sample{rest: Volume{Slots: 2 * slots, Bytes: 2 * slots * c.slotBytes}},
		}
		r.from.loads[plan.Keys] = make([]float64, slot.DefaultCount)
		r.from.loads[plan.Bytes] = slices.Repeat([]float64{c.slotBytes}, int(slot.DefaultCount))
		m := &mover{strategy: targets.Pushed}
		for step, size := range c.sampled {
			m.history.steps++
			end := m.history.seconds + takes(size)
			for range size {
				m.record(step, end, each)
			}
		}
		if c.timesOneSlot {
			m.history.smallSteps = []progress{{takes(1), each.work()}}
		}
		var row Method
		r.fillDuration(&row, m)
		if row.Seconds == nil {
			t.Errorf("%s: no estimate", name)
			continue
		}
		want := 2 * takes(slots)
		if !near(*row.Seconds, want, c.tolerance) || *row.SecondsLow > want || *row.SecondsHigh < want || *row.SecondsHigh > 4*want {
			t.Errorf("%s: %.1f s (%.1f to %.1f), want %.1f", name, *row.Seconds, *row.SecondsLow, *row.SecondsHigh, want)
		}
	}
}
