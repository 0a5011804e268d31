package compare

import (
	"math"
	"slices"
	"testing"
)

// TestASlowSpellShowsInTheFigure lets half of the requests of one run in five wait for 2.5 s.
func TestASlowSpellShowsInTheFigure(t *testing.T) {
	const fastNanos, slowNanos = 2e6, 2.5e9
	timed := func(name string, slowRuns int) Side {
		s := side(name, 5, 1)
		for i, run := range s.Runs {
			nanos := slices.Repeat([]int64{fastNanos + 1e4*int64(i)}, 50)
			if i < slowRuns {
				nanos = append(nanos, slices.Repeat([]int64{slowNanos}, 50)...)
			}
			run.Record.Totals.Response.P99 = float64(slices.Max(nanos)) / 1e3
			run.Record.Totals.ResponseHDR = timedRun(t, nanos).Totals.ResponseHDR
		}
		return s
	}
	slow := timed("B", 1)
	c := comparison(t, timed("A", 0), slow)
	ofSweep, err := Pool(knownMetric("p99"), records(slow.Runs))
	if err != nil {
		t.Fatal(err)
	}
	f := c.Sides[1].Figure("p99")
	if f.Center != ofSweep.Value || math.Abs(1e3*f.Center/slowNanos-1) > 0.01 || !f.Interval.Holds(f.Center) {
		t.Errorf("got %+v, want the %g µs of a sweep", f, ofSweep.Value)
	}
	if math.Abs(1e3*f.OfTypicalRun()/fastNanos-1) > 0.05 {
		t.Errorf("the typical run has %g µs", f.OfTypicalRun())
	}
	if change := c.Against[0].Primary(); change.Outcome != NoneShown {
		t.Errorf("one run has decided the test: %+v", change)
	}
}
