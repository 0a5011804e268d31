package compare

import (
	"math"
	"slices"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
)

// changed returns a side whose first n runs were changed.
func changed(s Side, n int, change ...func(*results.Record)) Side {
	for _, run := range s.Runs[:n] {
		for _, apply := range change {
			apply(run.Record)
		}
	}
	return s
}

func withNode(r *results.Record) {
	r.Totals.Seconds = 1
	r.Nodes = []results.Node{{CPUSeconds: new(0.95), RSSBytes: new(int64(1e7))}}
}

func openLoop(r *results.Record) { r.Pacing = &results.Pacing{OfferedPerSec: 1000} }

func closedLoop(r *results.Record) {
	r.Totals.AtSaturation = true
	r.Environment.NoWakers = results.NoWakersClosedLoop
}

func clientBound(r *results.Record) { r.Verdict.Status = results.ClientBound }

// noisy lets other processes multiply a run's p99, and leave its p50 alone.
func noisy(factor float64) func(*results.Record) {
	return func(r *results.Record) {
		r.Undisturbed = &results.Undisturbed{Share: 0.8, Response: r.Totals.Response}
		r.Environment.OthersShare, r.Environment.LateShare = 0.3, 0.2
		r.Totals.Response.P99 *= factor
	}
}

// crowded lets other processes use half of the CPUs, while a closed loop's threads
// wait for the given share of the time.
func crowded(waited *float64) func(*results.Record) {
	return func(r *results.Record) {
		closedLoop(r)
		r.Environment.OthersShare, r.Environment.PressureShare, r.Environment.WaitShare = 0.5, 0.6, waited
		if waited != nil {
			r.Environment.Waits = &results.CPUWaits{OthersShare: *waited}
		}
	}
}

func TestEachMetricIsJudgedByItsOwnEvidence(t *testing.T) {
	failed := func(r *results.Record) { r.Verdict.Status = results.Errors }
	late := func(r *results.Record) {
		clientBound(r)
		r.Pacing.Error = results.Latency{P50: 1, P99: 300}
		r.Totals.Service.P99 = 100
	}
	stalled := func(r *results.Record) {
		r.Intervals = []results.Interval{{Noise: &results.Noise{WakeMaxUS: 4000}}}
	}
	fewConnections := func(r *results.Record) {
		r.Verdict.Status, r.Config.Connections = results.ShortOffered, 20
		r.Pacing = &results.Pacing{OfferedPerSec: 250, Wait: results.Latency{P99: 1.4e6}}
		r.Totals.Service = results.Latency{Count: 1000, Min: 100e3, P50: 101e3, P99: 103e3}
		r.Totals.Response.P99 = 1.5e6
	}
	type changes = []func(*results.Record)
	for name, c := range map[string]struct {
		changes changes
		want    map[string]string // causes by metric
	}{
		"noise in the tail": {changes{openLoop, noisy(8)},
			map[string]string{"p99": assess.ByNoise, "p50": "", "undisturbed.p99": "", "throughput": "", "cpu": "", "memory": ""}},
		"noise that changed nothing":    {changes{openLoop, noisy(1.1)}, map[string]string{"p99": ""}},
		"a stall longer than any noise": {changes{openLoop, noisy(5000), stalled}, map[string]string{"p99": ""}},
		"threads that waited":           {changes{crowded(new(0.4))}, map[string]string{"throughput": assess.ByNoise, "p99": assess.ByNoise, "cpu": ""}},
		"threads that did not wait":     {changes{crowded(new(0.02))}, map[string]string{"throughput": "", "p99": ""}},
		"waits that are unknown":        {changes{crowded(nil)}, map[string]string{"throughput": assess.ByNoise}},
		"a late load generator":         {changes{openLoop, late}, map[string]string{"p99": assess.ByLoadgen, "p50": "", "throughput": ""}},
		"a busy load generator":         {changes{closedLoop, clientBound}, map[string]string{"throughput": assess.ByLoadgen, "memory": ""}},
		"too few connections":           {changes{fewConnections}, map[string]string{"p99": assess.ByConnections, "service.p99": "", "cpu": ""}},
		"errors":                        {changes{failed}, map[string]string{"p99": assess.ByErrors, "memory": assess.ByErrors, "errors": ""}},
	} {
		rec := changed(changed(side("A", 1, 1), 1, withNode), 1, c.changes...).Runs[0].Record
		for metric, want := range c.want {
			if got := lists.ValueOr(assess.Run(rec).Figure(metric).Doubt(), assess.Caveat{}); got.Cause != want {
				t.Errorf("%s: %s has the doubt %+v, want the cause %q", name, metric, got, want)
			}
		}
	}
	rec := changed(side("A", 1, 1), 1, openLoop, noisy(8)).Runs[0].Record
	if got := delayIn(assess.Run(rec).Figure("p99")).High; math.Abs(got-8) > 1e-9 {
		t.Errorf("noise that multiplied p99 by 8 has the factor %g", got)
	}
}

// exact returns six runs that hardly scatter, with the given multiple of the latency,
// and that fraction of the throughput.
func exact(name string, slower float64, change ...func(*results.Record)) Side {
	s := side(name, 6, 1)
	for i, run := range s.Runs {
		x := slower * (1 + 1e-4*float64(i))
		withNode(run.Record)
		run.Record.Target.Launched = true
		run.Record.Totals.OpsPerSec = 5000 / x
		run.Record.Totals.Response = results.Latency{Count: 1000, P50: 100 * x, P90: 200 * x, P99: 400 * x, P999: 900 * x}
		run.Record.Totals.Service = run.Record.Totals.Response
		*run.Record.Nodes[0].RSSBytes = int64(1e7 * x)
	}
	return changed(s, len(s.Runs), change...)
}

func TestSystematicErrorsLimitConclusionsAndGates(t *testing.T) {
	testkit.Long(t)
	existing := func(r *results.Record) { r.Target.Launched = false }
	nice := func(n int) func(*results.Record) { return func(r *results.Record) { r.Target.Nice = &n } }
	quiet := func(r *results.Record) { r.Environment.WaitShare = new(0.001) }
	idle := func(r *results.Record) { *r.Nodes[0].CPUSeconds = 0.4 }
	grew := func(bytes int64) func(*results.Record) {
		return func(r *results.Record) { r.Nodes[0].Growth = &results.Growth{Keys: 1000, Bytes: bytes} }
	}
	onCPU := func(model string) func(*results.Record) {
		return func(r *results.Record) { r.Environment = results.Environment{SharedHost: true, CPUModel: model} }
	}
	stalled := func(r *results.Record) { r.DroppedStallMillis = 500 }
	again := func(r *results.Record) { r.Totals.Response.Max = 400e3 }
	for name, c := range map[string]struct {
		base, other          Side
		gate, outcome, gated string // the outcome is that of the gate's metric
	}{
		"a small difference": {exact("A", 1), exact("B", 1.017), "p99 < +1%", Worse, gate.Broken},
		"a tiny one":         {exact("A", 1), exact("B", 0.9974), "memory < +1%", Negligible, gate.Held},
		"existing servers":   {exact("A", 1, existing), exact("B", 1.017, existing), "p99 < +5%", Negligible, gate.Held},
		"a small one at loadgen's limit": {changed(exact("A", 1, closedLoop), 2, clientBound), exact("B", 1.017, closedLoop),
			"throughput > -1%", NoClaim, gate.CannotTell},
		"a large one at loadgen's limit": {exact("A", 1, closedLoop, clientBound), exact("B", 1.5, closedLoop, clientBound),
			"throughput > -5%", Worse, gate.Broken},
		"idle servers at loadgen's limit": {exact("A", 1, closedLoop, clientBound, idle), exact("B", 1, closedLoop, clientBound, idle),
			"throughput > -5%", NoneShown, gate.CannotTell},
		"noise on the candidate":     {exact("A", 1, openLoop), exact("B", 1, openLoop, noisy(3)), "p99 < +10%", NoClaim, gate.CannotTell},
		"more than that noise":       {exact("A", 1, openLoop), exact("B", 2, openLoop, noisy(3)), "p99 < +10%", Worse, gate.Broken},
		"noise on the baseline":      {exact("A", 1, openLoop, noisy(3)), exact("B", 2, openLoop), "p99 < +10%", NoClaim, gate.CannotTell},
		"memory next to noise":       {exact("A", 1, openLoop, grew(3e6)), exact("B", 1.2, openLoop, noisy(3), grew(5e6)), "memory < +10%", Worse, gate.Broken},
		"a larger empty process":     {exact("A", 1, grew(3e6)), exact("B", 1.2, grew(3e6)), "memory < +10%", NoClaim, gate.Broken},
		"a stall that was dropped":   {exact("A", 1), exact("B", 1, stalled), "p99 < +10%", NoClaim, gate.CannotTell},
		"the median next to it":      {exact("A", 1), exact("B", 1, stalled), "p50 < +10%", NoneShown, gate.Held},
		"a stall that came again":    {exact("A", 1), exact("B", 2, stalled, again), "p99 < +10%", Worse, gate.Broken},
		"memory from earlier use":    {exact("A", 1, existing, grew(1e6)), exact("B", 4, existing, grew(1e6)), "memory < +10%", NoClaim, gate.CannotTell},
		"memory of the run's keys":   {exact("A", 1, existing, grew(1e6)), exact("B", 2, existing, grew(9e6)), "memory < +10%", Worse, gate.Broken},
		"another CPU model":          {exact("A", 1, onCPU("old")), exact("B", 0.8, onCPU("new")), "p99 < +10%", NoClaim, gate.CannotTell},
		"an unknown CPU model":       {exact("A", 1, onCPU("")), exact("B", 1.46, onCPU("new")), "p99 < +10%", Worse, gate.Broken},
		"priorities":                 {exact("A", 1, nice(0)), exact("B", 1.46, nice(10)), "p99 < +10%", NoClaim, gate.CannotTell},
		"priorities without a wait":  {exact("A", 1, nice(0), quiet), exact("B", 1.46, nice(10), quiet), "p99 < +10%", Worse, gate.Broken},
		"memory of a used server":    {exact("A", 1, existing), exact("B", 0.5), "memory < +10%", NoClaim, gate.CannotTell},
		"an absolute gate and noise": {exact("A", 1, openLoop), exact("B", 1, openLoop, noisy(3)), "p99 < 500us", NoClaim, gate.CannotTell},
	} {
		g, err := ParseGate(c.gate)
		if err != nil {
			t.Fatal(err)
		}
		got := comparison(t, c.base, c.other)
		if change := got.Against[0].Change(g.Metric.Name); change.Outcome != c.outcome {
			t.Errorf("%s: %s (%s), want %s", name, change.Outcome, change.Note, c.outcome)
		}
		if r := got.Judge([]Gate{g})[0]; r.Outcome != c.gated || (r.Outcome == gate.CannotTell) != (r.Why != "") {
			t.Errorf("%s: the gate is %s (%s), want %s", name, r.Outcome, r.Why, c.gated)
		}
	}
}

// TestStallInOneRun lets half of the requests of one run in ten wait for 3 s, so that
// the p99 of all requests is 3 s, while nine runs have that of the baseline.
func TestStallInOneRun(t *testing.T) {
	const fast, slow = 100e6, 3e9 // ns
	timed := func(name string, stalled int) Side {
		s := side(name, 10, 1)
		for i, run := range s.Runs {
			nanos := slices.Repeat([]int64{fast + 1e5*int64(i)}, 50)
			if i < stalled {
				nanos = append(nanos, slices.Repeat([]int64{slow}, 50)...)
			}
			run.Record.Totals.Response.P99 = float64(slices.Max(nanos)) / 1e3
			run.Record.Totals.ResponseHDR = timedRun(t, nanos).Totals.ResponseHDR
		}
		return s
	}
	gates, err := ParseGates([]string{"p99 < +300%", "p99 < 1s"})
	if err != nil {
		t.Fatal(err)
	}
	for stalled, want := range []string{gate.Held, gate.CannotTell} {
		c := comparison(t, timed("A", 0), timed("B", stalled))
		for _, r := range c.Judge(gates) {
			if r.Outcome != want {
				t.Errorf("%d runs with a stall: %s is %s (%s), want %s", stalled, r.Gate, r.Outcome, r.Why, want)
			}
		}
		if got, want := *c.Against[0].Primary().Pooled, []float64{1, slow / fast}[stalled]; math.Abs(got/want-1) > 0.02 {
			t.Errorf("%d runs with a stall: the pooled ratio is %g, want %g", stalled, got, want)
		}
		named := slices.ContainsFunc(c.Notices, func(n notice.Notice) bool { return states(n, stallInFewRuns, "B0") })
		if named != (stalled > 0) {
			t.Errorf("%d runs with a stall: warnings %q", stalled, c.Notices.Texts())
		}
	}
}

func TestGatesNextToErrors(t *testing.T) {
	failing := func(n int64) func(*results.Record) {
		return func(r *results.Record) {
			r.Verdict.Status = results.Errors
			r.Totals.Errors = n
		}
	}
	for name, c := range map[string]struct {
		base, other Side
		gates, want []string
	}{
		"rare errors that a gate accepts": {exact("A", 1), changed(exact("B", 1), 1, failing(1)),
			[]string{"p99 < +10%", "errors < 0.1%"}, []string{gate.Held, gate.Held}},
		"rare errors without such a gate": {exact("A", 1), changed(exact("B", 1), 1, failing(1)), []string{"p99 < +10%"}, []string{gate.CannotTell}},
		"a rare error of the baseline":    {changed(exact("A", 1), 1, failing(1)), exact("B", 1.3), []string{"memory < +10%"}, []string{gate.Broken}},
		"many errors in one run": {exact("A", 1), changed(exact("B", 1), 1, failing(40)),
			[]string{"p99 < +10%", "errors < 0.1%"}, []string{gate.CannotTell, gate.Broken}},
	} {
		gates, err := ParseGates(c.gates)
		if err != nil {
			t.Fatal(err)
		}
		for i, r := range comparison(t, c.base, c.other).Judge(gates) {
			if r.Outcome != c.want[i] {
				t.Errorf("%s: %s is %s (%s), want %s", name, r.Gate, r.Outcome, r.Why, c.want[i])
			}
		}
	}
}

func TestWarningsNameACauseOfOneSide(t *testing.T) {
	cause := func(label, client string, share float64) func(*results.Record) {
		return func(r *results.Record) {
			if r.Diagnosis == nil {
				r.Diagnosis = &results.Diagnosis{}
			}
			r.Diagnosis.Causes = append(r.Diagnosis.Causes,
				results.LatencyCause{Kind: results.CauseCommand, Label: label, Client: client, Share: share, Text: "stalls by " + label})
		}
	}
	a := changed(side("A", 3, 1), 3, cause("EVAL", results.OwnClient, 0.9), cause("SORT", results.OtherClient, 0.01))
	b := changed(side("B", 3, 1), 3, cause("EVAL", results.OwnClient, 0.4), cause("KEYS", results.OtherClient, 0.6))
	want := []string{"3 of 3 runs of B: slow requests fell into stalls by KEYS"}
	if got := RunNotices([]Side{a, b}).Texts(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
