package compare

import (
	"testing"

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
		{"p99 < 1s", 1, 299, CannotTell},
		{"p99 < 1s", 1, 300, Held},
		{"p99 < 100us", 1, 20, Broken},
		{"p50 < 1s", 1, 20, Held},
		{"max < 1s", 1, 20, Held},
		{"p99.9 < 1s", 1, 2999, CannotTell},
		{"SET: p99 < 1s", 1, 2000, CannotTell},
		{"SET: p99 < 1s", 1, 3000, Held},
		{"p99 < 1s", 3, 100, Held},
		{"p99 < 1s", 5, 50, CannotTell},
		{"p99 < 1s", 5, 60, Held},
		{"SET: p99 < 1s", 5, 500, CannotTell},
		{"SET: p99 < 1s", 5, 600, Held},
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
	for requests, want := range map[[2]int64]string{{60, 60}: Held, {50, 60}: CannotTell, {60, 50}: CannotTell} {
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
