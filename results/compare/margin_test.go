package compare

import (
	"testing"

	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/results"
)

func TestRangesLimitConclusionsAndGates(t *testing.T) {
	testkit.Long(t)
	fewConnections := func(r *results.Record) { r.Totals.LimitedBy = results.LimitedByConnections }
	given := func(r *results.Record) { r.Config.GivenConnections = true }
	chosen := func(r *results.Record) { r.Config.RateChosen = true }
	peak := func(perSec float64) func(*results.Record) {
		return func(r *results.Record) { r.Probe = &results.Phase{OpsPerSec: perSec + r.Totals.OpsPerSec/1e3} }
	}
	pause := func(gap, resolution float64) func(*results.Record) {
		return func(r *results.Record) {
			r.Migrations = []results.Migration{{Seconds: 1, PauseMillis: new(gap + r.Totals.Response.P50/1e3), PauseResolution: resolution}}
		}
	}
	for name, c := range map[string]struct {
		base, other          Side
		gate, outcome, gated string
	}{
		"two lower bounds":      {exact("A", 1, fewConnections), exact("B", 0.8, fewConnections), "throughput > -10%", NotMeasured, gate.CannotTell},
		"the user's own number": {exact("A", 1, fewConnections, given), exact("B", 0.8, fewConnections, given), "throughput > -10%", Better, gate.Held},
		"above a lower bound":   {exact("A", 1, fewConnections), exact("B", 0.8), "throughput > -10%", NoClaim, gate.CannotTell},
		"below a lower bound":   {exact("A", 1, fewConnections), exact("B", 2), "throughput > -10%", Worse, gate.Broken},
		"a bound in one run":    {changed(exact("A", 1), 1, fewConnections), exact("B", 0.8), "throughput > -10%", Better, gate.Held},
		"a chosen rate":         {exact("A", 1, openLoop, chosen), exact("B", 1, openLoop, chosen), "throughput > -10%", NotMeasured, gate.CannotTell},
		"and the peaks":         {exact("A", 1, openLoop, peak(9e4)), exact("B", 1, openLoop, peak(9e3)), "throughput > -10%", Worse, gate.Broken},
		"a rate and a peak":     {exact("A", 1, openLoop), exact("B", 1, openLoop, peak(9e3)), "throughput > -10%", NoClaim, gate.CannotTell},
		"the mirror of a bound": {exact("A", 1, closedLoop, fewConnections), exact("B", 0.8, closedLoop), "p50 < +10%", NoClaim, gate.CannotTell},
		"intervals of probes":   {exact("A", 1, pause(202, 200)), exact("B", 1, pause(105, 100)), "pause < +10%", NotMeasured, gate.CannotTell},
		"a true pause":          {exact("A", 1, pause(202, 200)), exact("B", 1, pause(900, 200)), "pause < +10%", Worse, gate.Broken},
	} {
		gates := gatesOf(t, c.gate)
		got := comparison(t, c.base, c.other)
		if change := got.Against[0].Change(gates[0].Metric.Name); change.Outcome != c.outcome {
			t.Errorf("%s: %s (%s), want %s", name, change.Outcome, change.Note, c.outcome)
		}
		if r := got.Judge(gates)[0]; r.Outcome != c.gated {
			t.Errorf("%s: the gate is %s (%s), want %s", name, r.Outcome, r.Why, c.gated)
		}
	}
}
