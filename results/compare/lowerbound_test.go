package compare

import (
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

// TestNoGateHoldsForALowerBound has timeouts that an event explains, so that the
// verdict does not keep the gates from holding.
func TestNoGateHoldsForALowerBound(t *testing.T) {
	latency := results.Latency{Count: 1000, P50: 100, P99: 1e6, LowerBounds: 1e6}
	rec := &results.Record{Totals: results.Totals{Requests: 1000, Seconds: 1, Response: latency, Service: latency}}
	side := &Summary{Runs: MinRuns}
	for range MinRuns {
		side.runs = append(side.runs, Run{Record: rec})
	}
	for text, want := range map[string]string{
		"p99 < 2s": gate.CannotTell, "service.p99 < 2s": gate.CannotTell, "p99 < 500ms": gate.Broken, "p50 < 1ms": gate.Held,
	} {
		gate, err := ParseGate(text)
		if err != nil {
			t.Fatal(err)
		}
		if got := JudgeRun([]Gate{gate}, rec)[0]; got.Outcome != want {
			t.Errorf("%s, one run: got %q, want %q: %s", text, got.Outcome, want, got.Why)
		}
		if got := (&Comparison{Sides: []Summary{*side}}).Judge([]Gate{gate})[0]; got.Outcome != want {
			t.Errorf("%s, several runs: got %q, want %q: %s", text, got.Outcome, want, got.Why)
		}
	}
	limit, err := ParseGate("p99 < +5%")
	if err != nil {
		t.Fatal(err)
	}
	c := &Comparison{Sides: []Summary{*side, *side}, Against: []Pair{{}}}
	if got := c.Judge([]Gate{limit})[0]; got.Outcome != gate.CannotTell {
		t.Errorf("two equal lower bounds: got %q: %s", got.Outcome, got.Why)
	}
}
