package compare

import (
	"math"
	"strings"
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

func TestGatesAreRead(t *testing.T) {
	for _, test := range []struct {
		text, metric   string
		less, relative bool
		limit          float64
	}{
		{"p99 < +5%", "p99", true, true, 0.05},
		{"p99<-5 %", "p99", true, true, -0.05},
		{"throughput > -3%", "throughput", false, true, -0.03},
		{"p99<2ms", "p99", true, false, 2000},
		{"response.p50 <= 500us", "p50", true, false, 500},
		{"p999 < 1.5 ms", "p99.9", true, false, 1500},
		{"service.p99.9 < 1s", "service.p99.9", true, false, 1e6},
		{"throughput>=20k/s", "throughput", false, false, 20_000},
		{"throughput > 1.5M", "throughput", false, false, 1.5e6},
		{"THROUGHPUT > 100", "throughput", false, false, 100},
		{"cpu < 20µs", "cpu", true, false, 20},
		{"memory < 1.5GB", "memory", true, false, 1.5e9},
		{"memory < +10%", "memory", true, true, 0.1},
		{"memory.key < 1KiB", "memory.key", true, false, 1024},
		{"pause < 50ms", "pause", true, false, 50},
		{"migration < 2s", "migration", true, false, 2},
		{"errors < 0.1%", "errors", true, false, 0.001},
	} {
		g, err := ParseGate(test.text)
		if err != nil {
			t.Errorf("%s: %v", test.text, err)
			continue
		}
		if g.Metric.Name != test.metric || g.Less != test.less || g.Relative != test.relative || math.Abs(g.Limit-test.limit) > 1e-9*math.Abs(test.limit) {
			t.Errorf("%s: %+v (%s)", test.text, g, g.Metric.Name)
		}
	}
}

// TestGateOutcomes applies gates to runs that are slower by known amounts.
func TestGateOutcomes(t *testing.T) {
	slower := comparison(t, side("A", 10, 1), side("B", 10, 1.2)) // p99 +20 %, throughput -17 %
	few := comparison(t, side("A", 4, 1), side("B", 4, 3))
	failing := side("B", 10, 1)
	failing.Runs[3].Record.Verdict.Status = results.Errors
	errors := comparison(t, side("A", 10, 1), failing)
	for _, test := range []struct {
		c           *Comparison
		gate, wants string
	}{
		{slower, "p99 < +5%", gate.Broken},
		{slower, "p99 < +50%", gate.Held},
		{slower, "p99 < +20%", gate.CannotTell},
		{slower, "p99 > +5%", gate.Held},
		{slower, "throughput > -3%", gate.Broken},
		{slower, "throughput > -40%", gate.Held},
		{slower, "p99 < 1us", gate.Broken},
		{slower, "p99 < 10s", gate.Held},
		{slower, "errors < 0.1%", gate.Held},
		{slower, "pause < 1s", gate.CannotTell},
		{slower, "pause < +5%", gate.CannotTell},
		{few, "p99 < +5%", gate.CannotTell},
		{few, "p99 < 1us", gate.Broken},
		{errors, "p99 < +50%", gate.CannotTell},
		{errors, "errors < 0.1%", gate.Held},
	} {
		g, err := ParseGate(test.gate)
		if err != nil {
			t.Fatal(err)
		}
		got := test.c.Judge([]Gate{g})
		if len(got) != 1 || got[0].Outcome != test.wants {
			t.Errorf("%s: %+v, want %s", test.gate, got, test.wants)
		}
	}
}

func TestGatesOfOneRun(t *testing.T) {
	whole := side("A", 1, 1).Runs[0].Record
	partial, failed := *whole, *whole
	partial.Partial = "interrupted"
	failed.Verdict.Status = results.Errors
	failed.Totals.Errors = failed.Totals.Requests / 2
	// Both runs have a response time of 8.9 ms, and in both the load generator
	// sent requests 8.2 ms late. The server answered quickly in the run called
	// late, but not in the one called slow.
	late, slow := *whole, *whole
	late.Pacing = &results.Pacing{Error: results.Latency{Count: 1, P50: 10, P99: 8200}}
	late.Totals.Response, late.Totals.Service = results.Latency{Count: 1000, P50: 900, P99: 8900}, results.Latency{Count: 1000, P50: 800, P99: 1500}
	slow.Pacing, slow.Totals = late.Pacing, late.Totals
	slow.Totals.Service.P99 = 8800
	noisy := *whole
	noisy.Undisturbed = &results.Undisturbed{Share: 0.9, Response: results.Latency{Count: 1000, P99: 0.5}}
	crowded := noisy
	crowded.Undisturbed = &results.Undisturbed{Share: 0.3, Response: noisy.Undisturbed.Response}
	crowded.Environment.OthersShare, crowded.Environment.LateShare = 0.8, 0.2
	for _, test := range []struct {
		rec         *results.Record
		gate, wants string
	}{
		{&noisy, "p99 < 1us", gate.CannotTell},
		{&crowded, "p99 < 0.4us", gate.CannotTell},
		{&crowded, "p99 < 10s", gate.Held},
		{&noisy, "p99 < 0.4us", gate.Broken}, // broken even without the disturbance
		{&noisy, "service.p99 < 0.4us", gate.Broken},
		{whole, "p99 < 10s", gate.Held},
		{whole, "p99 < 1us", gate.Broken},
		{whole, "migration < 1s", gate.CannotTell},
		{whole, "p99 < +5%", gate.CannotTell},
		{&partial, "p99 < 10s", gate.CannotTell},
		{&failed, "p99 < 10s", gate.CannotTell},
		{&failed, "errors < 1%", gate.Broken},
		{&late, "p99 < 8ms", gate.CannotTell},
		{&late, "p99 < 9ms", gate.Held},
		{&late, "p99 < 0.5ms", gate.Broken}, // broken even without the lateness
		{&late, "p50 < 0.5ms", gate.Broken},
		{&slow, "p99 < 8ms", gate.Broken},
	} {
		g, err := ParseGate(test.gate)
		if err != nil {
			t.Fatal(err)
		}
		if got := JudgeRun([]Gate{g}, test.rec); got[0].Outcome != test.wants {
			t.Errorf("%s: %+v, want %s", test.gate, got, test.wants)
		}
	}
	if got := Worst([]gate.Result{{Outcome: gate.Held}, {Outcome: gate.Broken}, {Outcome: gate.CannotTell}}); got != gate.Broken {
		t.Errorf("Worst = %s, want broken", got)
	}
}

// TestGateWithoutUndisturbedFigures checks that a gate on a figure that only
// wakers can give says why a run has none.
func TestGateWithoutUndisturbedFigures(t *testing.T) {
	gates, err := ParseGates([]string{"undisturbed.p99 < 1s"})
	if err != nil {
		t.Fatal(err)
	}
	for why, want := range map[string]string{
		results.NoWakersClosedLoop:   "set a --rate",
		results.NoWakersUnseenServer: "as in a container",
		results.NoWakersHighRate:     "lower --rate",
		results.NoWakersAsked:        "--no-wakers",
	} {
		rec := &results.Record{Environment: results.Environment{NoWakers: why}}
		if got := JudgeRun(gates, rec)[0]; got.Outcome != gate.CannotTell || !strings.Contains(got.Why, want) {
			t.Errorf("%s: got %q because %q; want %q, and a reason with %q", why, got.Outcome, got.Why, gate.CannotTell, want)
		}
	}
}

func TestFewRunsDecideAnAbsoluteGateIfAllAgree(t *testing.T) {
	for runs := 2; runs < MinRuns; runs++ {
		few := side("b", runs, 1)
		few.Runs[0].Record.Totals.Response.P99 = 800
		c := comparison(t, side("a", runs, 1), few)
		for text, want := range map[string]string{
			"p99 < 10s": gate.Held, "p99 < 1us": gate.Broken, "p99 < 600us": gate.CannotTell, "p99 < +900%": gate.CannotTell, "throughput > 1k": gate.Held,
		} {
			g, _ := ParseGate(text)
			if got := c.Judge([]Gate{g})[0]; got.Outcome != want {
				t.Errorf("%d runs: got %+v, want %s", runs, got, want)
			}
		}
	}
}
