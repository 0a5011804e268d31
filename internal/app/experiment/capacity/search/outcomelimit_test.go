package search

import (
	"context"
	"math"
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

func planFor(t *testing.T, objectives string) *Plan {
	t.Helper()
	p := &Plan{Searches: 1, Resolution: 0.01, Trial: DefaultTrial}
	var err error
	if p.Objectives, p.Outcomes, err = ParseObjectives(objectives); err != nil {
		t.Fatal(err)
	}
	if err := p.Validate(); err != nil {
		t.Fatal(err)
	}
	return p
}

func transactions(committed, aborted int64) []results.OutcomeCount {
	return []results.OutcomeCount{
		{Operation: "GET", Name: "guest", Count: 1e6},
		{Operation: "MULTI", Name: "committed", Count: committed},
		{Operation: "MULTI", Name: "aborted", Count: aborted},
	}
}

func TestLimitsOfOutcomesAreRead(t *testing.T) {
	const want = "p99<2ms,outcome.aborted<5%,outcome.committed>=90%"
	for _, text := range []string{want, "Outcome.Aborted < 5%, p99<2ms, outcome.committed.share >= 90%"} {
		if got := planFor(t, text).objectiveText(); got != want {
			t.Errorf("%q reads as %q", text, got)
		}
	}
	for _, limit := range []string{"<5", "<5/s", "<+5%", "<-5%", "<500%", "<"} {
		if _, _, err := ParseObjectives("outcome.aborted" + limit); err == nil {
			t.Errorf("the limit %q was taken", limit)
		}
	}
	if _, _, err := ParseObjectives("during.outcome.aborted<5%"); err == nil {
		t.Error("a share in migration was taken")
	}
}

func TestOutcomesFailATrial(t *testing.T) {
	for _, test := range []struct {
		objective          string
		committed, aborted int64
		want               string
	}{
		{"outcome.aborted<5%", 96, 4, ""},
		{"outcome.aborted<=5%", 95, 5, ""},
		{"outcome.aborted<5%", 95, 5, "outcome.aborted of 5.0 % misses the limit of 5.0 %"},
		{"outcome.committed>90%", 80, 20, "outcome.committed of 80.0 % misses the limit of 90.0 %"},
		{"outcome.aborted<5%", 0, 0, "no request that can have outcome.aborted succeeded"},
	} {
		if got := planFor(t, test.objective).judgeOutcomes(transactions(test.committed, test.aborted)); got != test.want {
			t.Errorf("%+v: %q", test, got)
		}
	}
}

// If a key gets x random arrivals within one hold, the share x/(1+x) of them is aborted.
func TestTheSearchFindsTheRateOfAShareOfAborts(t *testing.T) {
	const keys, holdSeconds, limit = 100, 0.02, 0.05
	p := planFor(t, "outcome.aborted<5%")
	c := &results.Capacity{Config: results.Config{Connections: 50}}
	err := p.searchAll(t.Context(), c, 30_000, func(_ context.Context, rate float64, _ bool) (results.CapacityTrial, error) {
		outcomes := transactions(1e6, int64(1e6*rate/keys*holdSeconds))
		why := p.judgeOutcomes(outcomes)
		return results.CapacityTrial{RatePerSec: rate, Passed: why == "", MissedOutcome: why != "", Outcomes: outcomes, HeldConnections: true}, nil
	})
	if want := limit / (1 - limit) * keys / holdSeconds; err != nil || math.Abs(c.Idle.PerSec/want-1) > p.Resolution {
		t.Errorf("found %g, want %g: %v", c.Idle.PerSec, want, err)
	}
	if explain(&c.Idle, c, false); c.Idle.LimitedBy != results.LimitedByOutcomes {
		t.Errorf("limited by %q", c.Idle.LimitedBy)
	}
	if gates := p.gatesAt(c.Idle.PerSec, c.Trials, false); len(gates) != 1 || gates[0].Outcome != gate.Held {
		t.Errorf("the gates are %+v", gates)
	}
}
