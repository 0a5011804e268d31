package compare

import (
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
	"slotbench/results/assess"
)

// failIterations makes some of a run's 1,000 iterations fail, and some requests outside them.
func failIterations(rec *results.Record, failed, others int64) {
	rec.Verdict.Status = results.Errors
	rec.Totals.Errors = failed + others
	rec.Totals.Iterations = &results.Iterations{Dispersion: 1, All: results.Iteration{Completed: 1000 - failed, Failed: failed}}
}

func TestGateOnFailedIterations(t *testing.T) {
	for _, c := range []struct {
		limit        string
		others       int64
		own, latency string
		decides      bool // about the exit code
	}{
		{"1", 0, gate.Broken, gate.CannotTell, true},
		{"200", 0, gate.Broken, gate.CannotTell, true},
		{"201", 0, gate.Held, gate.Held, true},
		{"25%", 0, gate.Held, gate.Held, true},
		{"0.25", 0, gate.Held, gate.Held, true},
		{"0.15", 0, gate.Broken, gate.CannotTell, true},
		{"25%", 1, gate.Held, gate.CannotTell, false},
		{"+50%", 0, gate.CannotTell, gate.CannotTell, false},
	} {
		rec := side("A", 1, 1).Runs[0].Record
		failIterations(rec, 200, c.others)
		gates, err := ParseGates([]string{"iteration.failed < " + c.limit, "p99 < 10s"})
		if err != nil {
			t.Fatal(err)
		}
		rec.Gates = JudgeRun(gates, rec)
		if rec.Gates[0].Outcome != c.own || rec.Gates[1].Outcome != c.latency || AcceptsErrors(gates, rec) != c.decides {
			t.Errorf("%+v: %+v; the gates decide: %t", c, rec.Gates, AcceptsErrors(gates, rec))
		}
		if doubt := assess.Run(rec).Figure("p99").Doubt(); (doubt == nil) != (c.latency == gate.Held) {
			t.Errorf("%+v: the p99 of the stored run has the doubt %+v", c, doubt)
		}
	}
}

func TestRelativeGateOnFailedIterations(t *testing.T) {
	base, other := side("A", 10, 1), side("B", 10, 1)
	for i := range base.Runs {
		failIterations(base.Runs[i].Record, 10, 0)
		failIterations(other.Runs[i].Record, 20, 0)
	}
	gates, err := ParseGates([]string{"iteration.failed < +50%", "iteration.failed < +150%", "errors < 50%"})
	if err != nil {
		t.Fatal(err)
	}
	if got := comparison(t, base, other).Judge(gates); got[0].Outcome != gate.Broken || got[1].Outcome != gate.Held {
		t.Errorf("twice as many failures give %+v", got)
	}
}

func TestGatesOnOutcomes(t *testing.T) {
	rec := side("A", 1, 1).Runs[0].Record
	const seconds = 10
	rec.Totals.Seconds = seconds
	rec.Totals.Outcomes = []results.OutcomeCount{
		{Operation: "try", Name: "Lock_Taken", Count: 200 * seconds}, {Operation: "try", Name: "busy", Count: 600 * seconds},
		{Operation: "retry", Name: "Lock_Taken", Count: 100 * seconds}, {Operation: "retry", Name: "busy", Count: 100 * seconds},
		{Operation: "GET", Name: "hit", Count: 9000 * seconds}, {Operation: "GET", Name: "miss"},
	}
	for text, want := range map[string]string{
		"outcome.lock_taken > 299/s": gate.Held, "outcome.Lock-Taken > 301/s": gate.Broken,
		"outcome.busy < 71%": gate.Held, "outcome.busy < 69%": gate.Broken, "outcome.busy.share < 0.71": gate.Held,
		"outcome.miss <= 0": gate.Held, "outcome.busy < 0": gate.Broken,
		"outcome.none < 1/s": gate.CannotTell, "outcome.none < 1%": gate.CannotTell, "outcome.busy < +5%": gate.CannotTell,
		"outcome.miss < 1": "", "outcome.busy < 5ms": "", "outcome. < 1/s": "",
	} {
		got := ""
		if g, err := ParseGate(text); err == nil {
			got = JudgeRun([]Gate{g}, rec)[0].Outcome
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
	if knownMetric("outcome.lock_taken").Name != knownMetric("outcome.Lock-Taken").Name {
		t.Error("two spellings give two metrics, which a trend would list twice")
	}
}

// TestWaitsThatOutlastARunPassNoRate has 50 clients, each of which waits for 3 s in an iteration.
func TestWaitsThatOutlastARunPassNoRate(t *testing.T) {
	g, err := ParseGate("iteration.rate > 10/s")
	if err != nil {
		t.Fatal(err)
	}
	for perSec, want := range map[float64]string{16.6: gate.Held, 25: gate.CannotTell} {
		rec := side("A", 1, 1).Runs[0].Record
		rec.Pacing = nil
		rec.Config.Connections = 50
		rec.Config.WaitTime = &results.WaitTime{InSteps: true}
		rec.Totals.Iterations = &results.Iterations{Dispersion: 1, All: results.Iteration{Completed: 50, PerSec: perSec, WaitSeconds: 150}}
		if got := JudgeRun([]Gate{g}, rec)[0]; got.Outcome != want {
			t.Errorf("at %g iterations a second: %+v, want %s", perSec, got, want)
		}
	}
}
