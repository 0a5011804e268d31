package compare

import (
	"testing"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

// answering gives a run some requests, of which a tenth are SET.
func answering(requests int64) func(*results.Record) {
	return func(r *results.Record) {
		r.Totals.Response.Count = requests
		rare := r.Totals.Response
		rare.Count = requests / 10
		r.Operations = []results.Operation{{Name: "SET", Requests: rare.Count, Response: rare}}
	}
}

// The p99 of these runs is about 400 µs.
func TestAGateOnAPercentileNeedsRequestsToPass(t *testing.T) {
	for _, c := range []struct {
		gate     string
		runs     int
		requests int64 // in each run
		want     string
	}{
		{"p99 < 1s", 1, 299, gate.CannotTell},
		{"p99 < 1s", 1, 300, gate.Held},
		{"p99 < 100us", 1, 20, gate.Broken},
		{"p50 < 1s", 1, 20, gate.Held},
		{"max < 1s", 1, 20, gate.Held},
		{"p99.9 < 1s", 1, 2999, gate.CannotTell},
		{"SET: p99 < 1s", 1, 2000, gate.CannotTell},
		{"SET: p99 < 1s", 1, 3000, gate.Held},
		{"p99 < 1s", 3, 100, gate.Held},
		{"p99 < 1s", 5, 50, gate.CannotTell},
		{"p99 < 1s", 5, 60, gate.Held},
		{"SET: p99 < 1s", 5, 500, gate.CannotTell},
		{"SET: p99 < 1s", 5, 600, gate.Held},
	} {
		gates := gatesOf(t, c.gate)
		runs := changed(side("A", c.runs, 1), c.runs, answering(c.requests))
		compared, err := Compare([]Side{runs}, Options{OnlyPrimary: true})
		if err != nil {
			t.Fatal(err)
		}
		got := append(compared.Judge(gates), JudgeRepetition(gates, runs.Runs[0].Record, records(runs.Runs))...)
		if got[0].Outcome != c.want || got[1].Outcome != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestARelativeGateOnAPercentileNeedsRequestsOnBothSides(t *testing.T) {
	gates := gatesOf(t, "p99 < +50%")
	for requests, want := range map[[2]int64]string{{60, 60}: gate.Held, {50, 60}: gate.CannotTell, {60, 50}: gate.CannotTell} {
		base := changed(side("A", 5, 1), 5, answering(requests[0]))
		other := changed(side("B", 5, 1), 5, answering(requests[1]))
		if got := comparison(t, base, other).Judge(gates)[0]; got.Outcome != want {
			t.Errorf("%d requests a run: got %+v", requests, got)
		}
	}
	if short := changed(side("B", 5, 1), 5, answering(50)); comparison(t, side("A", 5, 1), short).GatesDecided(gates) {
		t.Error("the gate counts as decided, although further runs would bring its requests")
	}
}
