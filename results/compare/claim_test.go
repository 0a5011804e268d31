package compare

import (
	"testing"

	"slotbench/results"
)

func TestDroppingRequestsIsNotBetter(t *testing.T) {
	replayed := func(name string, slower float64, treatment string) Side {
		return changed(side(name, 10, slower), 10, func(r *results.Record) {
			r.Replay = &results.Replay{Departures: []results.Departure{{Command: "BRPOP", Treatment: treatment, Requests: 1}}}
		})
	}
	for _, c := range []struct {
		base, other string
		slower      float64
		want        string
	}{
		{"split", results.Dropped, 0.5, NoClaim},
		{"split", results.Dropped, 2, Worse},
		{results.Dropped, "split", 2, NoClaim},
		{results.Dropped, "split", 0.5, Better},
		{results.Dropped, results.Dropped, 0.5, Better},
		{"split", results.LeftOut, 0.5, Better},
	} {
		change := comparison(t, replayed("a", 1, c.base), replayed("b", c.slower, c.other)).Against[0].Primary()
		if change.Outcome != c.want {
			t.Errorf("%+v: got %s (%s)", c, change.Outcome, change.Note)
		}
	}
}
