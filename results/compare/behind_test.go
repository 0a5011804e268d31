package compare

import (
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

// TestGateOfASystemThatFallsBehind offers 400 requests a second. A p99 of 0.8 s
// must not pass if only 300 were answered, because a longer run would exceed any limit.
func TestGateOfASystemThatFallsBehind(t *testing.T) {
	for _, test := range []struct {
		answered   int64 // in 10 s
		gate, want string
	}{
		{4000, "p99 < 2s", gate.Held},
		{3000, "p99 < 2s", gate.CannotTell},
		{3000, "p99 < 500ms", gate.Broken},
		{3000, "service.p99 < 2s", gate.Held},
	} {
		gate, err := ParseGate(test.gate)
		if err != nil {
			t.Fatal(err)
		}
		latency := results.Latency{Count: test.answered, P99: 800_000}
		rec := &results.Record{
			Totals: results.Totals{Requests: test.answered, Seconds: 10, OpsPerSec: float64(test.answered) / 10, Response: latency, Service: latency},
			Pacing: &results.Pacing{OfferedPerSec: 400, Offered: 4000, Sent: 4000},
		}
		if got := JudgeRun([]Gate{gate}, rec)[0]; got.Outcome != test.want {
			t.Errorf("%+v, one run: got %q: %s", test, got.Outcome, got.Why)
		}
		side := &Summary{Runs: MinRuns}
		for range MinRuns {
			side.runs = append(side.runs, Run{Record: rec})
		}
		if got := (&Comparison{Sides: []Summary{*side}}).Judge([]Gate{gate})[0]; got.Outcome != test.want {
			t.Errorf("%+v, %d runs: got %q: %s", test, MinRuns, got.Outcome, got.Why)
		}
	}
}
